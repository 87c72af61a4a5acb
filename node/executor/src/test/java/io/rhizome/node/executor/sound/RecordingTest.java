// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.sound;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.offset;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import javax.sound.sampled.AudioFileFormat;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioInputStream;
import javax.sound.sampled.AudioSystem;
import org.junit.jupiter.api.Test;

public class RecordingTest {
  public static final int PCM = 1;
  private static final int FLOAT = 3;
  private static final int A_LAW = 6;
  private static final int MU_LAW = 7;

  @Test
  void readsAFileThatWasWrittenWithoutKnowingItsLength() {
    ByteBuffer file = wav(PCM, 1, 8_000, 16, 8);
    file.putInt(4, -1).putInt(40, -1).putShort(44, (short) 0x4000);

    assertThat(read(file)).containsExactly(.5f, 0, 0, 0);
  }

  @Test
  void takesTheMeanOfChannels() {
    ByteBuffer file = wav(FLOAT, 2, 8_000, 32, 8);
    file.putFloat(44, 1).putFloat(48, .5f);

    assertThat(read(file)).containsExactly(.75f);
  }

  @Test
  void rejectsInvalidHeadersAndEmptyRecordings() {
    for (ByteBuffer file :
        new ByteBuffer[] {
          wav(PCM, 1, 0, 16, 80),
          wav(PCM, 1, -1, 16, 80),
          wav(PCM, 1, 8_000, 12, 80),
          wav(FLOAT, 0, 8_000, 32, 80),
          wav(FLOAT, 1, -1, 32, 80),
          wav(FLOAT, 1, 8_000, 64, 80),
        }) {
      assertThatThrownBy(() -> read(file))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageMatching("sound as .* convert it: ffmpeg .*");
    }
    assertThatThrownBy(() -> read(wav(PCM, 1, 8_000, 16, 0)))
        .hasMessage("a recording without sound");
    assertThatThrownBy(() -> read(wav(PCM, 1, 44_100, 16, 2)))
        .as("less than one sample at the rate of the result")
        .hasMessage("a recording without sound");
  }

  /** The file is an eight-minute MIDI note, which Java's library would synthesize. */
  @Test
  void rejectsMidi() {
    ByteBuffer file = ByteBuffer.allocate(35);
    file.put("MThd".getBytes(StandardCharsets.US_ASCII)).putInt(6).putShort((short) 0);
    file.putShort((short) 1).putShort((short) 1);
    file.put("MTrk".getBytes(StandardCharsets.US_ASCII)).putInt(13);
    file.put(new byte[] {0, (byte) 0x90, 60, 64, (byte) 0x87, 0x68, (byte) 0x80, 60, 0});
    file.put(new byte[] {0, (byte) 0xff, 0x2f, 0});

    assertThatThrownBy(() -> read(file.flip())).hasMessageContaining("neither WAV, AIFF nor AU");
  }

  @Test
  void rejectsSamplesThatAreNoSound() {
    for (float sample : new float[] {Float.NaN, Float.NEGATIVE_INFINITY, Float.MAX_VALUE}) {
      assertThatThrownBy(() -> read(wav(FLOAT, 1, 8_000, 32, 8).putFloat(48, sample)))
          .hasMessage("a damaged recording: sample 1 is " + sample);
    }
    assertThat(read(wav(FLOAT, 1, 8_000, 32, 4).putFloat(44, 32_768))).containsExactly(32_768);
  }

  @Test
  void rejectsARateThatIsNoNumber() throws Exception {
    AudioFormat format = new AudioFormat(8_000, 16, 1, true, true);
    ByteArrayOutputStream aiff = new ByteArrayOutputStream();
    AudioSystem.write(
        new AudioInputStream(new ByteArrayInputStream(new byte[2]), format, 1),
        AudioFileFormat.Type.AIFF,
        aiff);
    ByteBuffer file = ByteBuffer.wrap(aiff.toByteArray());
    // The rate is a float of 80 bits. Java reads the largest finite exponent, times zero, as NaN.
    int rate = aiff.toString(ISO_8859_1).indexOf("COMM") + 16;
    file.putShort(rate, (short) 0x7ffe).putLong(rate + Short.BYTES, 0);

    assertThatThrownBy(() -> read(file)).hasMessageMatching("sound as .*NaN Hz.*");
  }

  @Test
  void keepsATonesPitchAtAnotherRate() {
    float[] tone = new float[44_100];
    for (int i = 0; i < tone.length; i++) {
      tone[i] = (float) Math.sin(2 * Math.PI * 440 * i / 44_100);
    }

    float[] resampled = Resampler.resample(tone, 44_100, 16_000);

    assertThat(resampled).hasSize(16_000);
    for (int i = 100; i < resampled.length - 100; i++) {
      assertThat(resampled[i])
          .isCloseTo((float) Math.sin(2 * Math.PI * 440 * i / 16_000), offset(0.002f));
    }
  }

  @Test
  void readsBothLawsOfTelephones() {
    assertThat(read(wav(MU_LAW, 1, 8_000, 8, 2).put(45, (byte) 0xff)))
        .containsExactly(-32_124 / 32_768f, 0);
    assertThat(read(wav(A_LAW, 1, 8_000, 8, 1))).containsExactly(-5_504 / 32_768f);
  }

  private static float[] read(ByteBuffer file) {
    return Recording.read(file, 8_000, 60);
  }

  /** Returns a WAV file whose data is {@code bytes} zeros. */
  public static ByteBuffer wav(int encoding, int channels, int rate, int bits, int bytes) {
    int frame = channels * bits / 8;
    return ByteBuffer.allocate(44 + bytes)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put("RIFF".getBytes(StandardCharsets.US_ASCII))
        .putInt(36 + bytes)
        .put("WAVEfmt ".getBytes(StandardCharsets.US_ASCII))
        .putInt(16)
        .putShort((short) encoding)
        .putShort((short) channels)
        .putInt(rate)
        .putInt(rate * frame)
        .putShort((short) Math.max(1, frame))
        .putShort((short) bits)
        .put("data".getBytes(StandardCharsets.US_ASCII))
        .putInt(bytes)
        .rewind();
  }
}
