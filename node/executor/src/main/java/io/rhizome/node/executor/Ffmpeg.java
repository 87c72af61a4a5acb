// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decodes media in a process of the machine's {@code ffmpeg}. The process reads one temporary file
 * as a given format, so a playlist cannot make it open other files or addresses. Thread-safe.
 */
public final class Ffmpeg {
  /** The program on the {@code PATH}. It decodes a minute of sound in well under a second. */
  public static final Ffmpeg INSTALLED = new Ffmpeg("ffmpeg", Duration.ofSeconds(30));

  private static final int MAX_PROCESSES = 2;
  private static final int MAX_FILE_BYTES = 64 << 20;

  /** The largest single allocation of a process: an image with four bytes a pixel. */
  private static final int MAX_BLOCK_BYTES = 256 << 20;

  private final String program;
  private final Duration limit;
  private final Semaphore processes = new Semaphore(MAX_PROCESSES, true);

  /** Thrown if the node cannot convert any file at the moment. */
  public static final class UnavailableException extends IOException {
    private static final long serialVersionUID = 1L;

    public UnavailableException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /** Allows that much time to wait for a turn, and as much to run. */
  Ffmpeg(String program, Duration limit) {
    this.program = program;
    this.limit = limit;
  }

  /** Returns the code for a failure to decode media, so that a good file is tried again. */
  public static Code codeOf(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof InferenceException known) {
        return known.code();
      }
      if (cause instanceof UnavailableException) {
        return Code.OVERLOADED;
      }
    }
    return Code.INVALID_ARGUMENT;
  }

  /**
   * Converts a file. Blocks.
   *
   * @param input the input options, separated by spaces; they must name the format
   * @param output the output options, separated by spaces
   * @param into receives the output; the process is stopped if it writes more
   * @return the number of bytes in {@code into}
   * @throws IOException with a message for the client that can follow the format's name
   */
  public int convert(ByteBuffer file, String input, String output, byte[] into) throws IOException {
    if (file.remaining() > MAX_FILE_BYTES) {
      throw new IOException(
          "it has %d bytes, at most %d are allowed".formatted(file.remaining(), MAX_FILE_BYTES));
    }
    try {
      if (!processes.tryAcquire(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new UnavailableException("ffmpeg is busy with other files; try again", null);
      }
      try {
        return convertCopy(file.duplicate(), input, output, into);
      } finally {
        processes.release();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("the node is stopping", e);
    }
  }

  private int convertCopy(ByteBuffer file, String input, String output, byte[] into)
      throws IOException, InterruptedException {
    // A pipe would not do: the index of an M4A file is often at its end.
    Path copy = store(file);
    try {
      List<String> command = new ArrayList<>(List.of(program));
      command.addAll(words("-nostdin -v quiet -threads 1 -filter_threads 1"));
      // This limit on processor time ends a process whose node has crashed.
      command.addAll(words("-timelimit " + (2 * limit.toSeconds() + 1)));
      command.addAll(words("-max_alloc " + MAX_BLOCK_BYTES + " -protocol_whitelist file " + input));
      command.addAll(List.of("-i", "file:" + copy));
      command.addAll(words(output + " pipe:1"));
      return read(start(command), into);
    } finally {
      Files.deleteIfExists(copy);
    }
  }

  private static Path store(ByteBuffer file) throws IOException {
    Path copy = null;
    try {
      copy = ScratchFiles.create(".media");
      try (FileChannel out = FileChannel.open(copy, StandardOpenOption.WRITE)) {
        while (file.hasRemaining()) {
          out.write(file);
        }
      }
      return copy;
    } catch (IOException e) {
      if (copy != null) {
        Files.deleteIfExists(copy);
      }
      throw new UnavailableException("the node's temporary directory is full or not writable", e);
    }
  }

  private static List<String> words(String text) {
    return List.of(text.split(" "));
  }

  private static Process start(List<String> command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command);
    // The program parses clients' files, so it does not get the node's secrets.
    builder.environment().keySet().removeIf(name -> name.startsWith("RHIZOME_"));
    try {
      return builder.redirectError(ProcessBuilder.Redirect.DISCARD).start();
    } catch (IOException e) {
      throw new IOException(
          "decoding it needs the program ffmpeg, which is not on this node's PATH; install it there",
          e);
    }
  }

  private int read(Process process, byte[] into) throws IOException, InterruptedException {
    CompletableFuture<Process> exit =
        process.onExit().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
    // Unlike the process itself, its handle leaves the output open for the reader.
    var _ = exit.whenComplete((ended, late) -> process.toHandle().destroyForcibly());
    try (InputStream output = process.getInputStream()) {
      int length = output.readNBytes(into, 0, into.length);
      if (length < into.length && process.waitFor() != 0) {
        throw new IOException(
            exit.isCompletedExceptionally()
                ? "ffmpeg did not decode it within " + limit.toSeconds() + " s"
                : "ffmpeg cannot decode it; it is damaged, or of another kind");
      }
      return length;
    } finally {
      process.destroyForcibly().waitFor();
    }
  }
}
