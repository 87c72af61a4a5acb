// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/** An image that is read row by row, as gray or RGB samples of 0 to 255. Not thread-safe. */
public interface Pixels {
  int width();

  int height();

  int channels();

  /**
   * Reads one row into {@code into[channel][x]}. If RGB is wanted, gray has three equal channels.
   *
   * @throws ImageException if the row is only decoded now, and is damaged
   */
  void readRow(int y, float[][] into) throws ImageException;
}
