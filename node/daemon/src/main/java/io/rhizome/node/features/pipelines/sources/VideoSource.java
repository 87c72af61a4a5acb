// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.core.resources.PipelineSpec.Video;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Reads the frames of a camera or a file as JPEG images. */
public final class VideoSource implements InputSource {
  /** The first frame must wait for a key frame, which some cameras send rarely. */
  private static final Duration FIRST_FRAME_LIMIT = Duration.ofSeconds(20);

  /** A live source counts as frozen after this long, or after three periods if they are longer. */
  private static final Duration SILENCE_LIMIT = Duration.ofSeconds(5);

  private static final Duration FILE_LIMIT = Duration.ofMinutes(5);

  private final String identity;
  private final Video video;
  private final Path videos;
  private final NodeSecrets secrets;
  private final InputMemory.Share memory;
  private final NodeRuntime runtime;
  private volatile @Nullable FfmpegProcess running;

  /** The frames that earlier reads of a file have delivered. */
  private long delivered;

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
      InputMemory memory,
      NodeRuntime runtime) {
    this.identity = identity;
    this.video = video;
    this.videos = videos;
    this.secrets = secrets;
    this.runtime = runtime;
    this.memory = memory.newShare();
  }

  @Override
  public void read(Receiver receiver) throws IOException, InterruptedException {
    String secret = video.login().passwordSecret();
    FfmpegCommand command = new FfmpegCommand(video, secret.isEmpty() ? "" : secrets.read(secret));
    String stream = describeStream();
    try (FfmpegProcess process =
        new FfmpegProcess(command, videos, memory.maxInputBytes(), runtime)) {
      running = process;
      for (long index = 0; !Thread.interrupted(); index++) {
        JpegStream.Frame frame = process.next(limitOfFrame(index));
        if (frame == null) {
          if (video.isLive() || index == 0) {
            throw new IOException(index == 0 ? "the video has no frames" : "the stream ended");
          }
          return;
        }
        if (index == 0) {
          receiver.onFlowing();
        }
        if (video.isLive() && memory.tryHold(frame.content().size())) {
          receiver.receive(input(stream, index, frame));
        } else if (video.isLive()) {
          receiver.onDropped();
        } else if (index >= delivered) {
          memory.hold(frame.content().size());
          receiver.receive(input(stream, index, frame));
          delivered = index + 1;
        }
      }
      throw new InterruptedException();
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

  private Duration limitOfFrame(long index) {
    if (!video.isLive()) {
      return FILE_LIMIT;
    }
    long periodsMillis = Math.round(3_000 / video.fps());
    return index == 0
        ? FIRST_FRAME_LIMIT
        : Duration.ofMillis(Math.max(SILENCE_LIMIT.toMillis(), periodsMillis));
  }

  private SourceInput input(String stream, long index, JpegStream.Frame frame) {
    long timeMillis =
        video.isLive() ? runtime.wallMillis() : Math.round(index * 1_000 / video.fps());
    String id = SourceInput.idOf(stream + " " + index, ByteString.EMPTY);
    int heldBytes = frame.content().size();
    String oversize =
        frame.bytes() == heldBytes
            ? ""
            : "the frame has %d bytes, more than the %d of request.maxBytes; lower source.width"
                .formatted(frame.bytes(), memory.maxInputBytes());
    return new SourceInput(
        id,
        "",
        frame.content(),
        timeMillis,
        runtime.nanos(),
        () -> memory.release(heldBytes),
        oversize);
  }

  @Override
  public void close() {
    memory.close();
    FfmpegProcess process = running;
    if (process != null) {
      process.close();
    }
  }
}
