// SPDX-License-Identifier: Apache-2.0
/**
 * Converts requests whose model speaks another protocol than the client, for gRPC, REST and jobs.
 * Depends on {@code serving} and the formats in {@code api.json} and {@code api.openai}. Start at
 * {@link io.rhizome.node.api.bridge.EngineBridge}.
 */
@NullMarked
package io.rhizome.node.api.bridge;

import org.jspecify.annotations.NullMarked;
