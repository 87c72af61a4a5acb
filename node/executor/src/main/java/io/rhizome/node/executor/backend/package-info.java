// SPDX-License-Identifier: Apache-2.0
/**
 * The backends that run a model file on this machine: ONNX Runtime, PyTorch through DJL, {@code
 * llama-server}, and {@code echo} and {@code timer} for tests. Start at {@link
 * io.rhizome.node.executor.backend.Backend}. Depends on the executor's tensors and errors, and on
 * {@code devices}.
 */
@NullMarked
package io.rhizome.node.executor.backend;

import org.jspecify.annotations.NullMarked;
