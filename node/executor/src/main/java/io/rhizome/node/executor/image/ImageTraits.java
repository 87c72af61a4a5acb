// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;

/** Measures the size, colours and sharpness of an encoded image, in bounded memory. */
public final class ImageTraits {
  /** Larger images are read in every second, third or later row and column. */
  private static final long DECODED_BYTES = 256 << 10;

  private static final long MAX_WORKING_BYTES = 16 << 20;

  /** A frame is reduced to this many pixels on its longer side, or fewer. */
  private static final int FRAME_SIDE = 160;

  private static final double WHITE = 255;

  private ImageTraits() {}

  /** Returns the traits by name. An image that is too costly to decode has only its size. */
  public static Map<String, Double> of(ByteBuffer file) throws ImageException {
    EncodedImage image = EncodedImage.parse(file);
    ImageSize size = ImageSize.of(image);
    Map<String, Double> traits = new LinkedHashMap<>();
    traits.put("width", (double) size.width());
    traits.put("height", (double) size.height());
    int step = image.stepWithin(DECODED_BYTES);
    long bytes = image.workingBytes(step) + image.nativeBytes(image.decodedBytes(step));
    if (bytes <= MAX_WORKING_BYTES && !WebpPixels.needsFfmpeg(image)) {
      addPixels(RasterPixels.decode(image.withoutOrientation(), step, true), traits);
    }
    return traits;
  }

  /** Returns the traits of a frame, without its size. */
  public static Map<String, Double> of(YuvImage frame) {
    int step = EncodedImage.reduce(Math.max(frame.width(), frame.height()), FRAME_SIDE);
    ImageSize reduced =
        new ImageSize(
            EncodedImage.reduce(frame.height(), step), EncodedImage.reduce(frame.width(), step));
    Map<String, Double> traits = new LinkedHashMap<>();
    try {
      addPixels(new YuvPixels(frame, reduced, true), traits);
    } catch (ImageException e) {
      throw new IllegalStateException("a frame needs no decoding", e);
    }
    return traits;
  }

  private static void addPixels(Pixels pixels, Map<String, Double> traits) throws ImageException {
    float[][] row = new float[3][pixels.width()];
    double[] colours = new double[3];
    double squares = 0;
    double steps = 0;
    for (int y = 0; y < pixels.height(); y++) {
      pixels.readRow(y, row);
      double left = 0;
      for (int x = 0; x < pixels.width(); x++) {
        double gray = 0;
        for (int channel = 0; channel < 3; channel++) {
          colours[channel] += row[channel][x] / WHITE;
          gray += row[channel][x] / WHITE / 3;
        }
        squares += gray * gray;
        steps += x == 0 ? 0 : Math.abs(gray - left);
        left = gray;
      }
    }
    double count = (double) pixels.width() * pixels.height();
    double brightness = (colours[0] + colours[1] + colours[2]) / 3 / count;
    traits.put("brightness", brightness);
    traits.put("contrast", Math.sqrt(Math.max(0, squares / count - brightness * brightness)));
    traits.put("sharpness", steps / count);
    traits.put("red minus green", (colours[0] - colours[1]) / count);
    traits.put("blue minus green", (colours[2] - colours[1]) / count);
  }
}
