// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.dishonest;

import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * Lets a thief control a follower, a voter or the leader for a while, and checks that no node acts
 * on a record that nobody authorized. The activity {@code operator} sees an older record come back.
 */
public final class Dishonesty implements Activity {
  /** The kind of the outages. */
  public static final String KIND = "dishonest";

  private static final String PROMISE = "no node acts on a record that nobody authorized";
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(8);

  private final Stage stage;
  private final World world;
  private final Thief thief;

  public Dishonesty(Stage stage) {
    this.stage = stage;
    world = stage.world();
    try {
      thief = new Thief(world, stage.mesh(), "thief");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether a node has been dishonest at any time of the storm. */
  public static boolean hasStruck(Stage stage) {
    return stage.outagesSince(Duration.ZERO).stream()
        .anyMatch(outage -> outage.kind().equals(KIND));
  }

  /**
   * Returns whether a thief explains a kind of problem. A node reports a forgery for half an hour.
   */
  public static boolean explains(Stage stage, String problemKind) {
    return problemKind.equals("policy-refused") && hasStruck(stage);
  }

  @Override
  public Map<String, Fault> faults() {
    return Map.of(
        "dishonest-follower", (same, random) -> strike("FOLLOWER", random),
        "dishonest-voter", (same, random) -> strike("VOTER", random),
        "dishonest-leader", (same, random) -> strike("LEADER", random));
  }

  private Optional<Outage> strike(String role, Random random) {
    if (!stolen().isEmpty()) {
      return Optional.empty();
    }
    List<MeshNode> candidates =
        stage.untouched().stream().filter(node -> role.equals(roleOf(node))).toList();
    return Stage.pick(candidates, random)
        .map(node -> {
          thief.tamperWith(node);
          return new Outage(
                  KIND, "a thief controls " + node + ", a " + role, () -> thief.restore(node))
              .affects(List.of(node));
        });
  }

  private String roleOf(MeshNode node) {
    return stage
        .mesh()
        .admin(node, "policy/status")
        .map(status -> status.path("role").asText())
        .orElse("");
  }

  private List<MeshNode> stolen() {
    return stage.outages().stream()
        .filter(outage -> outage.kind().equals(KIND))
        .flatMap(outage -> outage.victims().stream())
        .toList();
  }

  @Override
  public void run() throws Exception {
    Random random = world.random("dishonesty");
    stage.repeat(
        MEAN_PAUSE,
        random,
        () -> {
          stolen().stream().filter(stage.running()::contains).forEach(thief::propose);
          if (hasStruck(stage)) {
            Stage.pick(stage.running(), random).ifPresent(this::checkKey);
          }
        });
  }

  private void checkKey(MeshNode node) {
    if (thief.hasKeyAt(node)) {
      world.violation(PROMISE, node + " takes the thief's API key");
    }
  }

  @Override
  public List<String> unmet() {
    if (hasStruck(stage)) {
      stage.running().forEach(this::checkKey);
    }
    return List.of();
  }
}
