// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.PortPlan;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.engine.MockEngine.Counters;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A {@link MockEngine} in a process of its own, always at the same port. Not thread-safe. */
final class EngineProcess implements AutoCloseable {
  private static final List<String> JVM_FLAGS =
      List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  private final HttpClient http = HttpClient.newHttpClient();
  private final int port = PortPlan.freeTcpPort();
  private final List<String> words = new ArrayList<>();
  private Process process;

  /** Starts an engine with settings of {@link io.rhizome.it.engine.EngineProfile#of}. */
  EngineProcess(String... settings) throws IOException {
    words.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    words.addAll(JVM_FLAGS);
    words.addAll(List.of("-cp", System.getProperty("java.class.path", "")));
    words.addAll(List.of(MockEngine.class.getName(), "port=" + port));
    words.addAll(List.of(settings));
    process = launch();
  }

  private Process launch() throws IOException {
    Process started =
        new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    String line = started.inputReader().readLine();
    if (line == null || !line.startsWith("ready: ")) {
      started.destroyForcibly();
      throw new IOException("the mock engine did not start: " + line);
    }
    return started;
  }

  int port() {
    return port;
  }

  long pid() {
    return process.pid();
  }

  String url() {
    return "http://127.0.0.1:" + port;
  }

  /** Kills the process, as {@code kill -9} does. */
  void kill() {
    process.destroyForcibly();
  }

  /** Starts the engine again after a kill. */
  void restart() throws IOException {
    process.onExit().join();
    process = launch();
  }

  Counters counters() throws IOException, InterruptedException {
    return control("");
  }

  /** Changes the engine, as {@code fault=stall} does, and returns its counters. */
  Counters control(String change) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url() + "/mock?" + change))
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    String body = http.send(request, BodyHandlers.ofString()).body();
    return new ObjectMapper().readValue(body, Counters.class);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
