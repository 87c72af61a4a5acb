// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A running {@link FfmpegCommand}. One thread reads it; {@link #close} is thread-safe. */
final class FfmpegProcess implements AutoCloseable {
  private static final int ERROR_LINES = 3;
  private static final int MAX_LINE_CHARS = 200;
  private static final long EXIT_SECONDS = 5;

  private final Process process;
  private final JpegStream images;
  private final Thread errorReader;
  private final Deque<String> lastErrors = new ConcurrentLinkedDeque<>();
  private final NodeRuntime runtime;

  FfmpegProcess(FfmpegCommand command, Path videos, int maxFrameBytes, NodeRuntime runtime)
      throws IOException {
    this.runtime = runtime;
    ProcessBuilder builder = new ProcessBuilder(command.arguments(videos));
    // FFREPORT would write the camera's address to a file.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.startsWith("RHIZOME_") || name.equals("FFREPORT"));
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new IOException("ffmpeg is not on this node's PATH; install release 5.1 or newer", e);
    }
    images = new JpegStream(process.getInputStream(), maxFrameBytes);
    errorReader =
        runtime.threads("rhizome-ffmpeg-errors").newThread(() -> feedAndReadErrors(command));
    errorReader.start();
  }

  private void feedAndReadErrors(FfmpegCommand command) {
    try (OutputStream in = process.getOutputStream()) {
      in.write(command.standardInput().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // The process has ended already, and its errors say why.
    }
    try (BufferedReader errors = process.errorReader(StandardCharsets.UTF_8)) {
      for (String line = errors.readLine(); line != null; line = errors.readLine()) {
        String safe = command.redact(line);
        lastErrors.add(safe.substring(0, Math.min(safe.length(), MAX_LINE_CHARS)));
        if (lastErrors.size() > ERROR_LINES) {
          lastErrors.remove();
        }
      }
    } catch (IOException e) {
      // The process was stopped.
    }
  }

  /**
   * Returns the next image, or null if the process has ended without an error. The process itself
   * waits half a minute for a frozen camera, and then reports success.
   */
  JpegStream.@Nullable Frame next(Duration limit) throws IOException, InterruptedException {
    CompletableFuture<Boolean> arrived = runtime.orTimeout(new CompletableFuture<>(), limit);
    var unused =
        arrived.exceptionally(
            // Unlike the process itself, its handle leaves the output open for the reader.
            late -> process.toHandle().destroyForcibly());
    JpegStream.Frame image;
    try {
      image = images.next();
    } finally {
      arrived.complete(true);
    }
    if (arrived.isCompletedExceptionally()) {
      throw new IOException("no frame came for " + limit.toSeconds() + " s");
    }
    if (image == null
        && !(process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0)) {
      errorReader.join(TimeUnit.SECONDS.toMillis(EXIT_SECONDS));
      throw new IOException(
          lastErrors.isEmpty() ? "ffmpeg was stopped" : "ffmpeg: " + String.join("; ", lastErrors));
    }
    return image;
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
