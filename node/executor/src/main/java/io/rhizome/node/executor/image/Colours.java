// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/** The meaning of a file's samples. Each is converted as Pillow does, without a colour profile. */
public enum Colours {
  /** Gray, RGB or the indexes of a palette, which any alpha follows. */
  PLAIN,

  /** Gray of more than 8 bits. Pillow does not scale it: every sample above 255 is white. */
  DEEP_GRAY,

  /** Red, green and blue that were multiplied by the alpha which follows them. */
  PREMULTIPLIED,

  CMYK,

  /** The CMYK of a JPEG, in which 255 means no ink. */
  INVERTED_CMYK,

  /** The amounts of cyan, magenta and yellow are coded like red, green and blue in YCbCr. */
  YCCK,

  /** The colours of a JPEG that {@link HalfHeightChroma} must convert. They are RGB after that. */
  HALF_HEIGHT_YCBCR;

  static final int INKS = 4;

  private static final int WHITE = 255;
  private static final int NEUTRAL = 128;

  /** The factors of YCbCr have 16 binary places, as in libjpeg. */
  private static final int PLACES = 16;

  private static final int RED_OF_CR = fixed(1.402);
  private static final int GREEN_OF_CB = -fixed(0.34414);
  private static final int GREEN_OF_CR = -fixed(0.71414);
  private static final int BLUE_OF_CB = fixed(1.772);

  /**
   * Replaces the first samples of each pixel by gray, or by red, green and blue, of 8 bits.
   *
   * @param extraBits the number of bits by which a sample exceeds 8
   */
  void convert(int[] row, int bands, int extraBits) {
    if (extraBits > 0 || this == DEEP_GRAY) {
      for (int i = 0; i < row.length; i++) {
        row[i] = clip(this == DEEP_GRAY ? row[i] : row[i] >> extraBits);
      }
    }
    if (this == PLAIN || this == DEEP_GRAY || this == HALF_HEIGHT_YCBCR) {
      return;
    }
    for (int at = 0; at < row.length; at += bands) {
      if (this == YCCK) {
        convertYcbcr(row, at);
      }
      int fourth = row[at + 3];
      for (int c = at; c < at + 3; c++) {
        row[c] =
            switch (this) {
              case PREMULTIPLIED -> fourth == 0 ? 0 : clip(row[c] * WHITE / fourth);
              case CMYK -> multiply(WHITE - row[c], WHITE - fourth);
              case YCCK -> multiply(WHITE - row[c], fourth);
              default -> multiply(row[c], fourth);
            };
      }
    }
  }

  /** Replaces the three samples from {@code at} on by red, green and blue. */
  static void convertYcbcr(int[] row, int at) {
    int luma = row[at];
    int cb = row[at + 1] - NEUTRAL;
    int cr = row[at + 2] - NEUTRAL;
    row[at] = add(luma, RED_OF_CR * cr);
    row[at + 1] = add(luma, GREEN_OF_CB * cb + GREEN_OF_CR * cr);
    row[at + 2] = add(luma, BLUE_OF_CB * cb);
  }

  private static int multiply(int first, int second) {
    return (first * second + WHITE / 2) / WHITE;
  }

  private static int add(int luma, int chroma) {
    return clip(luma + ((chroma + (1 << (PLACES - 1))) >> PLACES));
  }

  private static int clip(int sample) {
    return Math.max(0, Math.min(WHITE, sample));
  }

  private static int fixed(double factor) {
    return (int) Math.round(factor * (1 << PLACES));
  }
}
