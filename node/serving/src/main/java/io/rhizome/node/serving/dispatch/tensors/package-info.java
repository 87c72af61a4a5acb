// SPDX-License-Identifier: Apache-2.0
/**
 * Converts the Open Inference Protocol's messages to the executor's tensors and back. Start reading
 * at {@link io.rhizome.node.serving.dispatch.tensors.InferenceCodec}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch.tensors;

import org.jspecify.annotations.NullMarked;
