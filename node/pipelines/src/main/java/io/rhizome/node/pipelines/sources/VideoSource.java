// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.pipelines.sources.FfmpegLog.Header;
import io.rhizome.node.policy.resources.PipelineSpec.Video;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the whole frames of a camera or a file, with the times of their stamps. */
public final class VideoSource implements InputSource {
  /** The first frame must wait for a key frame, which some cameras send rarely. */
  private static final Duration FIRST_FRAME_LIMIT = Duration.ofSeconds(20);

  /** A live source counts as frozen after this long, or after three periods if they are longer. */
  private static final Duration SILENCE_LIMIT = Duration.ofSeconds(5);

  /** A live source fails if all its frames are damaged for this long, or for three periods. */
  private static final Duration DAMAGE_LIMIT = Duration.ofMinutes(1);

  private static final Duration FILE_LIMIT = Duration.ofMinutes(5);

  /** Allows three logins in half an hour. */
  private static final Duration LOGIN_PAUSE = Duration.ofMinutes(10);

  /** A camera that is starting may refuse the password that it took before. */
  private static final Duration FIRST_LOGIN_PAUSE = Duration.ofSeconds(30);

  private final String identity;
  private final Video video;
  private final Path videos;
  private final NodeSecrets secrets;
  private final CameraPins pins;
  private final InputMemory.Share memory;
  private final NodeRuntime runtime;
  private final StreamWatch watch;
  private final long periodNanos;
  private final long createdNanos;
  private volatile @Nullable FfmpegProcess running;
  private volatile @Nullable CameraRelay relaying;

  /** The frames that earlier reads of a file have delivered. */
  private long delivered;

  /** The stream time of the latest frame of a live source. */
  private long latestNanos;

  /** True from a whole frame until the next refusal. */
  private boolean loginWorked;

  /**
   * Creates the source of a pipeline, whose {@code identity} is unique among all meshes.
   *
   * @param videos the only directory whose files a pipeline may read
   */
  public VideoSource(
      String identity,
      Video video,
      Path videos,
      NodeSecrets secrets,
      CameraPins pins,
      InputMemory memory,
      NodeRuntime runtime) {
    this.identity = identity;
    this.video = video;
    this.videos = videos;
    this.secrets = secrets;
    this.pins = pins;
    this.runtime = runtime;
    this.memory = memory.newShare();
    watch = new StreamWatch(video.fps(), video.decoder());
    periodNanos = Math.round(1e9 / video.fps());
    createdNanos = runtime.nanos();
  }

  @Override
  public void read(Receiver receiver) throws IOException, InterruptedException {
    do {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      connect(receiver);
    } while (video.isLive());
  }

  @Override
  public Optional<Shortfall> shortfall() {
    return watch.shortfall();
  }

  /** Runs one process. For a live source, it returns only if the next one can follow at once. */
  private void connect(Receiver receiver) throws IOException, InterruptedException {
    String stream = describeStream();
    String password = readPassword();
    URI camera = video.camera();
    try (CameraRelay relay = video.checksCertificate() ? new CameraRelay(runtime) : null) {
      relaying = relay;
      String via = relay == null || camera == null ? null : relay.open(camera, video.trust(), pins);
      try (FfmpegProcess process =
          new FfmpegProcess(
              new FfmpegCommand(video, password, watch.decoding(), via), videos, runtime)) {
        running = process;
        Playback playback = new Playback(process, stream, receiver);
        try {
          playback.run();
        } catch (IOException e) {
          if (process.log().wasRefused()) {
            throw refusal(password);
          }
          if (playback.flowing && video.loop()) {
            // ffmpeg cannot rewind a raw stream.
            TimeUnit.NANOSECONDS.sleep(Math.min(periodNanos, SILENCE_LIMIT.toNanos()));
            return;
          }
          if (!playback.flowing
              && watch.decoding() == Decoding.NAMED
              && process.log().hasReachedDecoder()) {
            watch.giveUpNamed(String.valueOf(e.getMessage()));
            return;
          }
          if (!playback.flowing) {
            watch.onNoFrames();
          }
          throw e;
        }
      }
    }
  }

  private String readPassword() throws IOException {
    String secret = video.login().passwordSecret();
    return secret.isEmpty() ? "" : secrets.read(secret);
  }

  private RefusedLoginException refusal(String password) {
    Duration pause = loginWorked ? FIRST_LOGIN_PAUSE : LOGIN_PAUSE;
    loginWorked = false;
    return new RefusedLoginException(
        "the camera refuses the login. So that it does not lock, the next attempt waits %d s, or until the secret or the pipeline changes"
            .formatted(pause.toSeconds()),
        pause,
        () -> {
          try {
            return !readPassword().equals(password);
          } catch (IOException halfWritten) {
            return false;
          }
        });
  }

  @Override
  public String fileId() {
    try {
      return video.isLive() ? "" : describeStream();
    } catch (IOException reportedByTheRead) {
      return "";
    }
  }

  /** Returns a text that is the same for two reads only if they give the same frames. */
  private String describeStream() throws IOException {
    Path file = videos.resolve(video.file());
    if (video.camera() == null && !Files.isRegularFile(file)) {
      throw new IOException("this node has no file " + file);
    }
    return video.isLive()
        ? runtime.newId().toString()
        : identity + " " + video.file() + " " + Files.size(file) + " " + video.fps();
  }

  private Duration orThreePeriods(Duration least) {
    return Duration.ofNanos(Math.max(least.toNanos(), 3 * periodNanos));
  }

  @Override
  public void close() {
    memory.close();
    CameraRelay relay = relaying;
    if (relay != null) {
      relay.close();
    }
    FfmpegProcess process = running;
    if (process != null) {
      process.close();
    }
  }

  /** The frames of one process. */
  private final class Playback {
    private final FfmpegProcess process;
    private final String stream;
    private final Receiver receiver;
    private final StreamClock clock = new StreamClock(periodNanos);

    /** The stream time of position 0, which carries the time on from earlier connections. */
    private long startNanos;

    private long index;
    private long positionNanos;
    private long lagNanos;
    private long wholeNanos = runtime.nanos();
    private boolean flowing;

    Playback(FfmpegProcess process, String stream, Receiver receiver) {
      this.process = process;
      this.stream = stream;
      this.receiver = receiver;
    }

    /** Returns at the end of a file that is played once, or if a live stream has fallen behind. */
    void run() throws IOException, InterruptedException {
      for (Header frame = process.next(limit()); frame != null; frame = process.next(limit())) {
        long before = period();
        positionNanos = clock.advance(frame.stampMicros());
        if (frame.restarted() && index > 0 && period() == before) {
          // After a change of the size, ffmpeg has forgotten that it took a frame in this period.
          process.skip(frame);
          continue;
        }
        if (video.loop()) {
          TimeUnit.NANOSECONDS.sleep(clock.earlyNanos(runtime.nanos()));
        }
        long now = runtime.nanos();
        lagNanos = clock.arrive(now);
        if (video.isLive() && !keepsUp(frame, now)) {
          return;
        }
        take(frame);
        index++;
      }
      if (!flowing) {
        throw new IOException(
            index == 0 ? "the video has no frames" : "all frames of the video are damaged");
      }
      if (video.isLive()) {
        throw new IOException("the stream ended");
      }
    }

    /** Numbers the period of the current frame, as the command's filter does. */
    private long period() {
      return (long) Math.floor(positionNanos / 1e9 * video.fps() + 0.001);
    }

    private Duration limit() {
      if (!video.isLive()) {
        return FILE_LIMIT;
      }
      return index == 0 ? FIRST_FRAME_LIMIT : orThreePeriods(SILENCE_LIMIT);
    }

    private boolean keepsUp(Header frame, long nowNanos) throws IOException {
      if (index == 0) {
        startNanos = Math.max(latestNanos, nowNanos - createdNanos) - positionNanos;
      }
      latestNanos = startNanos + positionNanos;
      if (flowing) {
        watch.onFrame(frame.whole());
      }
      wholeNanos = frame.whole() ? nowNanos : wholeNanos;
      Duration limit = orThreePeriods(DAMAGE_LIMIT);
      if (nowNanos - wholeNanos > limit.toNanos()) {
        throw new IOException("all frames were damaged for " + limit.toSeconds() + " s");
      }
      return !watch.onLag(nowNanos, lagNanos, process.log().usesHardware());
    }

    private void take(Header frame) throws IOException, InterruptedException {
      if (frame.whole() && !flowing) {
        flowing = true;
        loginWorked = true;
        receiver.onFlowing();
      }
      long bytes = YuvImage.sizeBytes(frame.width(), frame.height());
      boolean oversize = bytes > memory.maxFrameBytes();
      int heldBytes = oversize ? 0 : (int) bytes;
      if (index < delivered) {
        process.skip(frame);
        return;
      }
      if (!frame.whole()) {
        process.skip(frame);
        receiver.onDamaged();
      } else if (!hold(heldBytes)) {
        process.skip(frame);
        receiver.onDropped();
      } else {
        receiver.receive(readHeld(frame, heldBytes));
      }
      delivered = video.isLive() ? 0 : index + 1;
    }

    /** A file waits for room, and a live source does not. */
    private boolean hold(int bytes) throws InterruptedException {
      if (video.isLive()) {
        return memory.tryHold(bytes);
      }
      memory.hold(bytes);
      return true;
    }

    /** Reads a frame whose memory is held. One that is too large holds none, and is skipped. */
    private SourceInput readHeld(Header header, int heldBytes) throws IOException {
      long streamMillis = Math.round((startNanos + positionNanos) / 1e6);
      Frame frame = null;
      try {
        if (heldBytes == 0) {
          process.skip(header);
        } else {
          frame = new Frame(process.read(header), streamMillis);
        }
      } catch (IOException e) {
        memory.release(heldBytes);
        throw e;
      }
      long lateNanos = video.isLive() ? lagNanos : 0;
      return new SourceInput(
          SourceInput.idOf(stream + " " + index, ByteString.EMPTY),
          "",
          ByteString.EMPTY,
          video.isLive()
              ? runtime.wallMillis() - TimeUnit.NANOSECONDS.toMillis(lateNanos)
              : streamMillis,
          runtime.nanos() - lateNanos,
          () -> memory.release(heldBytes),
          frame != null
              ? ""
              : "a frame of %d by %d pixels takes more than an eighth of the node's heap; lower source.width, or raise RHIZOME_HEAP"
                  .formatted(header.width(), header.height()),
          frame,
          JsonNodeFactory.instance.objectNode());
    }
  }
}
