// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.sound.Recording;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

public class FfmpegTest {
  private static final int RATE = 16_000;

  /**
   * An AAC encoder adds up to two frames of 1,024 samples at 44.1 kHz, which a node does not cut.
   */
  private static final int MAX_PADDING = 2 * 1_024 * RATE / 44_100;

  @TempDir Path directory;

  public static boolean isInstalled() throws InterruptedException {
    try {
      return new ProcessBuilder("ffmpeg", "-version").start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  @ParameterizedTest
  @CsvSource({
    "a.mp3, -ar 44100",
    "a.mp3, -ar 16000 -id3v2_version 0",
    "a.m4a, -ar 44100",
    "a.mp4, -ar 48000 -movflags frag_keyframe+empty_moov",
    "a.mp4, -f lavfi -i color=s=64x64:d=1 -ar 44100 -c:v mpeg4",
    "a.aac, -ar 44100",
    "a.wav, -ar 8000 -c:a pcm_mulaw",
    "a.wav, -ar 16000 -c:a adpcm_ima_wav",
    "a.opus, -ar 48000",
    "a.flac, -ar 96000",
    "a.webm, -ar 48000 -live 1"
  })
  void decodesAStereoTone(String name, String options) throws Exception {
    float[] samples = Recording.read(tone(name, options, 1), RATE, 1);

    assertThat(samples.length).isBetween(RATE - 400, RATE + MAX_PADDING);
    double power = IntStream.range(4_000, 12_000).mapToDouble(i -> samples[i] * samples[i]).sum();
    assertThat(Math.sqrt(2 * power / 8_000)).isCloseTo(0.5, within(0.04));
    assertThat(IntStream.range(4_000, 12_000).filter(i -> samples[i] < 0 && samples[i + 1] >= 0))
        .hasSizeBetween(219, 221);
  }

  @ParameterizedTest
  @CsvSource({"a.aac", "a.flac"})
  void findsTheFormatAfterATag(String name) throws Exception {
    ByteBuffer sound = tone(name, "-ar 44100", 1);
    ByteBuffer file = ByteBuffer.allocate(10 + 128 + sound.remaining());
    file.put(new byte[] {'I', 'D', '3', 3, 0, 0, 0, 0, 1, 0}).put(new byte[128]).put(sound);

    assertThat(Recording.read(file.flip(), RATE, 1).length)
        .isBetween(RATE - 400, RATE + MAX_PADDING);
  }

  @Test
  void refusesALongOrDamagedRecording() throws Exception {
    ByteBuffer file = tone("a.flac", "-ar 8000", 30);
    assertThatThrownBy(() -> Recording.read(file, RATE, 2)).hasMessageContaining("the 2 s");
    ByteBuffer damaged = ByteBuffer.wrap("OggS and no more".getBytes(StandardCharsets.US_ASCII));
    assertThatThrownBy(() -> Recording.read(damaged, RATE, 2))
        .hasMessageStartingWith("a recording as Ogg: ffmpeg cannot decode it")
        .extracting(Ffmpeg::codeOf)
        .isEqualTo(Code.INVALID_ARGUMENT);
  }

  @Test
  void namesTheProgramIfItIsMissing() {
    assertThatThrownBy(() -> convert(Duration.ofMinutes(1)))
        .hasMessageContaining("needs the program ffmpeg");
  }

  @Test
  void doesNotBlameTheFileIfTheNodeStops() {
    Thread.currentThread().interrupt();
    Throwable failure = catchThrowable(() -> convert(Duration.ofMinutes(1)));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(Ffmpeg.codeOf(new IOException("image 0", new IOException("a WebP", failure))))
        .isEqualTo(Code.OVERLOADED);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void endsAProcessThatHangs() throws Exception {
    writeProgram("exec tail -f /dev/null");

    assertThatThrownBy(() -> convert(Duration.ofMillis(50)))
        .hasMessageContaining("did not decode it within");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void fixesFormatAndProtocolAndDeletesTheFile() throws Exception {
    writeProgram("echo \"$@\"; exec yes");

    String output = convert(Duration.ofMinutes(1));

    assertThat(output).contains("-protocol_whitelist file -f mp3 -i file:/");
    assertThat(Path.of(output.replaceFirst("(?s).* file:(\\S+).*", "$1"))).doesNotExist();
  }

  private void writeProgram(String script) throws IOException {
    Path program = Files.writeString(directory.resolve("ffmpeg"), "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
  }

  private String convert(Duration limit) throws IOException {
    byte[] output = new byte[1_000];
    new Ffmpeg(directory.resolve("ffmpeg").toString(), limit)
        .convert(ByteBuffer.allocate(1), "-f mp3", "-f f32le", output);
    return new String(output, StandardCharsets.UTF_8);
  }

  /** Encodes 440 Hz at half of the full amplitude, in two channels. */
  private ByteBuffer tone(String name, String options, int seconds) throws Exception {
    assumeTrue(isInstalled(), "ffmpeg is not installed");
    String source = "aevalsrc=0.5*sin(880*PI*t)|0.5*sin(880*PI*t):d=" + seconds;
    List<String> command =
        new ArrayList<>(List.of("ffmpeg", "-nostdin", "-v", "quiet", "-f", "lavfi", "-i", source));
    command.addAll(List.of(options.split(" ")));
    command.add(directory.resolve(name).toString());
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    return ByteBuffer.wrap(Files.readAllBytes(directory.resolve(name)));
  }
}
