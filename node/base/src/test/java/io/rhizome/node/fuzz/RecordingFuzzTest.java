// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.sound.Recording;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import javax.sound.sampled.AudioFileFormat;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioInputStream;
import javax.sound.sampled.AudioSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RecordingFuzzTest {
  private static final int RATE = 16_000;
  private static final int MAX_SECONDS = 2;
  private static final int FRAMES = 8;

  /** An unusual sample rate needs a filter for each of the 16,000 samples of a second. */
  private static final ParserContract CONTRACT =
      new ParserContract(8 << 20, 500, Set.of(IllegalArgumentException.class));

  @Test
  void decodesOrRefusesAnyFile() throws Exception {
    AudioFormat floats =
        new AudioFormat(AudioFormat.Encoding.PCM_FLOAT, 8_000, 32, 1, 4, 8_000, false);
    List<byte[]> valid =
        List.of(
            file(AudioFileFormat.Type.WAVE, new AudioFormat(44_100, 16, 2, true, false)),
            file(AudioFileFormat.Type.WAVE, new AudioFormat(RATE, 8, 1, false, false)),
            file(AudioFileFormat.Type.WAVE, floats),
            file(AudioFileFormat.Type.AIFF, new AudioFormat(22_050, 16, 1, true, true)),
            file(AudioFileFormat.Type.AU, new AudioFormat(8_000, 24, 1, true, true)));
    Fuzzer.run(getClass(), RecordingFuzzTest::fuzzerTestOneInput, 3_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    Optional<float[]> samples = CONTRACT.parse(input, () -> read(input));
    samples.ifPresent(sound -> {
      assertThat(sound.length).isBetween(1, MAX_SECONDS * RATE);
      assertThat(IntStream.range(0, sound.length).allMatch(i -> Float.isFinite(sound[i])))
          .as("all samples are finite")
          .isTrue();
    });
    return samples.isPresent();
  }

  private static float[] read(byte[] input) {
    try {
      return Recording.read(ByteBuffer.wrap(input), RATE, MAX_SECONDS);
    } catch (IllegalArgumentException e) {
      // Java's readers throw this class too, with messages that do not help a client.
      assertThat(e.getMessage()).matches("(?s)(a|sound as|neither) .*");
      throw e;
    }
  }

  private static byte[] file(AudioFileFormat.Type type, AudioFormat format) throws IOException {
    byte[] data = new byte[FRAMES * format.getFrameSize()];
    Arrays.fill(data, (byte) 0x3e);
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    AudioSystem.write(
        new AudioInputStream(new ByteArrayInputStream(data), format, FRAMES), type, file);
    return file.toByteArray();
  }
}
