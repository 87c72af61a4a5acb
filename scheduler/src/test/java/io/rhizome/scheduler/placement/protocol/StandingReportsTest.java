// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import static io.rhizome.scheduler.placement.PlannerFixture.MODEL;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.LoadHistory;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlannerFixture;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.Shards;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Runs the agent of node a1 against the owner of the model, which is behind a metered link unless
 * the test is about rest.
 */
final class StandingReportsTest {
  private static final long SECOND = 1_000_000_000;

  private final PlannerFixture mesh = new PlannerFixture();
  private final NodeId selfId = PlannerFixture.id("a1");
  private final PlannerFixture.Machine self = mesh.node("a1");
  private final PlannerFixture.Machine far = mesh.node(nameThatOwnsTheModel());
  private final NodeId farId = PlannerFixture.id(far.name);
  private PlacementRule rule = PlannerFixture.replicas(1, 1);
  private final PlacementPolicy policy = model -> Optional.of(rule);
  private final List<PlacementAgent.Call> calls = new ArrayList<>();
  private final PlacementAgent agent =
      new PlacementAgent(mesh, policy, calls::add, new IntentRunner(self));
  private final ShardOwner owner = new ShardOwner(mesh, policy);
  private final List<Move> farIntents = new ArrayList<>();
  private boolean connected = true;
  private long nowNanos;

  StandingReportsTest() {
    far.has(Replica.State.READY).metered = true;
  }

  private String nameThatOwnsTheModel() {
    var order = Shards.succession(Shards.of(MODEL.model()));
    return IntStream.range(0, 100)
        .mapToObj(i -> "b" + i)
        .filter(name -> order.compare(PlannerFixture.id(name), selfId) < 0)
        .findFirst()
        .orElseThrow();
  }

  /** Runs so many rounds, and returns the number of reports that crossed the link. */
  private int run(int rounds) {
    int reports = 0;
    Shards shard = Shards.NONE.with(Shards.of(MODEL.model()));
    for (int i = 0; i < rounds; i++) {
      nowNanos += SECOND;
      if (owner.onRound(nowNanos).contains(selfId) && connected) {
        agent.onReportWanted(farId);
      }
      farIntents.addAll(owner.onReport(nowNanos, farId, shard, far.measure()).intents());
      if (connected) {
        agent.onRound(nowNanos);
      }
      while (!calls.isEmpty()) {
        PlacementAgent.Call call = calls.remove(0);
        reports += call.owner().equals(farId) ? 1 : 0;
        agent.onAnswer(nowNanos, call, answer(call));
      }
    }
    return reports;
  }

  private ShardOwner.Answer answer(PlacementAgent.Call call) {
    return call.owner().equals(farId)
        ? owner.onReport(nowNanos, selfId, call.shards(), call.report(), call.term())
        : new ShardOwner.Answer(List.of(), List.of(), false);
  }

  @Test
  void repeatsAnUnchangedReportEveryTenMinutes() {
    assertThat(run(3_600)).isEqualTo(6);
  }

  @Test
  void reportsAChangedCopyAtOnceAndAChangedMeasurementSoon() {
    run(1);
    self.has(Replica.State.STORED);
    assertThat(run(1)).isEqualTo(1);

    self.memory -= 1_000;
    assertThat(run(60)).isZero();

    self.demand.put(MODEL, 0.5);
    assertThat(run(1)).isEqualTo(1);
  }

  @Test
  void reportsAtOnceToAnOwnerThatHasRestarted() {
    run(10);
    far.history = new LoadHistory(1, List.of());

    assertThat(run(1)).isEqualTo(1);
  }

  @Test
  void getsAnIntentInTheRoundInWhichItIsPlanned() {
    run(100);
    rule = PlannerFixture.replicas(2, 2);
    run(1);

    assertThat(self.begun).extracting(Move::action).containsExactly(Move.Action.LOAD);
  }

  @Test
  void anOwnerUnloadsOnlyIfTheCopyBehindTheLinkIsConfirmed() {
    self.has(Replica.State.READY);
    rule = PlannerFixture.replicas(2, 2);
    run(100);
    connected = false;
    rule = PlannerFixture.replicas(1, 1, PlannerFixture.atSite("a", 1, 1));
    run(25);
    assertThat(farIntents).isEmpty();

    connected = true;
    run(100);
    assertThat(farIntents).extracting(Move::action).contains(Move.Action.UNLOAD);
  }

  private void restWithoutAMeteredLink() {
    far.metered = false;
    assertThat(run(20)).isEqualTo(QuietRounds.SETTLING_ROUNDS + 1);
  }

  @Test
  void aRestingNodeRepeatsItsReportEveryThirtyRounds() {
    restWithoutAMeteredLink();

    assertThat(run(300)).isEqualTo(10);
  }

  @Test
  void anOwnerDoesNotCountOnARestingNodeThatIsCutOff() {
    self.has(Replica.State.READY);
    rule = PlannerFixture.replicas(2, 2);
    restWithoutAMeteredLink();
    connected = false;

    rule = PlannerFixture.replicas(1, 1, PlannerFixture.atSite("a", 1, 1));
    run(PlacementTiming.UNLOAD_ROUNDS + PlacementTiming.LEASE_ROUNDS);
    assertThat(farIntents).isEmpty();

    connected = true;
    run(2);
    assertThat(farIntents).extracting(Move::action).contains(Move.Action.UNLOAD);
  }

  @Test
  void restsOnAnyLinkUntilARequestArrives() {
    restWithoutAMeteredLink();

    self.demand.put(MODEL, 0.01);

    assertThat(run(100)).isEqualTo(100);
  }

  @Test
  void endsItsRestWhenAMemberOrPolicyChanges() {
    restWithoutAMeteredLink();

    far.history = new LoadHistory(1, List.of());
    assertThat(run(5)).isEqualTo(5);
    run(100);
    agent.onPolicyChange();
    assertThat(run(5)).isEqualTo(5);
  }

  @Test
  void aRestingNodeGetsAnIntentInTheRoundInWhichItIsPlanned() {
    restWithoutAMeteredLink();

    rule = PlannerFixture.replicas(2, 2);
    run(1);

    assertThat(self.begun).extracting(Move::action).containsExactly(Move.Action.LOAD);
  }

  @Test
  void anOwnerReplacesTheCopyOfARestingNodeOneRoundAfterItIsSuspected() {
    far.has(Replica.State.STORED);
    self.has(Replica.State.READY);
    restWithoutAMeteredLink();
    connected = false;
    self.status = Member.Status.SUSPECT;

    run(1);
    assertThat(farIntents).isEmpty();
    run(1);
    assertThat(farIntents).extracting(Move::action).containsExactly(Move.Action.LOAD);
  }

  @Test
  void endsItsStandingReportAtAFormerOwner() {
    restWithoutAMeteredLink();
    IntStream.range(0, 200).forEach(i -> mesh.node("c" + i));

    agent.onRound(nowNanos);

    assertThat(calls)
        .filteredOn(call -> call.owner().equals(farId))
        .singleElement()
        .satisfies(call -> {
          assertThat(call.shards()).isEqualTo(Shards.NONE);
          assertThat(call.term()).isEqualTo(ReportTerm.ROUND);
        });
  }

  @Test
  void keepsACopyOnWhichAFormerOwnerMayStillCount() {
    self.has(Replica.State.READY);
    agent.onRound(0);
    calls.stream().filter(call -> call.owner().equals(farId)).forEach(agent::onFailure);
    Move unload =
        new Move(
            Move.Action.UNLOAD,
            MODEL,
            selfId,
            Move.Reason.SURPLUS,
            PlannerFixture.PROFILE,
            false,
            0);
    int round = 0;
    while (self.begun.isEmpty() && round < 1_000) {
      List<PlacementAgent.Call> sent = List.copyOf(calls);
      calls.clear();
      for (PlacementAgent.Call call : sent) {
        if (call.owner().equals(selfId)) {
          agent.onAnswer(
              round * SECOND, call, new ShardOwner.Answer(List.of(unload), List.of(), false));
        }
      }
      agent.onRound(++round * SECOND);
    }

    assertThat(round).isBetween(120, 130);
  }

  @Test
  void paysNothingForTheRunningLoadOfAnotherShipButRemembersItsCrash() {
    PlannerFixture.Machine ship = mesh.node("c1").has(Replica.State.LOADING);
    ship.metered = true;
    ship.dutyRank = 2;
    NodeId shipId = PlannerFixture.id("c1");
    ship.history = new LoadHistory(0, List.of(new LoadHistory.Attempt(MODEL, shipId, 0, false)));
    Shards shard = Shards.NONE.with(Shards.of(MODEL.model()));
    int reports = 0;
    for (int i = 0; i < 10; i++) {
      ShardOwner.Answer answer =
          owner.onReport(nowNanos, shipId, shard, ship.measure(), ReportTerm.METERED);
      assertThat(answer.attempts()).hasSize(1);
      reports += run(10);
    }
    assertThat(reports).isEqualTo(1);

    ship.status = Member.Status.DEAD;
    agent.onReportWanted(farId);
    run(1);
    assertThat(agent.report().history().attempts()).hasSize(1);
  }
}
