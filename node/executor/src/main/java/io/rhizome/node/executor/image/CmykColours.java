// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/**
 * Converts a JPEG of four inks to RGB as Pillow does: without a colour profile, and with Adobe's
 * convention that 255 means no ink.
 */
enum CmykColours {
  CMYK,

  /** The amounts of cyan, magenta and yellow are coded like red, green and blue in YCbCr. */
  YCCK;

  static final int INKS = 4;

  private static final int WHITE = 255;
  private static final int NEUTRAL = 128;

  /** The factors of YCbCr have 16 binary places, as in libjpeg. */
  private static final int PLACES = 16;

  private static final int RED_OF_CR = fixed(1.402);
  private static final int GREEN_OF_CB = -fixed(0.34414);
  private static final int GREEN_OF_CR = -fixed(0.71414);
  private static final int BLUE_OF_CB = fixed(1.772);

  static CmykColours of(EncodedImage image) throws ImageException {
    return JpegFile.colourTransform(image) > 0 ? YCCK : CMYK;
  }

  /** Replaces the first three of each pixel's four samples by red, green and blue. */
  void convert(int[] row) {
    for (int at = 0; at < row.length; at += INKS) {
      if (this == YCCK) {
        int luma = row[at];
        int cb = row[at + 1] - NEUTRAL;
        int cr = row[at + 2] - NEUTRAL;
        row[at] = WHITE - ink(luma, RED_OF_CR * cr);
        row[at + 1] = WHITE - ink(luma, GREEN_OF_CB * cb + GREEN_OF_CR * cr);
        row[at + 2] = WHITE - ink(luma, BLUE_OF_CB * cb);
      }
      for (int c = at; c < at + 3; c++) {
        row[c] = (row[c] * row[at + 3] + WHITE / 2) / WHITE;
      }
    }
  }

  private static int ink(int luma, int chroma) {
    return Math.max(0, Math.min(WHITE, luma + ((chroma + (1 << (PLACES - 1))) >> PLACES)));
  }

  private static int fixed(double factor) {
    return (int) Math.round(factor * (1 << PLACES));
  }
}
