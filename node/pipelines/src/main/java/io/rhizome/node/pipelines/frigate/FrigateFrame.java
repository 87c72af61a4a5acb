// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.protocol.MalformedException;
import java.awt.image.BufferedImage;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;

/** Reads the image in a tensor from Frigate: RGB, as NHWC or NCHW, in bytes or floats. */
final class FrigateFrame {
  private static final int CHANNELS = 3;
  private static final int MAX_SIDE = 4096;

  private FrigateFrame() {}

  /** Decodes a tensor whose header has NumPy's {@code shape} and {@code dtype}. */
  static BufferedImage decode(JsonNode header, byte[] tensor) throws MalformedException {
    int[] shape =
        header
            .path("shape")
            .valueStream()
            .mapToInt(size -> size.isInt() ? size.intValue() : 0)
            .toArray();
    if (shape.length != 4 || shape[0] != 1 || (shape[1] != CHANNELS && shape[3] != CHANNELS)) {
      throw new MalformedException(
          "'shape' is %s; set Frigate's input_tensor to nhwc or nchw"
              .formatted(header.path("shape")));
    }
    boolean planar = shape[3] != CHANNELS;
    int height = shape[planar ? 2 : 1];
    int width = shape[planar ? 3 : 2];
    if (Math.min(width, height) < 1 || Math.max(width, height) > MAX_SIDE) {
      throw new MalformedException(
          "the frame has %d by %d pixels; set Frigate's width and height to 1 to %d"
              .formatted(width, height, MAX_SIDE));
    }
    int[] pixels = toPixels(samples(header, tensor, width * height * CHANNELS), planar);
    BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_INT_RGB);
    image.getRaster().setDataElements(0, 0, width, height, pixels);
    return image;
  }

  private static byte[] samples(JsonNode header, byte[] tensor, int count)
      throws MalformedException {
    int sampleBytes =
        switch (header.path("dtype").asText()) {
          case "uint8" -> 1;
          case "float32" -> Float.BYTES;
          default ->
              throw new MalformedException(
                  "'dtype' is %s, not uint8 or float32; set Frigate's input_dtype to int"
                      .formatted(header.path("dtype")));
        };
    if (tensor.length != count * sampleBytes) {
      throw new MalformedException(
          "the tensor has %d bytes, but its shape needs %d"
              .formatted(tensor.length, count * sampleBytes));
    }
    return sampleBytes == 1
        ? tensor
        : toBytes(ByteBuffer.wrap(tensor).order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer());
  }

  /** Frigate's floats end at 1 or at 255, and the header does not say which. */
  private static byte[] toBytes(FloatBuffer floats) {
    byte[] samples = new byte[floats.remaining()];
    boolean normalized = true;
    for (int i = 0; i < samples.length && normalized; i++) {
      normalized = floats.get(i) <= 1;
    }
    for (int i = 0; i < samples.length; i++) {
      samples[i] = (byte) Math.round(floats.get(i) * (normalized ? 255 : 1));
    }
    return samples;
  }

  private static int[] toPixels(byte[] samples, boolean planar) {
    int[] pixels = new int[samples.length / CHANNELS];
    for (int i = 0; i < pixels.length; i++) {
      for (int channel = 0; channel < CHANNELS; channel++) {
        int sample = planar ? channel * pixels.length + i : i * CHANNELS + channel;
        pixels[i] = pixels[i] << Byte.SIZE | Byte.toUnsignedInt(samples[sample]);
      }
    }
    return pixels;
  }
}
