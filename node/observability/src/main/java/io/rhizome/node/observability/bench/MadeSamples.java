// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import com.google.protobuf.ByteString;
import io.rhizome.node.executor.image.JpegEncoder;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/** Makes inputs of a usual size. Their contents mean nothing. */
final class MadeSamples {
  static final int IMAGE_WIDTH = 640;
  static final int IMAGE_HEIGHT = 480;
  static final int SOUND_SECONDS = 5;

  private static final int SOUND_RATE = 16_000;
  private static final int WAV_HEADER_BYTES = 44;

  private static final List<String> WORDS =
      List.of(
          ("the a and of with near before after ship river market engine garden letter window"
                  + " doctor winter bridge story price light road field music paper stone harbor"
                  + " finds opens carries follows builds keeps old quiet bright small heavy early")
              .split(" "));

  private MadeSamples() {}

  /** Returns a text that differs for each number, so that no engine has it cached. */
  static String text(long number, int words) {
    return new SplittableRandom(number)
        .ints(words, 0, WORDS.size())
        .mapToObj(WORDS::get)
        .collect(Collectors.joining(" "));
  }

  /** Returns a JPEG file with gradients and grain, which takes as long to decode as a photo. */
  static ByteString image() {
    SplittableRandom random = new SplittableRandom(1);
    BufferedImage image = new BufferedImage(IMAGE_WIDTH, IMAGE_HEIGHT, BufferedImage.TYPE_INT_RGB);
    for (int y = 0; y < IMAGE_HEIGHT; y++) {
      for (int x = 0; x < IMAGE_WIDTH; x++) {
        int grain = random.nextInt(24);
        image.setRGB(x, y, (x / 3 + grain) << 16 | (y / 3 + grain) << 8 | ((x + y) / 6 + grain));
      }
    }
    try {
      return ByteString.copyFrom(JpegEncoder.encode(image));
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory cannot fail", e);
    }
  }

  /** Returns a WAV file with a rising tone. */
  static ByteString sound() {
    int samples = SOUND_SECONDS * SOUND_RATE;
    ByteBuffer wav =
        ByteBuffer.allocate(WAV_HEADER_BYTES + 2 * samples).order(ByteOrder.LITTLE_ENDIAN);
    wav.put(ascii("RIFF")).putInt(wav.capacity() - 8).put(ascii("WAVEfmt ")).putInt(16);
    wav.putShort((short) 1).putShort((short) 1).putInt(SOUND_RATE).putInt(2 * SOUND_RATE);
    wav.putShort((short) 2).putShort((short) 16).put(ascii("data")).putInt(2 * samples);
    for (int i = 0; i < samples; i++) {
      wav.putShort((short) (8_000 * Math.sin(i * (0.05 + 1e-6 * i))));
    }
    return ByteString.copyFrom(wav.flip());
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
