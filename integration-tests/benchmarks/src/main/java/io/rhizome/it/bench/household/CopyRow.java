// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.household;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.engine.RealOllama;
import io.rhizome.it.household.Household;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Copies a model between two real Ollamas over 100 Mbit/s, beside a plain TCP copy of its file. */
final class CopyRow {
  private static final int OLLAMA_PORT = 11434;
  private static final int TCP_PORT = 9000;
  private static final WanLink LINK = WanLink.ofMillis(1).withKbit(100_000);
  private static final Duration CUT = Duration.ofSeconds(3);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final WanMesh mesh;
  private final WanHost from;
  private final WanHost to;

  private CopyRow(WanMesh mesh) {
    this.mesh = mesh;
    from = mesh.node(1).host();
    to = mesh.node(2).host();
  }

  static Map<String, Double> run(Checkout checkout) throws IOException, InterruptedException {
    try (WanMesh mesh =
        WanMesh.create(
            checkout,
            bed ->
                List.of(
                    bed.addSite("a", WanLink.UNSHAPED).addHost(),
                    bed.addSite("b", LINK).addHost()))) {
      return new CopyRow(mesh).measure();
    }
  }

  private Map<String, Double> measure() throws IOException, InterruptedException {
    mesh.own(new RealOllama(OLLAMA_PORT, true, from::wrap));
    mesh.own(new RealOllama(OLLAMA_PORT, false, to::wrap));
    int source = from.forward(OLLAMA_PORT);
    int target = to.forward(OLLAMA_PORT);
    mesh.startAll("--set", "engines=http://127.0.0.1:" + OLLAMA_PORT);
    Map<String, Double> readings = new LinkedHashMap<>();
    int wrong = 0;
    for (boolean cut : List.of(false, true)) {
      Household.await(
          "an empty Ollama beside a full one",
          () ->
              operate("model", "ls").matches("(?s).*" + RealOllama.MODEL + " +- +node-1 +-.*")
                  && operate("engine", "ls").contains("ready"));
      double tcp = seconds(this::copyOverTcp, cut);
      double copy = seconds(() -> operate("model", "pull", RealOllama.MODEL), cut);
      wrong += digest(source).equals(digest(target)) ? 0 : 1;
      String prefix = cut ? "cut_" : "whole_";
      readings.put(prefix + "tcp_s", tcp);
      readings.put(prefix + "copy_s", copy);
      readings.put(prefix + "ratio", copy / tcp);
      operate("model", "rm", RealOllama.MODEL);
    }
    readings.put("wrong_digests", (double) wrong);
    return readings;
  }

  private String operate(String... arguments) throws IOException, InterruptedException {
    return mesh.node(2).tryToOperateInProcess(arguments).orThrow().out();
  }

  /** Times a copy. If {@code cut}, the link fails for a while once half of the file has arrived. */
  private double seconds(Callable<?> copy, boolean cut) throws IOException, InterruptedException {
    long half = to.site().bytesIn() + Files.size(RealOllama.weights()) / 2;
    long startNanos = System.nanoTime();
    FutureTask<?> running = start(copy);
    if (cut) {
      Household.await("half of the file", () -> running.isDone() || to.site().bytesIn() >= half);
      to.site().cut();
      TimeUnit.NANOSECONDS.sleep(CUT.toNanos());
      to.site().restore();
    }
    try {
      running.get(Household.LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("a copy has failed\n" + mesh.logTails(), e);
    }
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private static FutureTask<?> start(Callable<?> work) {
    FutureTask<?> task = new FutureTask<>(work);
    Thread thread = new Thread(task, "copy");
    thread.setDaemon(true);
    thread.start();
    return task;
  }

  private long copyOverTcp() throws IOException {
    try (ServerSocket server = from.listen(TCP_PORT);
        Socket receiving = to.connect(from.address(), TCP_PORT);
        Socket sending = server.accept()) {
      var _ =
          start(() -> {
            try (OutputStream out = sending.getOutputStream()) {
              return Files.copy(RealOllama.weights(), out);
            }
          });
      long bytes =
          Files.copy(
              receiving.getInputStream(),
              mesh.directory().resolve("copy"),
              StandardCopyOption.REPLACE_EXISTING);
      if (bytes != Files.size(RealOllama.weights())) {
        throw new IOException("the TCP copy has ended after " + bytes + " bytes");
      }
      return bytes;
    }
  }

  private static String digest(int port) throws IOException {
    try (InputStream tags =
        URI.create("http://127.0.0.1:" + port + "/api/tags").toURL().openStream()) {
      return JSON.readTree(tags).at("/models/0/digest").asText();
    }
  }
}
