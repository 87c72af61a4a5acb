// SPDX-License-Identifier: Apache-2.0
/**
 * The one way into a node for the inference requests of clients and jobs. It guards each request,
 * and converts those whose model speaks another protocol than the client. Depends on {@code
 * access}, {@code serving} and the formats in {@code api.json} and {@code api.openai}. Start at
 * {@link io.rhizome.node.serving.ingress.Ingress}.
 */
@NullMarked
package io.rhizome.node.serving.ingress;

import org.jspecify.annotations.NullMarked;
