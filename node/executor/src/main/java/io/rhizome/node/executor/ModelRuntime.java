// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

/**
 * The runtime that computes a loaded ONNX model on this node.
 *
 * @param name the runtime with its version, such as {@code OpenVINO 2026.5.1}
 * @param precision the numbers that it multiplies: fp32, bf16, fp16, int8 or fp64
 * @param reason why the node chose it, for the operator; may be empty
 */
public record ModelRuntime(String name, String precision, String reason) {
  /** The model parameter with which {@code fp32} rules out 16 bits. */
  public static final String PRECISION = "precision";

  public static final String FP32 = "fp32";
  public static final String BF16 = "bf16";

  public ModelRuntime withReason(String other) {
    return new ModelRuntime(name, precision, other);
  }
}
