// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.resources.ControlGroup;
import io.rhizome.it.household.Household;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** Nodes that are each confined to one core or a part of one, with MiniLM. */
final class PoolMesh implements MeshRow.Workload {
  static final String MODEL = RaceModel.MINILM.modelName();
  private static final double TOLERANCE = 1e-5;
  private static final Pattern EJECTIONS = Pattern.compile("(?m)^rhizome_ejections_total (\\S+)$");

  private final LocalMesh mesh;

  /** The vectors of the first answer to each input, which ran whole. */
  private final Map<RaceInput, JsonNode> expected = new ConcurrentHashMap<>();

  private final AtomicInteger wrong = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();
  private double earlierEjections;
  private int entryPort;

  private PoolMesh(LocalMesh mesh) throws IOException, InterruptedException {
    this.mesh = mesh;
    entryPort = mesh.node(1).httpPort();
    mesh.startAll();
    pull();
  }

  static PoolMesh start(Checkout checkout, int nodes) throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, nodes, "a");
    for (int i = 1; i <= nodes; i++) {
      mesh.node(i).runWithin(List.of("taskset", "-c", i == 1 ? "0" : "1"));
    }
    return mesh.setUp(() -> new PoolMesh(mesh));
  }

  /** Starts nodes that each get this share of a core, also after a restart. */
  static PoolMesh startWithQuotas(Checkout checkout, int nodes, double cores)
      throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, nodes, "a");
    return mesh.setUp(() -> {
      for (NodeProcess node : mesh.nodes()) {
        node.runWithin(mesh.own(ControlGroup.ofCores(cores)).command());
      }
      return new PoolMesh(mesh);
    });
  }

  /** Sends later requests to this port instead of the first node's. */
  void enterAt(int port) {
    entryPort = port;
  }

  @Override
  public LocalMesh mesh() {
    return mesh;
  }

  /** Gives the first node a version of the model. */
  void pull(String... options) throws IOException, InterruptedException {
    List<String> words =
        new ArrayList<>(
            List.of(
                "model",
                "pull",
                "hf://" + MinilmRow.REPOSITORY,
                "--name",
                MODEL,
                "--downloads",
                mesh.directory().resolve("downloads").toString()));
    words.addAll(List.of(options));
    mesh.operate(1, words.toArray(String[]::new));
  }

  void loadEverywhere() throws IOException, InterruptedException {
    for (int i = 2; i <= mesh.nodes().size(); i++) {
      mesh.load(i, MODEL);
    }
    mesh.awaitHolders(MODEL, mesh.nodes().size());
  }

  /** Waits until the second node stores the model's files. */
  void awaitStandby() throws IOException, InterruptedException {
    Household.await("a standby", () -> mesh.operate(1, "model", "ls").out().contains("node-2"));
  }

  void apply(String document) throws IOException, InterruptedException {
    mesh.operate(
        1,
        "apply",
        "-f",
        Files.writeString(mesh.directory().resolve("policy.yaml"), document).toString());
  }

  /** Turns sharing on or off. The first answer to each input must come while it is off. */
  void share(boolean shared) throws IOException, InterruptedException {
    apply(
        "{kind: Route, name: pool, spec: {models: %s, shareRequests: %b}}"
            .formatted(MODEL, shared));
  }

  RaceRequest request(RaceInput input) throws IOException {
    return input.toNode(entryPort, RaceModel.MINILM, mesh.directory(), 1);
  }

  /** Sends an input, checks the answer, and returns the milliseconds until it came. */
  double send(RaceInput input) throws IOException {
    RaceRequest request = request(input);
    long began = System.nanoTime();
    byte[] answer;
    try {
      answer = request.sendOnce();
    } catch (IOException e) {
      System.out.println("  a request failed: " + e.getMessage());
      failed.incrementAndGet();
      return Double.NaN;
    }
    double millis = (System.nanoTime() - began) / 1e6;
    JsonNode vectors = new ObjectMapper().readTree(answer).required("data");
    if (!expected.computeIfAbsent(input, first -> vectors).equals(PoolMesh::compare, vectors)) {
      wrong.incrementAndGet();
    }
    return millis;
  }

  private static int compare(JsonNode one, JsonNode other) {
    return one.equals(other)
            || (one.isNumber() && Math.abs(one.asDouble() - other.asDouble()) <= TOLERANCE)
        ? 0
        : 1;
  }

  double medianMillis(RaceInput input, int requests) throws IOException {
    double[] millis = new double[requests];
    for (int i = 0; i < requests; i++) {
      millis[i] = send(input);
    }
    return Median.of(millis);
  }

  /** Returns the faults since the last call. */
  Readings takeFaults() throws IOException {
    try (InputStream in =
        URI.create("http://127.0.0.1:" + mesh.node(1).httpPort() + "/metrics")
            .toURL()
            .openStream()) {
      double before = earlierEjections;
      earlierEjections =
          Double.parseDouble(
              EJECTIONS
                  .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                  .results()
                  .findFirst()
                  .orElseThrow()
                  .group(1));
      return new Readings()
          .with("failed", failed.getAndSet(0))
          .with("wrong", wrong.getAndSet(0))
          .with("ejected", earlierEjections - before);
    }
  }
}
