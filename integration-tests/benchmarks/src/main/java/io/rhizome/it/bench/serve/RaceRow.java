// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import org.awaitility.Awaitility;

/**
 * The node and the scripts take turns under one load.
 *
 * @param warmUpSeconds the node's time under this load before the turns, for its JIT compilers
 */
record RaceRow(
    String name, RaceModel model, RaceInput input, int clients, Beside beside, int warmUpSeconds)
    implements MeshRow<RaceMesh> {
  private static final String NODE = "node";
  private static final int DOCUMENT_CLIENTS = 3;

  /** Lets the last server's threads stop spinning, and lets documents get ahead of the queries. */
  private static final int PAUSE_MILLIS = 250;

  /** What else runs during a turn. */
  enum Beside {
    NOTHING,
    DOCUMENTS,
    BUSY_THREADS
  }

  /** The time for a request in one turn, and for a document beside it. The latter may be NaN. */
  private record Turn(double millis, double documentMillis) {}

  private record Server(String name, RaceRequest request, RaceRequest document, List<Turn> turns) {
    double[] sorted(ToDoubleFunction<Turn> time) {
      return turns.stream().mapToDouble(time).sorted().toArray();
    }
  }

  @Override
  public List<String> method(Scale scale) {
    String others =
        switch (beside) {
          case NOTHING -> "";
          case DOCUMENTS -> ", while " + DOCUMENT_CLIENTS + " more send documents";
          case BUSY_THREADS -> ", while another process spins on every core";
        };
    return List.of(
        "%s with %s; clients: %d%s;"
            .formatted(model.modelName(), input.description(), clients, others),
        "turns: %d of %d ms, after %d ms of warm-up; scripts: %s"
            .formatted(
                rounds(scale),
                turnMillis(scale),
                warmUpMillis(scale),
                String.join(", ", model.rivals())));
  }

  @Override
  public Optional<String> skipReason() {
    return RaceMesh.missing();
  }

  @Override
  public Object kind() {
    return RaceMesh.class;
  }

  @Override
  public RaceMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return RaceMesh.start(checkout, true);
  }

  @Override
  public Readings run(RaceMesh mesh, Scale scale) throws IOException, InterruptedException {
    Server node = server(NODE, mesh, scale.seed());
    var _ = node.request().awaitAnswer();
    mesh.awaitRuntimes();
    JsonNode answer = node.request().awaitAnswer();
    measure(node, warmUpMillis(scale));
    List<Server> scripts = new ArrayList<>();
    int wrong = 0;
    for (String runtime : model.rivals()) {
      Server script = server(runtime, mesh, scale.seed());
      JsonNode expected = script.request().awaitAnswer();
      // OpenVINO's default of 16 bits is no reference.
      if (scripts.isEmpty() && !input.agrees(model, answer, expected)) {
        note("the node answers %.300s, but %s %.300s".formatted(answer, runtime, expected));
        wrong++;
      }
      measure(script, PAUSE_MILLIS);
      scripts.add(script);
    }
    // A node that is idle for a second warms itself up, which would slow the scripts' turns.
    Awaitility.await("idle servers").atMost(Duration.ofMinutes(6)).until(() -> pause(2_000) < 200);
    for (int round = 0; round < rounds(scale); round++) {
      node.turns().add(takeTurn(node, turnMillis(scale)));
      for (Server script : scripts) {
        script.turns().add(takeTurn(script, turnMillis(scale)));
      }
    }
    Readings readings = new Readings().with("wrong", wrong);
    compare(readings, "", node, scripts, Turn::millis);
    if (beside == Beside.DOCUMENTS) {
      compare(readings, "documents_", node, scripts, Turn::documentMillis);
      readings.with("documents_per_s", 1000 / readings.of("documents_node_ms"));
    }
    return readings;
  }

  private int rounds(Scale scale) {
    return scale.of(beside == Beside.DOCUMENTS ? 3 : 5, 1);
  }

  /** Cores idle while the last requests of several clients end, so their turns are longer. */
  private int turnMillis(Scale scale) {
    return scale.of(beside == Beside.DOCUMENTS ? 3000 : clients > 1 ? 1500 : 1000, 300);
  }

  private int warmUpMillis(Scale scale) {
    return scale.of(1000 * warmUpSeconds, 300);
  }

  private Server server(String server, RaceMesh mesh, long seed)
      throws IOException, InterruptedException {
    boolean isNode = server.equals(NODE);
    int port = isNode ? mesh.nodePort(model) : mesh.scriptPort(server);
    return new Server(
        server,
        isNode
            ? input.toNode(port, model, mesh.files(), seed)
            : input.toScript(port, model, mesh.files(), seed),
        RaceInput.DOCUMENT.toNode(port, model, mesh.files(), seed),
        new ArrayList<>());
  }

  /** Returns the milliseconds of CPU time that the servers use in a pause. */
  private static long pause(int millis) throws InterruptedException {
    List<ProcessHandle> servers = ProcessHandle.current().descendants().toList();
    long before = servers.stream().mapToLong(RaceRow::cpuMillis).sum();
    Thread.sleep(millis);
    return servers.stream().mapToLong(RaceRow::cpuMillis).sum() - before;
  }

  private static long cpuMillis(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
  }

  private Turn takeTurn(Server server, int millis) throws IOException, InterruptedException {
    Thread.sleep(PAUSE_MILLIS);
    return switch (beside) {
      case NOTHING -> new Turn(measure(server, millis), Double.NaN);
      case DOCUMENTS -> {
        try (RaceClients documents =
            new RaceClients(DOCUMENT_CLIENTS, server.document()::repeatUntil)) {
          Thread.sleep(PAUSE_MILLIS);
          yield new Turn(measure(server, millis), documents.finish());
        }
      }
      case BUSY_THREADS -> {
        try (RaceClients busy = RaceClients.spinning()) {
          Turn turn = new Turn(measure(server, millis), Double.NaN);
          busy.finish();
          yield turn;
        }
      }
    };
  }

  private double measure(Server server, int millis) throws IOException, InterruptedException {
    try (RaceClients load = new RaceClients(clients, server.request()::repeatUntil)) {
      Thread.sleep(millis);
      return load.finish();
    }
  }

  /** Adds each server's times, and the node's median over that of the faster script. */
  private static void compare(
      Readings readings,
      String prefix,
      Server node,
      List<Server> scripts,
      ToDoubleFunction<Turn> time) {
    double own = addTimes(readings, prefix + NODE, node.sorted(time));
    double best = Double.POSITIVE_INFINITY;
    for (Server script : scripts) {
      best = Math.min(best, addTimes(readings, prefix + script.name(), script.sorted(time)));
    }
    readings.with(prefix + "ratio", own / best);
  }

  /** Adds the median and the range of sorted times, and returns the median. */
  private static double addTimes(Readings readings, String server, double[] millis) {
    double median = Median.of(millis);
    readings
        .with(server + "_ms", median)
        .with(server + "_min_ms", millis[0])
        .with(server + "_max_ms", millis[millis.length - 1]);
    return median;
  }
}
