// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link Turns} and {@link Waves} on nine nodes, with stale gossip, lost calls and crashes.
 */
final class UpgradeSimulationTest {
  private static final int SEEDS = 200;
  private static final int MAX_STEPS = 20_000;
  private static final long NEVER = Long.MAX_VALUE / 2;
  private static final List<String> SITES = List.of("hq", "hq", "hq", "a", "a", "b", "c", "d", "e");

  /** The holders of each model, and the voters, by their index in {@link #SITES}. */
  private static final List<Set<Integer>> HOLDERS =
      List.of(Set.of(5, 6), Set.of(0, 7), Set.of(3, 7, 8));

  private static final Set<Integer> VOTERS = Set.of(0, 5, 8);

  private static final class Node {
    final int index;
    final NodeId id;
    final Waves waves = new Waves(List.of(List.of("a", "b")), NEVER);
    final SortedMap<Integer, Stage> heard = new TreeMap<>();
    Turns turns = new Turns(new TreeMap<>(), false);
    UpgradeProgress progress = UpgradeProgress.NONE;
    Stage stage = Stage.WAITING;

    /** The peers that have yet to answer; null unless the node asks. */
    @Nullable Deque<NodeId> unanswered;

    @Nullable NodeId arbiter;
    boolean refused;

    Node(int index, Random random) {
      this.index = index;
      byte[] bytes = new byte[NodeId.BYTES];
      random.nextBytes(bytes);
      id = NodeId.of(bytes);
    }
  }

  private static final class Mesh {
    final Random random;
    final boolean goodRelease;
    final List<Node> nodes = new ArrayList<>();

    Mesh(long seed, boolean goodRelease) {
      this.random = new Random(seed);
      this.goodRelease = goodRelease;
      IntStream.range(0, SITES.size()).forEach(i -> nodes.add(new Node(i, random)));
    }

    void step() {
      Node node = nodes.get(random.nextInt(nodes.size()));
      Node other = nodes.get(random.nextInt(nodes.size()));
      int dice = random.nextInt(100);
      if (dice < 30) {
        node.heard.put(other.index, other.stage);
        node.progress = node.progress.merge(other.progress);
      } else if (dice < 32) {
        node.turns = new Turns(node.turns.promises(0), node.stage == Stage.SWITCHING);
        node.unanswered = null;
      } else if (node.stage == Stage.SWITCHING) {
        if (dice < 40) {
          node.stage = goodRelease ? Stage.DONE : Stage.FAILED;
          node.progress =
              node.progress.merge(new UpgradeProgress(0, goodRelease ? 1 : 0, !goodRelease));
          node.turns.onBack();
        }
      } else if (node.unanswered != null) {
        deliver(node, node.unanswered);
      } else if (dice < 45) {
        runRound(node);
      }
    }

    private void runRound(Node node) {
      node.heard.put(node.index, node.stage);
      List<UpgradeHost> hosts =
          nodes.stream()
              .map(each -> describe(each, node.heard.getOrDefault(each.index, Stage.UNKNOWN)))
              .toList();
      if (VOTERS.contains(node.index)) {
        node.progress = node.waves.advance(node.progress, hosts, 0);
      }
      if (node.stage.isPending()
          && !node.progress.halted()
          && node.waves.of(SITES.get(node.index)) <= node.progress.wave()) {
        node.stage = Stage.READY;
        Turns.Plan plan =
            node.turns.ask(hosts.get(node.index), hosts, !node.progress.isProven(0), 0, 0);
        node.unanswered = plan.obstacle().isEmpty() ? new ArrayDeque<>(plan.asked()) : null;
        node.arbiter = plan.arbiter();
        node.refused = false;
      }
    }

    /** A call is lost on its way there or back, one time in ten each. */
    private void deliver(Node node, Deque<NodeId> unanswered) {
      NodeId next = unanswered.poll();
      if (next == null) {
        node.turns.onAnswers(!node.refused);
        node.stage = node.refused ? Stage.READY : Stage.SWITCHING;
        node.unanswered = null;
        return;
      }
      Node peer = nodes.stream().filter(each -> each.id.equals(next)).findFirst().orElseThrow();
      Turns.Promise wanted =
          new Turns.Promise(Objects.equals(next, node.arbiter) ? "release" : "", NEVER, 0);
      node.refused |=
          random.nextInt(10) == 0
              || peer.progress.halted()
              || !peer.turns.onAsked(node.id, wanted)
              || random.nextInt(10) == 0;
    }

    private static UpgradeHost describe(Node node, Stage stage) {
      SortedSet<String> duties = new TreeSet<>();
      HOLDERS.stream()
          .filter(holders -> holders.contains(node.index))
          .forEach(holders -> duties.add("holds " + HOLDERS.indexOf(holders)));
      return new UpgradeHost(
          node.id,
          "node-" + node.index,
          SITES.get(node.index),
          true,
          VOTERS.contains(node.index),
          stage,
          duties);
    }

    List<Integer> at(Stage... stages) {
      return nodes.stream()
          .filter(node -> List.of(stages).contains(node.stage))
          .map(node -> node.index)
          .toList();
    }
  }

  @Test
  void aGoodReleaseReachesAllWhileVotersSitesAndModelsKeepANode() {
    int mostAtOnce = 0;
    for (long seed = 0; seed < SEEDS; seed++) {
      Mesh mesh = new Mesh(seed, true);
      for (int step = 0; step < MAX_STEPS && mesh.at(Stage.DONE).size() < SITES.size(); step++) {
        mesh.step();
        List<Integer> away = mesh.at(Stage.SWITCHING);
        mostAtOnce = Math.max(mostAtOnce, away.size());
        if (away.size() > 1) {
          String which = "seed " + seed + ": " + away;
          assertThat(away.stream().filter(VOTERS::contains).count()).as(which).isLessThan(2);
          assertThat(away.stream().map(SITES::get)).as(which).doesNotHaveDuplicates();
          assertThat(HOLDERS).as(which).noneMatch(away::containsAll);
          assertThat(mesh.at(Stage.DONE)).as(which).isNotEmpty();
        }
      }
      assertThat(mesh.at(Stage.DONE)).as("seed " + seed).hasSize(SITES.size());
    }
    assertThat(mostAtOnce).as("nodes that need no common peer switch together").isGreaterThan(1);
  }

  @Test
  void aBadReleaseIsTriedByOneNodeOfTheFirstWave() {
    for (long seed = 0; seed < SEEDS; seed++) {
      Mesh mesh = new Mesh(seed, false);
      for (int step = 0; step < MAX_STEPS / 4; step++) {
        mesh.step();
      }
      assertThat(mesh.at(Stage.SWITCHING, Stage.FAILED))
          .as("seed " + seed)
          .singleElement()
          .isIn(3, 4, 5);
      assertThat(mesh.at(Stage.WAITING)).as("seed " + seed).contains(0, 1, 2, 6, 7, 8);
    }
  }
}
