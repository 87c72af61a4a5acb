// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Wall clocks that jump away from the true time and back, also while their nodes are off. */
public final class ClockFaults {
  /** An error below this is no problem. */
  private static final Duration TOLERANCE = Duration.ofMinutes(2);

  /** The last error leads to 1970, where a machine without a battery starts. */
  private static final List<Duration> ERRORS =
      List.of(
          Duration.ofSeconds(20),
          Duration.ofSeconds(-20),
          Duration.ofHours(3),
          Duration.ofHours(-3),
          Duration.ofDays(30),
          Duration.ofDays(3 * 365),
          Duration.ofDays(-2 * 365),
          Duration.ofMillis(-Host.START_MILLIS));

  private static final Duration OFF_TIME = Duration.ofSeconds(3);

  private ClockFaults() {}

  public static Map<String, Fault> all() {
    return Map.of(
        "clock",
        (stage, random) ->
            jump(stage, Stage.pick(stage.untouched(), random).stream().toList(), random),
        "site-clock",
        (stage, random) ->
            jump(stage, stage.at(Stage.pick(stage.mesh().sites(), random).orElseThrow()), random),
        "start-in-1970",
        (stage, random) ->
            startWith(
                    stage,
                    Stage.pick(stage.untouched(), random).stream().toList(),
                    Duration.ofMillis(-Host.START_MILLIS),
                    random)
                .map(outage -> outage.namedBy(ProcessFaults.names(List.copyOf(outage.victims())))),
        "years-off",
        (stage, random) -> startWith(stage, stage.members(), Duration.ofDays(3 * 365), random));
  }

  /** Cuts the power of nodes, and starts them with clocks that are off by the same time. */
  private static Optional<Outage> startWith(
      Stage stage, List<MeshNode> nodes, Duration error, Random random) throws IOException {
    if (nodes.isEmpty() || !stage.untouched().containsAll(nodes)) {
      return Optional.empty();
    }
    Outage off = stage.record(ProcessFaults.cutPower(stage, nodes, random));
    setError(nodes, error);
    CompletableFuture<Void> back =
        stage
            .world()
            .spawn(
                "clock",
                () -> {
                  stage.world().pass(OFF_TIME);
                  off.end(stage.world());
                });
    return Optional.of(
        new Outage(
                "clock",
                nodes + " start with clocks that are off by " + error,
                () -> {
                  back.join();
                  setError(nodes, Duration.ZERO);
                })
            .affects(nodes));
  }

  private static Optional<Outage> jump(Stage stage, List<MeshNode> nodes, Random random) {
    if (nodes.isEmpty() || !stage.untouched().containsAll(nodes)) {
      return Optional.empty();
    }
    Duration error = Stage.pick(ERRORS, random).orElseThrow();
    setError(nodes, error);
    // If all clocks jump together, no node has a true one to compare with.
    boolean shows = error.abs().compareTo(TOLERANCE) > 0 && !nodes.containsAll(stage.members());
    return Optional.of(
        new Outage(
                "clock",
                "the clock of " + nodes + " is off by " + error,
                () -> setError(nodes, Duration.ZERO))
            .affects(nodes)
            .namedBy(shows ? ProcessFaults.names(nodes) : List.of()));
  }

  private static void setError(List<MeshNode> nodes, Duration error) {
    nodes.forEach(node -> node.host().clockError(error));
  }
}
