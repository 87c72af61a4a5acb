// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.image.ImageSize;
import java.nio.ByteBuffer;
import java.util.List;

/** Decoded images as one tensor. Close it after the model has run, to release its memory lease. */
public final class DecodedImages implements AutoCloseable {
  private final List<Long> shape;
  private final List<ImageSize> sizes;
  private final ByteBuffer elements;
  private final ImageMemory.Lease lease;

  DecodedImages(
      List<Long> shape, List<ImageSize> sizes, ByteBuffer elements, ImageMemory.Lease lease) {
    this.shape = shape;
    this.sizes = sizes;
    this.elements = elements;
    this.lease = lease;
  }

  /** Returns the tensor's dimensions. */
  public List<Long> shape() {
    return shape;
  }

  /** Returns the original image sizes. */
  public List<ImageSize> sizes() {
    return sizes;
  }

  /**
   * Returns the elements as little-endian FP32. Other images overwrite them after {@link #close}.
   */
  public ByteBuffer elements() {
    return elements;
  }

  @Override
  public void close() {
    lease.close();
  }
}
