// SPDX-License-Identifier: Apache-2.0
/**
 * Runs models. Start reading at the port {@link io.rhizome.node.executor.Executor}. {@code
 * LocalExecutor} implements it with the ONNX Runtime, PyTorch (DJL), echo and timer engines. Only
 * this module uses DJL.
 */
@NullMarked
package io.rhizome.node.executor;

import org.jspecify.annotations.NullMarked;
