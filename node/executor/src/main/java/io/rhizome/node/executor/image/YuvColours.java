// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

/** The meaning of a video's Y, U and V samples: its matrix and its range. */
public enum YuvColours {
  BT601_LIMITED(0.299, 0.114, false),
  BT601_FULL(0.299, 0.114, true),
  BT709_LIMITED(0.2126, 0.0722, false),
  BT709_FULL(0.2126, 0.0722, true);

  /** The value of U and V in a gray pixel. */
  private static final int NEUTRAL = 128;

  private static final float WHITE = 255;

  private final float black;
  private final float lumaFactor;
  private final float redOfV;
  private final float greenOfU;
  private final float greenOfV;
  private final float blueOfU;

  /** In the limited range, Y runs from 16 to 235, and U and V from 16 to 240. */
  YuvColours(double red, double blue, boolean fullRange) {
    double green = 1 - red - blue;
    double chromaFactor = 2 * (fullRange ? 1 : WHITE / 224);
    black = fullRange ? 0 : 16;
    lumaFactor = fullRange ? 1 : WHITE / 219;
    redOfV = (float) (chromaFactor * (1 - red));
    blueOfU = (float) (chromaFactor * (1 - blue));
    greenOfU = (float) (-blueOfU * blue / green);
    greenOfV = (float) (-redOfV * red / green);
  }

  /** Returns the constant for a matrix and a range. */
  public static YuvColours of(boolean bt709, boolean fullRange) {
    if (bt709) {
      return fullRange ? BT709_FULL : BT709_LIMITED;
    }
    return fullRange ? BT601_FULL : BT601_LIMITED;
  }

  /** Converts Y to a brightness of 0 to 255. */
  float gray(float luma) {
    return clip((luma - black) * lumaFactor);
  }

  /** Converts the channels Y, U and V to RGB in place, or a single channel Y to gray. */
  void convert(float[][] channels) {
    float[] first = channels[0];
    if (channels.length == 1) {
      for (int i = 0; i < first.length; i++) {
        first[i] = gray(first[i]);
      }
      return;
    }
    float[] second = channels[1];
    float[] third = channels[2];
    for (int i = 0; i < first.length; i++) {
      float luma = (first[i] - black) * lumaFactor;
      float u = second[i] - NEUTRAL;
      float v = third[i] - NEUTRAL;
      first[i] = clip(luma + redOfV * v);
      second[i] = clip(luma + greenOfU * u + greenOfV * v);
      third[i] = clip(luma + blueOfU * u);
    }
  }

  private static float clip(float sample) {
    return sample < 0 ? 0 : sample > WHITE ? WHITE : sample;
  }
}
