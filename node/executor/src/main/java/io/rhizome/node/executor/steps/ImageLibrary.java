// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.image.ImageSize;

/**
 * The library whose rounding of sizes and crops a model's steps follow. A shift by one pixel can
 * change a score by a tenth.
 */
public enum ImageLibrary {
  /** torchvision, which timm uses too. Steps that an operator declares follow it. */
  TORCHVISION,

  /** The image processors of transformers. */
  TRANSFORMERS,

  /** The processor of transformers for YOLOS, which fits images to whole patches. */
  TRANSFORMERS_YOLOS;

  private static final int PATCH_SIDE = 16;

  /**
   * Returns the offset of a centre crop that drops that many pixels. For 3, torchvision rounds 1.5
   * to the even 2, and transformers down to 1.
   */
  int cropOffset(int excess) {
    return this == TORCHVISION ? (int) Math.rint(excess / 2.0) : excess / 2;
  }

  /**
   * Returns the size for {@code fit(SHORTEST,LONGEST)}. The order of the floating-point operations
   * matters: in transformers, a side that is limited to 1,333 sometimes becomes 1,332.
   */
  ImageSize fit(ImageSize image, int shortest, int longest) {
    double shorter = Math.min(image.height(), image.width());
    double longer = Math.max(image.height(), image.width());
    double exact = longer / shorter * shortest > longest ? longest * shorter / longer : shortest;
    int side = (int) Math.rint(exact);
    boolean patches = this == TRANSFORMERS_YOLOS;
    boolean keepsSize = side == shorter && !(patches && image.width() < image.height());
    int other = (int) (keepsSize ? longer : exact * longer / shorter);
    int unit = patches ? PATCH_SIDE : 1;
    return image.withSides(roundDown(side, unit), roundDown(other, unit));
  }

  private static int roundDown(int side, int unit) {
    return Math.max(unit, side - side % unit);
  }
}
