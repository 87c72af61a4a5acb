// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.devices.HostSystem;
import java.io.IOException;
import java.io.Reader;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@code llama-server} process on a free loopback port, with a random key. Methods block. */
final class LlamaProcess implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LlamaProcess.class);

  /**
   * Runs its arguments, and kills them when standard input closes. The kernel closes that pipe
   * however the node ends, so no server outlives its node. Windows has no such shell, so a server
   * there outlives a node that is killed.
   */
  private static final String GUARD =
      """
      trap '' HUP INT TERM
      exec 3<&0
      "$@" 3<&- & server=$!
      { read -r line <&3; kill -9 $server; } & guard=$!
      wait $server; status=$?
      kill -9 $guard 2>/dev/null; wait
      exit $status
      """;

  private static final String HOST = "127.0.0.1";
  private static final int PROBE_TIMEOUT_MILLIS = 2_000;
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);
  private static final int OUTPUT_TIMEOUT_MILLIS = 500;
  private static final int MAX_TAIL_CHARS = 4_096;

  final String key = UUID.randomUUID().toString();
  final String url;
  private final Process process;
  private final Thread reader = new Thread(this::readOutput, "rhizome-llama-output");
  private volatile String tail = "";

  LlamaProcess(List<String> command) throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    url = "http://" + HOST + ":" + port;
    List<String> words = new ArrayList<>();
    if (!HostSystem.WINDOWS) {
      words.addAll(List.of("/bin/sh", "-c", GUARD, "rhizome-guard"));
    }
    words.addAll(command);
    words.addAll(List.of("--host", HOST, "--port", Integer.toString(port)));
    ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
    LlamaEnvironment.prepare(builder.environment(), key);
    process = builder.start();
    reader.setDaemon(true);
    reader.start();
  }

  private void readOutput() {
    char[] buffer = new char[MAX_TAIL_CHARS];
    try (Reader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (int count = output.read(buffer); count >= 0; count = output.read(buffer)) {
        String text = tail + new String(buffer, 0, count);
        tail = text.substring(Math.max(0, text.length() - MAX_TAIL_CHARS));
      }
    } catch (IOException e) {
      log.debug("cannot read the output of llama-server", e);
    }
  }

  /** Returns whether the server answers and has loaded its model. */
  boolean isHealthy() {
    try {
      HttpURLConnection probe =
          (HttpURLConnection) URI.create(url + "/health").toURL().openConnection(Proxy.NO_PROXY);
      probe.setConnectTimeout(PROBE_TIMEOUT_MILLIS);
      probe.setReadTimeout(PROBE_TIMEOUT_MILLIS);
      probe.setInstanceFollowRedirects(false);
      try {
        return probe.getResponseCode() == HttpURLConnection.HTTP_OK;
      } finally {
        probe.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether the process ended within the limit. */
  boolean awaitExit(Duration limit) throws InterruptedException {
    return process.waitFor(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Forgets the output so far, whose errors the server has survived. */
  void discardOutput() {
    tail = "";
  }

  /** Explains why the process has ended. */
  LlamaFailure exitFailure() throws InterruptedException {
    reader.join(OUTPUT_TIMEOUT_MILLIS);
    return LlamaFailure.ofExit(process.exitValue(), tail);
  }

  /** Kills the server, which has no state to save, and waits until its memory is free. */
  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    if (HostSystem.WINDOWS) {
      process.destroyForcibly();
    }
    process
        .onExit()
        .completeOnTimeout(process, EXIT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }
}
