// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Checks that a running node answers an operator's questions in time, whatever fails around it. */
public final class Views implements Activity {
  private static final String PROMISE = "a running node answers an operator in time";
  private static final Duration PAUSE = Duration.ofSeconds(4);

  /** A view may ask three holders of reports in turn, and waits 5 s for each. */
  private static final Duration LIMIT = Duration.ofSeconds(20);

  /** The views of history, which wait up to 50 s for an answer across a thin link. */
  private static final Set<String> PATIENT_VIEWS = Set.of("reports", "events", "mesh events");

  private static final Duration THIN_LIMIT = Duration.ofSeconds(60);

  /** A command makes a TLS handshake, which costs a storm much more than a REST call. */
  private static final int CALLS_PER_COMMAND = 8;

  private static final List<String> PATHS =
      List.of(
          "mesh",
          "problems",
          "reports",
          "reports?live=true",
          "events",
          "placement",
          "alerts",
          "explain?model=");
  private static final List<String> COMMANDS =
      List.of("status", "status --mesh --every 1m", "mesh events", "node ls");

  private final Stage stage;
  private final World world;
  private final Random random;

  /** The models that the overview has shown, and one that no node has. */
  private final Set<String> models = new TreeSet<>(Set.of("unknown"));

  public Views(Stage stage) {
    this.stage = stage;
    world = stage.world();
    random = world.random("views");
  }

  @Override
  public void run() throws Exception {
    stage.repeat(PAUSE, random, () -> Stage.pick(stage.running(), random).ifPresent(this::ask));
  }

  private void ask(MeshNode node) {
    Duration start = world.now();
    boolean isCommand = random.nextInt(CALLS_PER_COMMAND) == 0;
    String view = Stage.pick(isCommand ? COMMANDS : PATHS, random).orElseThrow();
    // `status --mesh` reads several views.
    Duration usual = isCommand ? LIMIT.multipliedBy(2) : LIMIT;
    Duration limit = PATIENT_VIEWS.contains(view) ? THIN_LIMIT : usual;
    Optional<String> failure = isCommand ? runCommand(node, view, limit) : get(node, view, limit);
    Duration took = world.now().minus(start);
    if (failure.isEmpty() && took.compareTo(usual) > 0) {
      if (stage.outagesSince(start).stream().anyMatch(outage -> outage.kind().equals("thin"))) {
        world.reached("a view waits for a thin link");
      } else {
        failure = Optional.of(view + " took " + took.toSeconds() + " s");
      }
    }
    // The grace time after a restart is no excuse, because the node has said that it is ready.
    if (failure.isPresent() && stage.wasReachable(node, node, start.plus(Stage.GRACE))) {
      world.violation(PROMISE, node + ": " + failure.get());
    }
  }

  private Optional<String> runCommand(MeshNode node, String line, Duration limit) {
    Program command = stage.mesh().startCommand(node, line.split(" ", -1)).await(limit);
    return command.succeeded() ? Optional.empty() : Optional.of(command.toString());
  }

  private Optional<String> get(MeshNode node, String path, Duration limit) {
    Mesh mesh = stage.mesh();
    boolean ofModel = path.endsWith("model=");
    String query = ofModel ? path + Stage.pick(models, random).orElseThrow() : path;
    Http.Answer answer =
        mesh.http().get(mesh.url(node, "/admin/v1/" + query), mesh.key("viewer"), limit);
    if (answer.status() == 200 && path.equals("mesh")) {
      for (JsonNode held : answer.json().path("nodes").findValues("models")) {
        models.addAll(held.findValuesAsText("name"));
      }
    }
    return answer.status() == 200 || (ofModel && answer.status() == 404)
        ? Optional.empty()
        : Optional.of(query + " gave " + answer.status() + " " + answer.text());
  }
}
