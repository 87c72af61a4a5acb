// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.disk.Damage;
import io.rhizome.storm.disk.NodeDirectory;
import io.rhizome.storm.disk.NodeDirectory.Kind;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * A node loses power, and finds some of its files damaged. None of them is the last copy of what
 * was acknowledged, so no promise is lifted. A voter whose log is struck has no vote until it has a
 * new one.
 */
public final class DamageFault implements Fault {
  /** The kind of the outage in which a voter lacks its log. */
  public static final String OF_LOG = "lost-log";

  private static final int MAX_FILES = 6;
  private static final int VOTERS = 3;
  private static final Duration MEAN_OFF_TIME = Duration.ofSeconds(4);
  private static final Duration RETURN_LIMIT = Duration.ofMinutes(10);
  private static final Duration CHECK_PAUSE = Duration.ofSeconds(3);
  private static final Set<Kind> ALWAYS = EnumSet.of(Kind.PLAIN, Kind.CHECKED, Kind.DERIVED);

  /**
   * The nodes that were struck. A second blow could hit the other copy of a file before its repair.
   */
  private final Set<MeshNode> struck = new HashSet<>();

  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws IOException {
    MeshNode node =
        Stage.pick(
                stage.untouched().stream().filter(each -> !struck.contains(each)).toList(), random)
            .orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    struck.add(node);
    Outage off = stage.record(ProcessFaults.cutPower(stage, List.of(node), random));
    SortedMap<Path, Kind> files = NodeDirectory.list(node.directory());
    boolean ofLog = files.containsValue(Kind.LOG) && stage.mayRiskAVote();
    Map<Path, Damage> blows = choose(files, ofLog, random);
    for (Map.Entry<Path, Damage> blow : blows.entrySet()) {
      blow.getValue().strike(blow.getKey());
    }
    World world = stage.world();
    Duration offTime = Stage.around(MEAN_OFF_TIME, random);
    CompletableFuture<Void> back =
        world.spawn(
            "damage",
            () -> {
              world.pass(offTime);
              off.end(world);
            });
    String text =
        "damage at "
            + node
            + ": "
            + blows.entrySet().stream()
                .map(blow -> node.directory().relativize(blow.getKey()) + " " + blow.getValue())
                .toList();
    if (!ofLog) {
      return Optional.of(new Outage("damage", text, back::join).affects(List.of(node)));
    }
    world.reached("a voter's log is damaged");
    stage.riskAVote(true);
    return Optional.of(
        new Outage(
                OF_LOG,
                text,
                () -> {
                  back.join();
                  awaitVote(stage, node);
                  stage.riskAVote(false);
                })
            .affects(List.of(node)));
  }

  /** Chooses some files, and never both copies of one. */
  private static Map<Path, Damage> choose(
      SortedMap<Path, Kind> files, boolean ofLog, Random random) {
    Kind spared = random.nextBoolean() ? Kind.PLAIN : Kind.CHECKED;
    List<Path> chosen = new ArrayList<>(files.keySet());
    chosen.removeIf(
        file -> !ALWAYS.contains(files.get(file)) || files.get(file) == spared || isSettings(file));
    Collections.shuffle(chosen, random);
    chosen.subList(Math.min(chosen.size(), 1 + random.nextInt(MAX_FILES)), chosen.size()).clear();
    if (ofLog) {
      Stage.pick(
              files.keySet().stream().filter(file -> files.get(file) == Kind.LOG).toList(), random)
          .ifPresent(chosen::add);
    }
    Map<Path, Damage> blows = new LinkedHashMap<>();
    chosen.forEach(
        file -> blows.put(file, Stage.pick(List.of(Damage.values()), random).orElseThrow()));
    return blows;
  }

  /** Settings that are cut at the end of a line look like an operator's edit. */
  private static boolean isSettings(Path file) {
    return file.endsWith("rhizome.yaml");
  }

  /** Waits until three nodes vote again. */
  private static void awaitVote(Stage stage, MeshNode node) {
    World world = stage.world();
    for (Duration end = world.now().plus(RETURN_LIMIT);
        world.now().compareTo(end) < 0;
        world.pass(CHECK_PAUSE)) {
      if (countVoters(stage) >= VOTERS) {
        return;
      }
    }
    world.violation("a voter gets over a damaged log", node.name());
  }

  private static long countVoters(Stage stage) {
    return stage.members().stream()
        .filter(MeshNode::isReady)
        .flatMap(node -> stage.mesh().admin(node, "policy/status").stream())
        .filter(status -> !status.path("role").asText().equals("FOLLOWER"))
        .count();
  }
}
