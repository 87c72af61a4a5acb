// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.pipelines.sources.FfmpegLog.Header;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A running {@link FfmpegCommand}. One thread calls {@link #next}, and then {@link #read} or {@link
 * #skip}, for each frame. {@link #close} is thread-safe.
 */
final class FfmpegProcess implements AutoCloseable {
  private static final long EXIT_SECONDS = 5;
  private static final int SKIP_BYTES = 64 << 10;

  /** The pixels follow their description at once. */
  private static final Duration PIXELS_LIMIT = Duration.ofSeconds(30);

  private final Process process;
  private final InputStream pixels;
  private final FfmpegLog log;
  private final NodeRuntime runtime;

  /** Ends with an empty element. The pipe bounds it: ffmpeg stops while nobody reads its frames. */
  private final BlockingQueue<Optional<Header>> headers = new LinkedBlockingQueue<>();

  private interface Reading<T> {
    T run() throws IOException;
  }

  FfmpegProcess(FfmpegCommand command, Path videos, NodeRuntime runtime) throws IOException {
    this.runtime = runtime;
    log =
        new FfmpegLog(
            command.decoding().threads(),
            command::redact,
            header -> headers.add(Optional.of(header)));
    ProcessBuilder builder = new ProcessBuilder(command.arguments(videos));
    // FFREPORT would write the camera's address to a file, and AV_LOG_ would colour the log.
    builder
        .environment()
        .keySet()
        .removeIf(name ->
            name.startsWith("RHIZOME_") || name.startsWith("AV_LOG_") || name.equals("FFREPORT"));
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new IOException("ffmpeg is not on this node's PATH; install release 5.1 or newer", e);
    }
    pixels = process.getInputStream();
    runtime.threads("rhizome-ffmpeg-log").newThread(() -> feedAndReadLog(command)).start();
  }

  private void feedAndReadLog(FfmpegCommand command) {
    try (OutputStream in = process.getOutputStream()) {
      in.write(command.standardInput().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // The process has ended already, and its log says why.
    }
    try (BufferedReader lines = process.errorReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        log.onLine(line);
      }
    } catch (IOException e) {
      // The process was stopped.
    } finally {
      headers.add(Optional.empty());
    }
  }

  FfmpegLog log() {
    return log;
  }

  /**
   * Describes the next frame, or returns null if the process has ended without an error. The
   * process itself waits half a minute for a frozen camera, and then reports success.
   */
  @Nullable Header next(Duration limit) throws IOException, InterruptedException {
    Optional<Header> next = headers.poll(limit.toMillis(), TimeUnit.MILLISECONDS);
    if (next == null) {
      throw new IOException("no frame came for " + limit.toSeconds() + " s");
    }
    if (next.isEmpty()
        && !(process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0)) {
      throw log.failure();
    }
    return next.orElse(null);
  }

  YuvImage read(Header frame) throws IOException {
    return withinLimit(() -> YuvImage.read(pixels, frame.width(), frame.height(), log.colours()));
  }

  /** A pipe cannot seek, so this reads. */
  void skip(Header frame) throws IOException {
    var _ =
        withinLimit(() -> {
          byte[] buffer = new byte[SKIP_BYTES];
          for (long left = YuvImage.sizeBytes(frame.width(), frame.height()); left > 0; ) {
            int count = pixels.read(buffer, 0, (int) Math.min(left, buffer.length));
            if (count < 0) {
              throw new EOFException();
            }
            left -= count;
          }
          return frame;
        });
  }

  private <T> T withinLimit(Reading<T> reading) throws IOException {
    CompletableFuture<Boolean> done = runtime.orTimeout(new CompletableFuture<>(), PIXELS_LIMIT);
    // Unlike the process itself, its handle leaves the output open for the reader.
    var _ = done.exceptionally(late -> process.toHandle().destroyForcibly());
    try {
      return reading.run();
    } catch (EOFException e) {
      throw log.failure();
    } finally {
      done.complete(true);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
