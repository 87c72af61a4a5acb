// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import static io.rhizome.scheduler.placement.PlannerFixture.MODEL;
import static io.rhizome.scheduler.placement.PlannerFixture.PROFILE;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlannerFixture;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.Shards;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlacementAgentTest {
  private static final long SECOND = 1_000_000_000;

  private final PlannerFixture mesh = new PlannerFixture();
  private final PlannerFixture.Machine self = mesh.node("a1");
  private final IntentRunner runner = new IntentRunner(self);
  private final List<PlacementAgent.Call> calls = new ArrayList<>();
  private PlacementRule rule = PlannerFixture.replicas(1, 1);
  private final PlacementAgent agent =
      new PlacementAgent(mesh, model -> Optional.of(rule), calls::add, runner);

  private static Move intent(Move.Action action, VersionKey key) {
    return new Move(action, key, PlannerFixture.id("a1"), Move.Reason.DEMAND, PROFILE, false, 0);
  }

  private static ShardOwner.Answer answer(Move... intents) {
    return new ShardOwner.Answer(List.of(intents), List.of(), false);
  }

  /** Runs a round in which all but one node answer, and returns the nodes that got shards. */
  private List<NodeId> owners(int second, @Nullable NodeId mute) {
    calls.clear();
    agent.onRound(second * SECOND);
    calls.stream()
        .filter(call -> !Objects.equals(call.owner(), mute))
        .forEach(call -> agent.onAnswer(second * SECOND, call, answer()));
    return calls.stream()
        .filter(call -> !call.shards().equals(Shards.NONE))
        .map(PlacementAgent.Call::owner)
        .toList();
  }

  @Test
  void passesOverASilentOwnerUntilItAnswersAProbe() {
    List.of("b1", "b2", "b3", "b4").forEach(mesh::node);
    NodeId other =
        owners(-1, null).stream().filter(id -> mesh.node(id) != self).findFirst().orElseThrow();
    assertThat(owners(0, other)).contains(other);
    for (int second = 3; second < 6; second++) {
      assertThat(owners(second, null)).doesNotContain(other);
      assertThat(calls.stream().mapToInt(call -> Integer.bitCount(call.shards().bits())).sum())
          .isEqualTo(Shards.COUNT);
    }
    assertThat(owners(6, null)).contains(other);
  }

  @Test
  void ignoresAnIntentWhoseLeaseHasExpired() {
    agent.onRound(0);
    agent.onAnswer(3 * SECOND, calls.get(0), answer(intent(Move.Action.LOAD, MODEL)));
    assertThat(self.begun).isEmpty();
  }

  @Test
  void ignoresAnIntentThatItsOwnPolicyExcludes() {
    rule = PlacementRule.of(PlannerFixture.atSite("b", 1, 1));
    agent.onRound(0);
    agent.onAnswer(1, calls.get(0), answer(intent(Move.Action.LOAD, MODEL)));
    assertThat(self.begun).isEmpty();
  }

  @Test
  void declinesTheSecondIntentThatAssumesAnEmptyNode() {
    agent.onRound(0);
    agent.onAnswer(
        1,
        calls.get(0),
        answer(intent(Move.Action.LOAD, MODEL), intent(Move.Action.LOAD, new VersionKey("n", 1))));
    assertThat(calls.get(1).report().replicas())
        .containsExactly(Replica.idle(MODEL, Replica.State.LOADING, false, PROFILE));
  }

  @Test
  void boundsTheRunningIntents() {
    for (int version = 1; version < 100; version++) {
      runner.offer(intent(Move.Action.LOAD, new VersionKey("m", version)).unconditional());
    }
    assertThat(self.begun).hasSize(IntentRunner.MAX_RUNNING);
  }

  @Test
  void keepsACopyThatWasPinnedAfterThePlan() {
    self.has(Replica.idle(MODEL, Replica.State.READY, true, PROFILE));
    runner.offer(intent(Move.Action.UNLOAD, MODEL));
    assertThat(self.begun).isEmpty();
  }

  @Test
  void reportsAStalledLoadAsFailed() {
    runner.offer(intent(Move.Action.LOAD, MODEL));
    IntStream.rangeClosed(0, PlacementTiming.STALL_ROUNDS).forEach(round -> runner.onRound());
    assertThat(runner.report().replicas())
        .extracting(Replica::state)
        .containsExactly(Replica.State.FAILED);
  }

  @Test
  void doublesTheBackoffAfterEachFailure() {
    List<Integer> attempts = new ArrayList<>();
    for (int round = 0; round < 100; round++) {
      runner.offer(intent(Move.Action.LOAD, MODEL));
      if (!self.begun.isEmpty()) {
        attempts.add(round);
        runner.onEnded(self.begun.remove(0), "out of memory");
      }
      runner.onRound();
    }
    assertThat(attempts).containsExactly(0, 10, 30, 70);
  }

  @Test
  void reportsToASingleOwnerIfASiteHasAPowerBudget() {
    List.of("b1", "b2", "b3", "b4").forEach(mesh::node);
    assertThat(owners(0, null)).hasSizeGreaterThan(1);
    mesh.sites.put("b", new SiteFacts(0, 400, Map.of()));
    assertThat(owners(1, null)).hasSize(1);
  }
}
