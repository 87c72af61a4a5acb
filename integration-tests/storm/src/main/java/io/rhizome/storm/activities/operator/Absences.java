// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** Faults in which the mesh changes while one node is off. The node must return with no command. */
final class Absences {
  /** Covers the minute after which a voter is replaced, and an election. */
  private static final Duration REPLACEMENT_LIMIT = Duration.ofSeconds(100);

  private static final Duration PAUSE = Duration.ofSeconds(3);
  private static final int VOTERS = 3;
  private static final String MAJORITY_RETURNS = "majority-returns";

  /** The kind of the outage in which an operator recovers policy. */
  static final String RECOVERY = "recovery";

  private final Stage stage;
  private final World world;
  private final Commands commands;
  private final NodeChanges nodes;
  private final NodeIds ids;

  Absences(Stage stage, Commands commands, NodeChanges nodes, NodeIds ids) {
    this.stage = stage;
    this.commands = commands;
    this.nodes = nodes;
    this.ids = ids;
    world = stage.world();
  }

  Map<String, Fault> all() {
    Map<String, Fault> all = new TreeMap<>();
    all.put("key-rotated", (same, random) -> rotateKeyTwice(random));
    all.put("founder-retired", (same, random) -> retireFounder(random));
    all.put("voters-replaced", (same, random) -> replaceVoters(random));
    // Other activities expect every acknowledged write to last, which returning voters do not
    // promise.
    if (world.option("faults").orElse("").contains(MAJORITY_RETURNS)) {
      all.put(MAJORITY_RETURNS, (same, random) -> recoverAndReturn(random));
    }
    return all;
  }

  private Optional<Outage> rotateKeyTwice(Random random) throws IOException {
    return whileOff(
        stage.untouched(),
        random,
        "a node misses two mesh keys",
        () -> {
          commands.run("mesh", "rotate-key");
          commands.run("mesh", "rotate-key");
        });
  }

  private Optional<Outage> retireFounder(Random random) throws IOException {
    MeshNode founder = stage.mesh().nodes().get(0);
    List<MeshNode> others =
        stage.untouched().stream().filter(node -> !node.equals(founder)).toList();
    return stage.mayRemove(founder)
        ? whileOff(
            others, random, "a node misses the retirement of its seed", () -> nodes.retire(founder))
        : Optional.empty();
  }

  /** The outage ends on time, because the change may need the node for a majority. */
  private Optional<Outage> whileOff(
      List<MeshNode> victims, Random random, String state, World.Work change) throws IOException {
    MeshNode node = Stage.pick(victims, random).orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    Outage outage = ProcessFaults.cutPower(stage, List.of(node), random);
    nodes.followUp(
        "absence",
        () -> {
          change.run();
          if (!outage.isEnding()) {
            world.reached(state);
          }
        });
    return Optional.of(outage);
  }

  /**
   * Turns off a follower, and then each of its voters once the last was replaced. The follower
   * returns while they are still off. No other fault begins meanwhile.
   */
  private Optional<Outage> replaceVoters(Random random) throws Exception {
    List<MeshNode> voters = confirmedVoters();
    List<MeshNode> followers =
        stage.members().stream().filter(node -> !voters.contains(node)).toList();
    if (!stage.outages().isEmpty() || voters.size() != VOTERS || followers.size() < VOTERS) {
      return Optional.empty();
    }
    MeshNode follower = Stage.pick(followers, random).orElseThrow();
    Outage absence = stage.record(ProcessFaults.cutPower(stage, List.of(follower), random));
    List<Outage> losses = new ArrayList<>();
    for (MeshNode voter : voters) {
      if (!stage.isStormy() || !stage.untouched().contains(voter)) {
        break;
      }
      losses.add(stage.record(ProcessFaults.cutPower(stage, List.of(voter), random)));
      if (losses.size() < VOTERS && !awaitReplacement(voter)) {
        break;
      }
    }
    absence.end(world);
    if (losses.size() == VOTERS) {
      world.reached("a follower returns to none of its voters");
      // PolicyWatch demands that changes reach the follower within this time.
      world.await(PolicyWatch.ARRIVAL_LIMIT.plus(Stage.GRACE), () -> !stage.isStormy());
    }
    for (Outage loss : losses) {
      loss.end(world);
    }
    return Optional.empty();
  }

  /**
   * Turns off all voters but the leader, recovers policy there, and rotates the mesh key. The two
   * return together, so they have a majority of the old epoch, and cannot read the others' gossip.
   * No other fault begins meanwhile.
   */
  private Optional<Outage> recoverAndReturn(Random random) throws Exception {
    List<MeshNode> voters = confirmedVoters();
    List<MeshNode> lost =
        voters.stream()
            .filter(voter -> !status(voter).path("role").asText().equals("LEADER"))
            .toList();
    if (!stage.outages().isEmpty()
        || !stage.mayRiskAVote()
        || voters.size() != VOTERS
        || lost.size() != VOTERS - 1) {
      return Optional.empty();
    }
    MeshNode leader =
        voters.stream().filter(voter -> !lost.contains(voter)).findFirst().orElseThrow();
    stage.riskAVote(true);
    Outage loss = stage.record(ProcessFaults.cutPower(stage, lost, random));
    // The old voters get no commands until they know of the recovery.
    Outage recovery =
        stage.record(new Outage(RECOVERY, "a recovery from " + leader, () -> {}).stops(lost));
    world.pass(Stage.GRACE);
    long first = commands.run("policy", "recover", "--from", leader.name(), "--json").version();
    commands.run("mesh", "rotate-key");
    world.pass(Stage.GRACE);
    loss.end(world);
    BooleanSupplier caughtUp =
        () -> {
          world.pass(PAUSE);
          return lost.stream().allMatch(voter -> status(voter).path("version").asLong() > first);
        };
    if (!world.await(PolicyWatch.ARRIVAL_LIMIT, caughtUp)) {
      world.violation(
          "voters that return do not split the mesh",
          lost + " have " + lost.stream().map(this::status).toList());
    }
    world.reached("a majority returns after a recovery");
    recovery.end(world);
    stage.riskAVote(false);
    return Optional.empty();
  }

  private JsonNode status(MeshNode node) {
    return stage.mesh().admin(node, "policy/status").orElse(MissingNode.getInstance());
  }

  private boolean awaitReplacement(MeshNode voter) {
    Duration end = world.now().plus(REPLACEMENT_LIMIT);
    while (stage.isStormy() && world.now().compareTo(end) < 0) {
      world.pass(PAUSE);
      List<MeshNode> now = confirmedVoters();
      if (now.size() == VOTERS && !now.contains(voter)) {
        return true;
      }
    }
    return false;
  }

  /** The voters that the first running node names, if its policy is current. */
  private List<MeshNode> confirmedVoters() {
    List<MeshNode> voters = new ArrayList<>();
    stage.running().stream()
        .findFirst()
        .flatMap(node -> stage.mesh().admin(node, "policy/status"))
        .filter(status -> status.path("age_millis").asLong(Long.MAX_VALUE) < PAUSE.toMillis())
        .ifPresent(status ->
            status.path("voters").forEach(id -> ids.node(id.asText()).ifPresent(voters::add)));
    return voters;
  }
}
