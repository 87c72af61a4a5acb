// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import static io.rhizome.scheduler.placement.PlannerFixture.PROFILE;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.CrashGuard;
import io.rhizome.scheduler.placement.LoadHistory;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlannerFixture;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.Shards;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ShardOwnerTest {
  private static final long SECOND = 1_000_000_000;
  private static final Shards ALL = new Shards((1 << Shards.COUNT) - 1);

  private final PlannerFixture mesh = new PlannerFixture();
  private final ShardOwner owner =
      new ShardOwner(mesh, model -> Optional.of(PlannerFixture.replicas(1, 1)));

  @Test
  void idleCopiesOfAllShardsShareThePowerBudget() {
    // Both nodes draw 50 W, and a copy reserves 10 W.
    mesh.sites.put("a", new SiteFacts(0, 135, Map.of()));
    for (int model = 0; model < 20; model++) {
      mesh.node("a1")
          .has(Replica.idle(new VersionKey("m" + model, 1), Replica.State.STORED, false, PROFILE));
    }
    mesh.node("a2");
    for (int round = 0; round < 20; round++) {
      owner.onRound(round * SECOND);
      for (NodeId id : mesh.membership().members().keySet()) {
        for (Move intent :
            owner.onReport(round * SECOND, id, ALL, mesh.node(id).measure()).intents()) {
          mesh.node(id).has(Replica.idle(intent.key(), Replica.State.READY, false, PROFILE));
        }
      }
    }
    assertThat(mesh.node("a1").measure().copies() + mesh.node("a2").measure().copies())
        .isEqualTo(3);
  }

  @Test
  void sleepsOnlyWhileAllPeersRestAndNoMoveIsPlanned() {
    mesh.node("a1").has(Replica.State.READY);
    mesh.node("a2");
    playRounds(0, 6, ReportTerm.ROUND);
    assertThat(owner.canSleep()).isFalse();

    playRounds(6, 7, ReportTerm.RESTING);
    assertThat(owner.canSleep()).isTrue();

    mesh.node("a2").has(Replica.State.READY);
    playRounds(7, 8, ReportTerm.RESTING);
    assertThat(owner.canSleep()).as("with a copy too many").isFalse();
  }

  @Test
  void stillCountsItsOwnCopyAfterASleep() {
    mesh.node("a1").has(Replica.State.STORED);
    mesh.node("a2").has(Replica.State.STORED);
    mesh.node(mesh.membership().self()).has(Replica.State.READY);
    playRounds(0, 6, ReportTerm.RESTING);

    owner.skipRounds(9);

    assertThat(owner.onRound(15 * SECOND)).isEmpty();
    assertThat(owner.canSleep()).isTrue();
  }

  private void playRounds(int from, int to, ReportTerm ofPeers) {
    for (int round = from; round < to; round++) {
      for (NodeId id : mesh.membership().members().keySet()) {
        ReportTerm term = id.equals(mesh.membership().self()) ? ReportTerm.ROUND : ofPeers;
        owner.onReport(round * SECOND, id, ALL, mesh.node(id).measure(), term);
      }
      owner.onRound(round * SECOND);
    }
  }

  @Test
  void nodesThatMustWaitWithTheirLoadsFetchAtOnce() {
    ShardOwner ofEight = new ShardOwner(mesh, model -> Optional.of(PlannerFixture.replicas(8, 8)));
    mesh.node("a0").has(Replica.State.READY);
    for (int i = 1; i < 8; i++) {
      mesh.node("a" + i);
    }
    List<Move> intents = new ArrayList<>();
    for (int round = 0; round < 10 && intents.isEmpty(); round++) {
      ofEight.onRound(round * SECOND);
      for (NodeId id : mesh.membership().members().keySet()) {
        intents.addAll(
            ofEight.onReport(round * SECOND, id, ALL, mesh.node(id).measure()).intents());
      }
    }
    assertThat(intents).filteredOn(move -> move.action() == Move.Action.LOAD).hasSize(3);
    assertThat(intents).filteredOn(move -> move.action() == Move.Action.FETCH).hasSize(4);
  }

  @Test
  void countsRestartsDuringALoadAndNamesThemAsTheObstacle() {
    PlannerFixture.Machine node = mesh.node("a1").has(Replica.State.STORED);
    for (int round = 0; round < 40; round++) {
      owner.onRound(round * SECOND);
      ShardOwner.Answer answer =
          owner.onReport(round * SECOND, PlannerFixture.id("a1"), ALL, node.measure());
      // Each intent restarts the node.
      node.history =
          new LoadHistory(node.history.bootEpoch() + answer.intents().size(), answer.attempts());
    }
    assertThat(node.history.bootEpoch()).isEqualTo(CrashGuard.MAX_CRASHES);
    assertThat(mesh.plan(PlannerFixture.replicas(1, 1)).targets().get(0).obstacles())
        .containsOnlyKeys(Obstacle.CRASHES);
  }
}
