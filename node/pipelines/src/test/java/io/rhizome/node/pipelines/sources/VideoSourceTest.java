// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.mesh.v1.CameraPin;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the {@code ffmpeg} on the {@code PATH}. {@code .ci/nightly ffmpeg} repeats it with the
 * newest release.
 */
@Tag("slow")
class VideoSourceTest {
  private static final String H264 = " -pix_fmt yuv420p -c:v libx264 -preset ultrafast -g 30 ";
  private static final ServerSocketFactory PLAIN = ServerSocketFactory.getDefault();

  @TempDir static Path dir;

  private final List<SourceInput> inputs = new ArrayList<>();
  private final Map<String, CameraPin> pins = new HashMap<>();
  private int damaged;
  private String shortfall = "";

  @BeforeAll
  static void makeVideos() throws Exception {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(":", -1))
            .anyMatch(bin -> Files.isExecutable(Path.of(bin, "ffmpeg"))),
        "ffmpeg is not installed");
    make("testsrc=s=64x48:r=10:d=12" + H264 + "moving.h264");
  }

  private static void make(String arguments) throws Exception {
    run("ffmpeg -y -v error -f lavfi -i " + arguments);
  }

  private static void run(String command) throws Exception {
    Process process =
        new ProcessBuilder(command.split(" +", -1))
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .start();
    String output = String.join("\n", process.inputReader().lines().toList());
    assertThat(process.waitFor()).as(output).isZero();
  }

  /** Reads a source to its end, or until it has given that many frames. */
  private void read(String source, int frames) throws IOException {
    PipelineSpec spec =
        PipelineSpec.read(
            "p",
            new YAMLMapper().readTree("{steps: [{model: m}], source: {%s}}".formatted(source)));
    inputs.clear();
    try (VideoSource video =
        new VideoSource(
            "p",
            (PipelineSpec.Video) Objects.requireNonNull(spec.source()),
            dir,
            new NodeSecrets(dir, Map.of(), DiskSeal.NONE),
            shown -> pins.computeIfAbsent(shown.getCamera(), first -> shown),
            new InputMemory(8 << 20, 1 << 20),
            NodeRuntime.system())) {
      video.read(
          new InputSource.Receiver() {
            @Override
            public void onFlowing() {}

            @Override
            public void receive(SourceInput input) throws InterruptedException {
              inputs.add(input);
              shortfall = video.shortfall().map(InputSource.Shortfall::fault).orElse("");
              input.acknowledge().run();
              if (inputs.size() == frames) {
                throw new InterruptedException();
              }
            }

            @Override
            public void onDropped() {
              throw new AssertionError("a frame was dropped");
            }

            @Override
            public void onDamaged() {
              damaged++;
            }
          });
    } catch (InterruptedException enough) {
      assertThat(inputs).hasSize(frames);
    }
  }

  private void readAll(String source) throws IOException {
    read(source, Integer.MAX_VALUE);
  }

  private List<Frame> frames() {
    return inputs.stream().map(input -> Objects.requireNonNull(input.frame())).toList();
  }

  private List<Long> times() {
    return frames().stream().map(Frame::streamMillis).toList();
  }

  private static void assertColour(BufferedImage image, int x, int y, int expected) {
    for (int shift : new int[] {0, 8, 16}) {
      assertThat(image.getRGB(x, y) >> shift & 0xff).isCloseTo(expected >> shift & 0xff, within(6));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"gap.mkv", "gap.ts"})
  void aPositionIsTheFramesOwnAlsoAfterAGap(String file) throws Exception {
    make(
        "testsrc=s=64x48:r=1:d=57 -vf select='lt(t,3)+gte(t,55)' -fps_mode passthrough"
            + H264
            + file);

    readAll("file: " + file);

    assertThat(inputs)
        .map(SourceInput::timeMillis)
        .containsExactly(0L, 1_000L, 2_000L, 55_000L, 56_000L);
  }

  @Test
  void aChangeOfResolutionLosesNoFrameAndStretchesNone() throws Exception {
    make("testsrc=s=64x48:r=10:d=1.1" + H264 + "small.h264");
    make("testsrc=s=96x54:r=10:d=0.9" + H264 + "large.h264");
    Files.write(
        dir.resolve("small.h264"),
        Files.readAllBytes(dir.resolve("large.h264")),
        StandardOpenOption.APPEND);

    readAll("file: small.h264");

    assertThat(times()).isEqualTo(LongStream.range(0, 10).map(i -> 200 * i).boxed().toList());
    assertThat(frames())
        .map(frame -> frame.image().width() + "x" + frame.image().height())
        .startsWith("64x48")
        .endsWith("96x54");
  }

  @ParameterizedTest
  @CsvSource({
    "-pix_fmt yuv420p -c:v libx264, limited.mkv",
    "-vf scale=out_color_matrix=bt709 -pix_fmt yuv420p -colorspace bt709 -c:v libx264, hd.mkv",
    "-pix_fmt yuvj422p -f mjpeg, raw.mjpeg",
    "-pix_fmt rgb24 -c:v png, rgb.mov"
  })
  void coloursSurviveEachRangeAndMatrix(String options, String file) throws Exception {
    make("color=0xd02890:s=64x48:r=5:d=0.4,format=rgb24 " + options + " " + file);

    for (int width : new int[] {64, 33}) {
      read("file: %s, width: %d".formatted(file, width), 1);

      assertColour(frames().get(0).image().toRgb(), width - 1, 10, 0xd02890);
    }
  }

  @ParameterizedTest
  @CsvSource({"90, 24, 32, 22, 1", "180, 24, 18, 22, 16", "270, 24, 32, 1, 30"})
  void aFrameIsTurnedClockwiseBeforeItsWidthIsLimited(
      int degrees, int width, int height, int x, int y) throws Exception {
    make("color=black:s=64x48:r=5:d=0.2,drawbox=0:0:16:16:white:fill" + H264 + "corner.mkv");

    readAll("file: corner.mkv, width: 24, rotate: " + degrees);

    BufferedImage image = frames().get(0).image().toRgb();
    assertThat(List.of(image.getWidth(), image.getHeight())).containsExactly(width, height);
    assertColour(image, x, y, 0xffffff);
  }

  /** The decoder for VP8 fails on H.264 even if the machine has the device. */
  @ParameterizedTest
  @CsvSource({"h264, false", "vp8_v4l2m2m, true", "unknown, true", "aac, true"})
  void aNamedDecoderIsUsedOrReplacedWithAFault(String decoder, boolean fails) throws Exception {
    try (ScriptedCamera camera = new ScriptedCamera(dir.resolve("moving.h264"), PLAIN)) {
      read("rtsp: '%s', decoder: %s".formatted(camera.url("rtsp"), decoder), 2);
    }

    assertThat(shortfall.contains("the decoder " + decoder + " failed")).isEqualTo(fails);
  }

  @Test
  void aRawStreamLoopsWithoutAFailureAndItsTimeGoesOn() throws Exception {
    make("testsrc=s=64x48:r=10:d=0.3" + H264 + "short.h264");

    read("file: short.h264, loop: true, fps: 10", 7);

    assertThat(times()).isSorted();
    assertThat(inputs).map(SourceInput::id).doesNotHaveDuplicates();
  }

  @Test
  void aFrameThatIsTooLargeForTheHeapGetsAnError() throws Exception {
    make("color=gray:s=4096x2048:r=5:d=0.2 -c:v mjpeg huge.mkv");

    readAll("file: huge.mkv, width: 4096");

    assertThat(inputs)
        .singleElement()
        .satisfies(input -> assertThat(input.oversize()).contains("4096 by 2048", "source.width"));
  }

  @Test
  void theGrayFramesBeforeTheFirstKeyFrameReachNoModel() throws Exception {
    make(
        "color=0xff0000:s=64x64:r=10:d=6 -c:v libx265 -preset ultrafast -x265-params keyint=30:bframes=0:open-gop=0:log-level=none red.hevc");
    try (ScriptedCamera camera = new ScriptedCamera(dir.resolve("red.hevc"), PLAIN)) {
      camera.sends = frame -> frame >= 10;

      read("rtsp: '%s'".formatted(camera.url("rtsp")), 5);
    }

    frames().forEach(frame -> assertColour(frame.image().toRgb(), 32, 32, 0xff0000));
  }

  @Test
  void aLostPacketSpoilsTheFramesUpToTheNextKeyFrame() throws Exception {
    try (ScriptedCamera camera = new ScriptedCamera(dir.resolve("moving.h264"), PLAIN)) {
      camera.sends = frame -> frame != 63;

      read("rtsp: '%s', fps: 10".formatted(camera.url("rtsp")), 70);
    }

    long start = times().get(0);
    assertThat(times())
        .map(time -> time - start)
        .noneMatch(time -> time > 6_300 && time < 8_900)
        .anyMatch(time -> time >= 9_000);
    assertThat(damaged).isGreaterThanOrEqualTo(25);
  }

  @Test
  void aDamagedFileLosesOnlyTheFramesUpToAKeyFrame() throws Exception {
    byte[] video = Files.readAllBytes(dir.resolve("moving.h264"));
    int key = 0;
    for (int found = 0;
        found < 3;
        found += video[key - 2] == 0 && video[key - 1] == 1 && video[key] == 0x65 ? 1 : 0) {
      key = Math.max(3, key + 1);
    }
    Arrays.fill(video, key + 100, key + 300, (byte) 0x80);
    Files.write(dir.resolve("damaged.h264"), video);

    readAll("file: damaged.h264, fps: 10");

    assertThat(times())
        .contains(0L, 4_000L, 9_000L, 11_900L)
        .noneMatch(time -> time >= 6_000 && time < 9_000);
    assertThat(damaged + inputs.size()).isEqualTo(120);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void aRefusedLoginIsTriedAgainOnceTheSecretHasChanged() throws Exception {
    Path secret = Files.createDirectories(dir.resolve("secrets")).resolve("camera");
    Files.setPosixFilePermissions(
        Files.writeString(secret, "wrong"), PosixFilePermissions.fromString("rw-------"));
    try (ScriptedCamera camera = new ScriptedCamera(dir.resolve("moving.h264"), PLAIN)) {
      camera.login = "me:right";
      String source =
          "rtsp: '%s', username: me, passwordSecret: camera".formatted(camera.url("rtsp"));

      assertThatThrownBy(() -> read(source, 1))
          .hasMessageContaining("waits 600 s")
          .isInstanceOfSatisfying(
              RefusedLoginException.class,
              refusal ->
                  assertThat(correct(secret, refusal))
                      .succeedsWithin(Patience.LIMIT_SECONDS, TimeUnit.SECONDS));
      assertThat(camera.connections).hasValue(1);
      read(source, 1);
    }
  }

  private static CompletableFuture<Boolean> correct(Path secret, RefusedLoginException refusal) {
    return CompletableFuture.supplyAsync(() -> {
      try {
        Files.writeString(secret, "right");
        refusal.awaitNextAttempt();
        return true;
      } catch (IOException | InterruptedException e) {
        throw new AssertionError(e);
      }
    });
  }

  @Test
  void aCertificateIsVerifiedOrPinned() throws Exception {
    run(
        Path.of(System.getProperty("java.home"), "bin", "keytool")
            + " -genkeypair -keyalg EC -alias camera -dname CN=camera -ext san=ip:127.0.0.1 -keystore keys.p12 -storepass secret");
    KeyStore store = KeyStore.getInstance(dir.resolve("keys.p12").toFile(), "secret".toCharArray());
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, "secret".toCharArray());
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    byte[] certificate = store.getCertificate("camera").getEncoded();
    String fingerprint =
        HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(certificate));
    String ca =
        "ca: \"-----BEGIN CERTIFICATE-----\\n%s\\n-----END CERTIFICATE-----\""
            .formatted(Base64.getEncoder().encodeToString(certificate));
    try (ScriptedCamera camera =
        new ScriptedCamera(dir.resolve("moving.h264"), tls.getServerSocketFactory())) {
      String source = "rtsp: '%s', ".formatted(camera.url("rtsps"));

      for (String trusting :
          List.of("fps: 5", "verify: false", "fingerprint: '" + fingerprint + "'", ca)) {
        read(source + trusting, 3);
      }
      for (String refused :
          List.of(
              source + "verify: true",
              source + "fingerprint: " + "ab".repeat(32),
              source.replace("127.0.0.1", "localhost") + ca)) {
        assertThatThrownBy(() -> read(refused, 1))
            .hasMessageContaining("its SHA-256 is " + fingerprint);
      }
      assertThat(pins.values()).extracting(CameraPin::getFingerprint).containsExactly(fingerprint);

      // An authority had signed the pinned certificate, but none has signed this one.
      pins.replaceAll(
          (name, pin) -> pin.toBuilder().setFingerprint("ab".repeat(32)).setSigned(true).build());
      assertThatThrownBy(() -> read(source + "fps: 5", 1))
          .isInstanceOfSatisfying(
              UntrustedCameraException.class,
              e ->
                  assertThat(e.remedy("p"))
                      .contains("`rhizome pipeline trust p " + fingerprint + "`"));
    }
  }
}
