// SPDX-License-Identifier: Apache-2.0
package io.rhizome.plugin;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A plug-in that runs as a child process, and answers each message on its standard input with one
 * line. It shares the standard error of this process. It and its descendants end when it is closed,
 * or when this process exits. Not thread-safe.
 */
public final class PluginProcess implements AutoCloseable {
  /** An answer is cut at this length, which has room for a stack trace. */
  private static final int MAX_LINE_BYTES = 65_536;

  private static final long EXIT_SECONDS = 5;

  private final Process process;
  private final Thread exitHook;

  /** Pipes have no time-outs, so another thread blocks on them. */
  private final ExecutorService pipes =
      Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "plug-in-pipes");
        thread.setDaemon(true);
        return thread;
      });

  /** Starts a command with additional environment variables. */
  public PluginProcess(List<String> command, Map<String, String> environment) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    exitHook = new Thread(this::kill, "plug-in-exit");
    Runtime.getRuntime().addShutdownHook(exitHook);
  }

  /**
   * Sends a message and a line break, and returns the answer. After an exception, only {@link
   * #close} may be called.
   *
   * @throws IOException if the process has ended; the message has its exit status
   */
  public String exchange(String message, Duration limit) throws IOException, TimeoutException {
    try {
      return pipes.submit(() -> writeAndRead(message)).get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("was interrupted");
    } catch (ExecutionException e) {
      throw new IOException(
          awaitExit()
              ? "exited with status " + process.exitValue()
              : "closed its standard input or output",
          e);
    }
  }

  private String writeAndRead(String message) throws IOException {
    OutputStream out = process.getOutputStream();
    out.write((message + "\n").getBytes(StandardCharsets.UTF_8));
    out.flush();
    InputStream in = process.getInputStream();
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next != '\n' && line.size() < MAX_LINE_BYTES; next = in.read()) {
      if (next < 0) {
        throw new EOFException();
      }
      line.write(next);
    }
    return line.toString(StandardCharsets.UTF_8);
  }

  /** Ends the input, and gives the process some seconds to flush its files and exit. */
  public void finish() throws IOException {
    List<ProcessHandle> descendants = process.descendants().toList();
    process.getOutputStream().close();
    var _ = awaitExit();
    descendants.forEach(ProcessHandle::destroyForcibly);
  }

  private boolean awaitExit() {
    try {
      return process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void kill() {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      process.toHandle().destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
      var _ = awaitExit();
    }
  }

  @Override
  public void close() {
    kill();
    pipes.shutdownNow();
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException exiting) {
      // The hook is running, and finds nothing left to do.
    }
  }
}
