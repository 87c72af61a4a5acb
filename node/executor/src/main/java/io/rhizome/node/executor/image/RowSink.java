// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/** Receives the rows of an image from top to bottom. */
@FunctionalInterface
interface RowSink {
  /** Takes the next row: 8-bit samples, pixel by pixel. The caller reuses the array. */
  void accept(byte[] row);
}
