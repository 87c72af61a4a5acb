// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.MODEL;
import static io.rhizome.scheduler.Views.at;
import static io.rhizome.scheduler.Views.bare;
import static io.rhizome.scheduler.Views.node;
import static io.rhizome.scheduler.Views.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.resilience.Latencies;
import io.rhizome.scheduler.resilience.Resilience;
import io.rhizome.scheduler.routers.HotCold;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests the backups of the default router. A run takes 150 ms here, and 15 ms at a far hub. */
class DispatchBackupTest extends DispatchFixture {
  private static final NodeView EDGE = at(bare(0), 0, new Load(0, 2, 0, 150 * MILLI, 150 * MILLI));
  private static final NodeView HUB = hub(0, 15, 15);
  private static final Step HERE = here(1, DEADLINE);

  private final Resilience shared = Resilience.defaults();

  private static NodeView hub(int inFlight, long serviceMillis, long steadyMillis) {
    return at(
        bare(1),
        260 * MILLI,
        new Load(inFlight, 8, 0, serviceMillis * MILLI, steadyMillis * MILLI));
  }

  private static ClusterView view(NodeView hub) {
    return new Views().holder(EDGE, 1).holder(hub, 1).from(0);
  }

  private void slowAnswersTake(long millis) {
    for (int i = 0; i < 100; i++) {
      shared.latencies().add(0, new Latencies.Key(MODEL, 0), (i < 10 ? millis : 150) * MILLI);
    }
  }

  private Dispatch dispatchOf(Request request) {
    return new Dispatch(
        request, new HotCold(), DEADLINE, DispatchConfig.DEFAULT, shared, new Random(1));
  }

  private List<Step> start(NodeView hub) {
    return dispatchOf(REQUEST).start(view(hub));
  }

  @Test
  void runsARequestHereAndOnAFasterMachineAndTakesTheFirstAnswer() {
    slowAnswersTake(450);
    for (int first = 1; first <= 2; first++) {
      Dispatch dispatch = dispatchOf(REQUEST);

      assertThat(dispatch.start(view(HUB))).containsExactly(HERE, forward(2, 1, DEADLINE));
      assertThat(dispatch.onAnswer(view(HUB), first, null))
          .containsExactly(new Step.GiveUp(3 - first, false));
    }
  }

  @Test
  void aRejectedBackupLeavesTheFirstAttemptAlone() {
    slowAnswersTake(450);
    Dispatch dispatch = dispatchOf(REQUEST);
    assertThat(dispatch.start(view(HUB))).hasSize(2);

    assertThat(dispatch.onFailure(view(HUB), 2, OVERLOADED, null)).isEmpty();
    assertThat(dispatch.onAnswer(view(HUB), 1, null)).isEmpty();
  }

  @Test
  void sendsNoBackupWithoutLatenciesOrIfRunTimesDoNotVary() {
    assertThat(start(HUB)).containsExactly(HERE);

    slowAnswersTake(150);

    assertThat(start(HUB)).containsExactly(HERE);
  }

  @Test
  void sendsNoBackupOfABatchRequestOrOfOneThatMayRunOnlyOnce() {
    slowAnswersTake(450);

    assertThat(dispatchOf(REQUEST.once()).start(view(HUB))).containsExactly(HERE);
    assertThat(dispatchOf(REQUEST.withPriority(Priority.BATCH)).start(view(HUB)))
        .containsExactly(HERE);
  }

  @Test
  void sendsNoBackupToAMachineThatOnlyLooksFastBecauseItIsIdle() {
    slowAnswersTake(450);

    assertThat(start(hub(0, 15, 120))).containsExactly(HERE);
    assertThat(start(hub(0, 15, 0))).containsExactly(HERE);
  }

  @Test
  void sendsNoBackupToANeighbour() {
    slowAnswersTake(450);

    assertThat(start(at(HUB, MILLI, new Load(0, 8, 0, 200 * MILLI, 15 * MILLI))))
        .containsExactly(HERE);
  }

  @Test
  void sendsNoBackupToABusyMachineOrOverAPricedOrRelayedLink() {
    slowAnswersTake(450);
    ClusterView behindNat =
        new Views().holder(EDGE, 1).holder(HUB, 1).put(bare(2)).behind(1, node(2)).from(0);
    ClusterView forwarded =
        new Views()
            .holder(EDGE, 1)
            .holder(with(HUB, new Reachability.Via(node(2))), 1)
            .put(bare(2))
            .from(0);

    assertThat(start(hub(6, 15, 15))).containsExactly(HERE);
    assertThat(start(with(HUB, Place.UNKNOWN.withPrice(0.09)))).containsExactly(HERE);
    assertThat(dispatchOf(REQUEST).start(behindNat)).containsExactly(HERE);
    assertThat(dispatchOf(REQUEST).start(forwarded)).containsExactly(HERE);
  }

  @Test
  void backupsGoOnOnlyWhileSomeOfThemWin() {
    slowAnswersTake(450);

    assertThat(countBackups(1_000, 20)).isEqualTo(1_000);
    assertThat(countBackups(1_000, Integer.MAX_VALUE)).isBetween(150, 220);
    assertThat(countBackups(1_000, Integer.MAX_VALUE)).isBetween(19, 21);
  }

  @Test
  void rejectionsOfTheFirstAttemptEarnNoBackups() {
    slowAnswersTake(450);
    assertThat(countBackups(1_000, Integer.MAX_VALUE)).isLessThan(1_000);

    int backups = 0;
    for (int i = 0; i < 1_000; i++) {
      Dispatch dispatch = dispatchOf(REQUEST);
      backups += dispatch.start(view(HUB)).size() - 1;
      var _ = dispatch.onFailure(view(HUB), 1, OVERLOADED, null);
      assertThat(dispatch.onAnswer(view(HUB), 2, null)).isEmpty();
    }

    assertThat(backups).isBetween(19, 21);
  }

  private int countBackups(int requests, int backupsPerWin) {
    int backups = 0;
    for (int i = 1; i <= requests; i++) {
      Dispatch dispatch = dispatchOf(REQUEST);
      boolean wins = dispatch.start(view(HUB)).size() == 2 && ++backups % backupsPerWin == 0;
      ClusterView later = new Views().holder(EDGE, 1).holder(HUB, 1).at(300 * MILLI).from(0);
      assertThat(dispatch.onAnswer(later, wins ? 2 : 1, null)).hasSizeLessThan(2);
    }
    return backups;
  }

  @Test
  void aRouterCannotOfferABackupThatARouteForbids() {
    slowAnswersTake(450);
    Router careless =
        new Nearest() {
          @Override
          public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
            return new RouteDecision(
                new Action.RunHere(1), List.of(), List.of(), new Action.Forward(node(1), null, 1));
          }
        };
    ClusterView view =
        new Views()
            .holder(with(EDGE, new Place("", "plant", "edge", "eu", 0)), 1)
            .holder(with(HUB, new Place("", "hub", "hub", "us", 0)), 1)
            .rules(new RouteRules(List.of("eu"), List.of(), 0))
            .from(0);
    Dispatch dispatch =
        new Dispatch(REQUEST, careless, DEADLINE, DispatchConfig.DEFAULT, shared, new Random(1));

    assertThat(dispatchOf(REQUEST).start(view)).containsExactly(HERE);
    assertThatThrownBy(() -> dispatch.start(view)).hasMessageContaining("policy forbids");
  }
}
