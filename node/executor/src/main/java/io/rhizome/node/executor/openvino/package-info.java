// SPDX-License-Identifier: Apache-2.0
/**
 * OpenVINO, through its C API: a second runtime for ONNX files on the CPU, and the only one for
 * Intel's NPUs. Start at {@link io.rhizome.node.executor.openvino.OpenVino}. Depends on {@code
 * backend} and {@code devices}.
 */
@NullMarked
package io.rhizome.node.executor.openvino;

import org.jspecify.annotations.NullMarked;
