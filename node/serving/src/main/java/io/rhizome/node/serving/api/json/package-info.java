// SPDX-License-Identifier: Apache-2.0
/**
 * The JSON form of Open Inference Protocol messages. REST, jobs and the CLI share this code, so
 * they accept the same input.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.api.json.InferRequestReader} and {@link
 * io.rhizome.node.serving.api.json.InferResponseWriter}. Knows nothing of HTTP or files.
 */
@NullMarked
package io.rhizome.node.serving.api.json;

import org.jspecify.annotations.NullMarked;
