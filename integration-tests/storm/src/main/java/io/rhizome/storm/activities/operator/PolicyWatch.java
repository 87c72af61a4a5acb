// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.storm.faults.DamageFault;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Reads each member's policy every few seconds, and holds it against the {@link Ledger}. */
final class PolicyWatch {
  /**
   * The time in which a change must reach a node that has a path to a majority. It allows for an
   * election, for the 15 s that a detour takes, and for asking each voter in turn.
   */
  static final Duration ARRIVAL_LIMIT = Duration.ofSeconds(60);

  private static final Duration MEAN_PAUSE = Duration.ofSeconds(6);
  private static final int WANTED_VOTERS = 3;

  /** The deleted keys that are tried in the storm. In the end all are. */
  private static final int RECENT_KEYS = 2;

  private final Stage stage;
  private final World world;
  private final Mesh mesh;
  private final Ledger ledger;
  private final NodeIds ids;
  private final Map<MeshNode, Sight> sights = new LinkedHashMap<>();

  /** The newest version that each node has shown while its disk worked. */
  private final Map<MeshNode, Long> shown = new HashMap<>();

  /** The newest version that each node must have after a restart. */
  private final Map<MeshNode, Long> saved = new HashMap<>();

  /** The policy status that one run of a node has shown. */
  private record Sight(Program program, JsonNode status, Duration time) {
    long version() {
      return status.path("version").asLong();
    }

    List<String> voters() {
      List<String> voters = new ArrayList<>();
      status.path("voters").forEach(voter -> voters.add(voter.asText()));
      Collections.sort(voters);
      return voters;
    }

    boolean follows() {
      return status.path("role").asText().equals("FOLLOWER");
    }

    boolean leads() {
      return status.path("role").asText().equals("LEADER");
    }
  }

  PolicyWatch(Stage stage, Ledger ledger, NodeIds ids) {
    this.stage = stage;
    this.ledger = ledger;
    this.ids = ids;
    world = stage.world();
    mesh = stage.mesh();
  }

  /** Gives each node a thread, because a frozen one keeps its caller waiting. */
  void run() {
    Map<MeshNode, CompletableFuture<Void>> threads = new LinkedHashMap<>();
    while (stage.isStormy()) {
      stage.members().forEach(node -> threads.computeIfAbsent(node, this::watch));
      world.pass(MEAN_PAUSE);
    }
    threads.values().forEach(CompletableFuture::join);
  }

  private CompletableFuture<Void> watch(MeshNode node) {
    World.Work step =
        () -> {
          if (stage.running().contains(node)) {
            look(node);
          }
        };
    return world.spawn(
        "watch-" + node, () -> stage.repeat(MEAN_PAUSE, world.random("watch " + node), step));
  }

  /** Returns whether a node had a vote when it last showed its policy. */
  boolean votes(MeshNode node) {
    Sight last = sights.get(node);
    return last != null && !last.follows();
  }

  /** Checks a node, and returns false if it shows no policy. */
  boolean look(MeshNode node) {
    Program program = node.program();
    Duration due = world.now().minus(ARRIVAL_LIMIT);
    Optional<JsonNode> status = mesh.admin(node, "policy/status");
    if (status.isEmpty()) {
      return false;
    }
    Sight now = new Sight(program, status.get(), world.now());
    Sight before = sights.put(node, now);
    if (before != null) {
      checkProgress(node, before, now);
    }
    if (before == null || before.version() != now.version() || !before.program.equals(program)) {
      checkDocuments(node);
      checkKeys(node, recentKeys(node));
    }
    checkLeader(now.status);
    if (now.version() < ledger.newestAt(due)) {
      world.reached("a node's policy is a minute old");
      if (reachedMajority(node, due)) {
        world.violation(
            Invariant.POLICY_ARRIVES.text(),
            "%s has %s, but version %d was acknowledged %s ago; faults: %s"
                .formatted(
                    node,
                    now.status,
                    ledger.newestAt(due),
                    ARRIVAL_LIMIT,
                    stage.outagesSince(due)));
      }
    }
    return true;
  }

  /**
   * A follower saves its copy once a second, and at once only for a deletion. So a restart may undo
   * the version that it showed last, but none that it has shown twice. A leaf does not save the
   * versions that change nothing of its excerpt.
   */
  private void checkProgress(MeshNode node, Sight before, Sight now) {
    boolean restarted = !before.program.equals(now.program);
    long least = restarted ? saved.getOrDefault(node, 0L) : before.version();
    if (now.version() < least && !(restarted && mayLackItsLog(node, before.time))) {
      world.violation(
          Invariant.MONOTONIC_POLICY.text(),
          node + " had version " + least + ", and has " + now.status);
    }
    if (!new Paths(stage, world.now()).hadFaultyDisk(node)) {
      shown.merge(node, now.version(), Math::max);
      if (!now.follows() || (!restarted && before.version() == now.version())) {
        saved.merge(node, now.version() - now.status.path("skipped_versions").asLong(), Math::max);
      }
    }
  }

  /**
   * A voter that cannot open its log starts with its copy, which lacks the last seconds but no
   * deletion.
   */
  private boolean mayLackItsLog(MeshNode node, Duration since) {
    return stage.outagesSince(since).stream()
        .anyMatch(outage ->
            Set.of("disk", "damage", DamageFault.OF_LOG).contains(outage.kind())
                && outage.victims().contains(node));
  }

  private void checkLeader(JsonNode status) {
    String leader = status.path("leader").asText();
    if (!leader.isEmpty()) {

      long epoch = status.path("version").asLong() / EpochStatement.VERSIONS;
      ledger.history().onLeader(epoch + "/" + status.path("term").asLong(), leader);
    }
  }

  private void checkDocuments(MeshNode node) {
    JsonNode policy = mesh.admin(node, "policy").orElse(null);
    if (policy == null) {
      return;
    }
    ledger
        .history()
        .onShown(node.toString(), policy.path("version").asLong(), policy.path("resources"));
  }

  /** Returns the latest deleted keys that a node has heard of, in this run or an earlier one. */
  private List<Ledger.DeletedKey> recentKeys(MeshNode node) {
    long version =
        Math.max(Objects.requireNonNull(sights.get(node)).version(), shown.getOrDefault(node, 0L));
    List<Ledger.DeletedKey> keys =
        ledger.deletedKeys().stream().filter(key -> key.version() <= version).toList();
    return keys.subList(Math.max(0, keys.size() - RECENT_KEYS), keys.size());
  }

  private void checkKeys(MeshNode node, List<Ledger.DeletedKey> keys) {
    for (Ledger.DeletedKey key : keys) {
      if (mesh.statusWithKey(node, key.secret()) == 200) {
        world.violation(
            "a deleted key stops working",
            "%s takes %s, with %s"
                .formatted(node, key, Objects.requireNonNull(sights.get(node)).status));
      }
    }
  }

  /**
   * Whether a node had a path to a majority from a time until now. While nodes name different
   * voters, that must hold for each of their sets.
   */
  boolean reachedMajority(MeshNode node, Duration since) {
    Paths paths = new Paths(stage, since);
    return !paths.wasDown(node)
        && voterSets().stream()
            .allMatch(voters -> paths.reachesMajority(node, enrolled(voters), voters.size()));
  }

  private List<List<String>> voterSets() {
    return stage.members().stream()
        .map(sights::get)
        .filter(Objects::nonNull)
        .map(Sight::voters)
        .distinct()
        .toList();
  }

  private List<MeshNode> enrolled(List<String> voters) {
    return voters.stream()
        .map(ids::node)
        .flatMap(Optional::stream)
        .filter(stage.members()::contains)
        .toList();
  }

  /** Whether the voters of the latest term keep a majority if one of them is revoked. */
  boolean canSpareAVoter() {
    return sights.values().stream()
        .filter(Sight::leads)
        .max(Comparator.comparingLong(sight -> sight.status.path("term").asLong()))
        .map(Sight::voters)
        .filter(voters -> enrolled(voters).size() - 1 > voters.size() / 2)
        .isPresent();
  }

  List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    Map<MeshNode, Sight> now = new LinkedHashMap<>();
    for (MeshNode node : stage.members()) {
      if (look(node)) {
        now.put(node, Objects.requireNonNull(sights.get(node)));
      } else {
        unmet.add(node + " shows no policy");
      }
    }
    List<Sight> leaders = now.values().stream().filter(Sight::leads).toList();
    if (leaders.size() != 1) {
      unmet.add("the leaders are " + leaders.stream().map(Sight::status).toList());
      return unmet;
    }
    Sight leader = leaders.get(0);
    int wanted = stage.isSmall() ? 1 : WANTED_VOTERS;
    if (leader.voters().size() != wanted
        || enrolled(leader.voters()).size() != wanted
        || leader.version() < ledger.newestAt(world.now())) {
      unmet.add("the leader lacks its voters or an acknowledged version: " + leader.status);
    }
    now.forEach((node, sight) -> {
      if (sight.version() != leader.version() || !sight.voters().equals(leader.voters())) {
        unmet.add(node + " has " + sight.status + ", but the leader " + leader.status);
      }
    });
    if (unmet.isEmpty()) {
      now.keySet().forEach(node -> checkKeys(node, ledger.deletedKeys()));
    }
    return unmet;
  }
}
