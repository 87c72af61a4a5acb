// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

/**
 * Decides after which calls an ONNX model gives its unused GPU memory back. Doing so after each
 * call would be slow, and never doing so keeps the memory of the largest call. Thread-safe.
 */
final class ArenaShrinking {
  /** The weight of one call in the mean. */
  private static final double WEIGHT = 0.1;

  private double meanBytes;

  /** Counts a call. Returns true if its inputs are more than twice the size of recent ones. */
  synchronized boolean isDueAfter(long inputBytes) {
    boolean large = meanBytes > 0 && inputBytes > 2 * meanBytes;
    meanBytes = meanBytes == 0 ? inputBytes : meanBytes + WEIGHT * (inputBytes - meanBytes);
    return large;
  }
}
