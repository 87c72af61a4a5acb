// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/** Height and width of an upright image, in pixels. */
public record ImageSize(int height, int width) {
  public static ImageSize of(EncodedImage image) {
    return image.orientation().swapsSides()
        ? new ImageSize(image.width(), image.height())
        : new ImageSize(image.height(), image.width());
  }

  /** Returns a size with those sides, which is wide if this one is. */
  public ImageSize withSides(int shorter, int longer) {
    return height < width ? new ImageSize(shorter, longer) : new ImageSize(longer, shorter);
  }

  public long pixels() {
    return (long) height * width;
  }

  @Override
  public String toString() {
    return width + " by " + height + " pixels";
  }
}
