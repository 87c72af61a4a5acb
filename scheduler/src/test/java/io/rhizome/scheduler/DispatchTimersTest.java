// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.MODEL;
import static io.rhizome.scheduler.Views.at;
import static io.rhizome.scheduler.Views.bare;
import static io.rhizome.scheduler.Views.node;
import static io.rhizome.scheduler.Views.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.DispatchError.Kind;
import io.rhizome.scheduler.Request.Path;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.resilience.Latencies;
import io.rhizome.scheduler.resilience.Resilience;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the timed transitions of {@link Dispatch}: time-outs and hedges. */
class DispatchTimersTest extends DispatchFixture {
  // PENDING: time-outs

  @Test
  void aTimedOutAttemptIsCancelledAndRetriedOnAnotherHolder() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(1, 0);
    dispatch.start(holders(0, 1, 2));
    long over = passTimeToHedge(dispatch, 1, 2);
    assertThat(over).isEqualTo(timeout());

    List<Step> steps = dispatch.onTimer(holders(over, 1, 2));

    assertThat(steps).containsExactly(new Step.GiveUp(1, true), forward(2, 2, DEADLINE - over));
    assertThat(router.outcomes)
        .containsExactly(new Outcome(node(1), Failure.Kind.SILENT, over, null));
    assertThat(dispatch.onAnswer(holders(over + 1, 1, 2), 1, null)).isEmpty();
    assertThat(dispatch.nextTimerNanos()).isLessThan(DEADLINE);
    assertThat(dispatch.onAnswer(holders(over + 2, 1, 2), 2, null)).isEmpty();
    assertThat(dispatch.nextTimerNanos()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aStalledPathStartsASecondAttemptAtOnceAndBothWaitIfBothStall() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(9, 0);
    dispatch.start(holders(0, 1, 2));

    assertThat(dispatch.onStalled(holders(MILLI, 1, 2), 1))
        .containsExactly(forward(2, 2, DEADLINE - MILLI));
    assertThat(dispatch.onStalled(holders(2 * MILLI, 1, 2), 2)).isEmpty();
    assertThat(dispatch.onTimer(holders(2 * timeout(), 1, 2))).isEmpty();
    assertThat(dispatch.onSuspect(holders(2 * timeout(), 1, 2), 1)).isEmpty();
    assertThat(dispatch.onAnswer(holders(3 * timeout(), 1, 2), 1, null))
        .containsExactly(new Step.GiveUp(2, false));
  }

  @Test
  void twoStalledAttemptsGiveWayToAThirdHolder() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(9, 0);
    dispatch.start(holders(0, 1, 2, 3));
    dispatch.onStalled(holders(MILLI, 1, 2, 3), 1);
    dispatch.onStalled(holders(2 * MILLI, 1, 2, 3), 2);

    assertThat(dispatch.onTimer(holders(timeout(), 1, 2, 3)))
        .containsExactly(new Step.GiveUp(1, true), forward(3, 3, DEADLINE - timeout()));
  }

  @Test
  void aStalledPathStartsNothingWithoutSamplesOrBudget() {
    Dispatch unmeasured = dispatchWith(9, 0);
    unmeasured.start(holders(0, 1, 2));
    assertThat(unmeasured.onStalled(holders(MILLI, 1, 2), 1)).isEmpty();

    answersTake10Millis();
    Dispatch withoutBudget = dispatchWith(0, 0);
    withoutBudget.start(holders(0, 1, 2));
    assertThat(withoutBudget.onStalled(holders(MILLI, 1, 2), 1)).isEmpty();
  }

  @Test
  void retriesATimedOutHolderIfNoOtherIsLeft() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(2, 0);
    dispatch.start(holders(0, 1, 2));
    long over = passTimeToHedge(dispatch, 1, 2);
    assertThat(dispatch.onTimer(holders(over, 1, 2))).hasSize(2);

    assertThat(dispatch.onFailure(holders(over, 1, 2), 2, REFUSED, null))
        .containsExactly(forward(3, 1, DEADLINE - over));
    assertThat(fail(dispatch.onFailure(holders(over, 1, 2), 3, REFUSED, null)).kind())
        .isEqualTo(Kind.UNAVAILABLE);
  }

  @Test
  void retriesWithALongerTimeoutIfBothHoldersTimeOut() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(2, 0);
    dispatch.start(holders(0, 1, 2));
    long first = passTimeToHedge(dispatch, 1, 2);
    assertThat(dispatch.onTimer(holders(first, 1, 2))).hasSize(2);
    long second = passTimeToHedge(dispatch, 1, 2);

    assertThat(dispatch.onTimer(holders(second, 1, 2)))
        .containsExactly(new Step.GiveUp(2, true), forward(3, 1, DEADLINE - second));

    assertThat(passTimeToHedge(dispatch, 1, 2)).isEqualTo(second + 8 * timeout());
  }

  @Test
  void aPausedHolderKeepsTheRequestWhileTheOneThatTimedOutIsInDoubt() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(9, 0);
    dispatch.start(holders(0, 1, 2));
    long first = passTimeToHedge(dispatch, 1, 2);
    assertThat(dispatch.onTimer(holders(first, 1, 2))).hasSize(2);
    long second = passTimeToHedge(dispatch, 1, 2);

    assertThat(dispatch.onTimer(withFirstHolderEjected(second))).isEmpty();
    assertThat(dispatch.onStalled(withFirstHolderEjected(second), 2)).isEmpty();

    long third = dispatch.nextTimerNanos();
    assertThat(dispatch.onTimer(holders(third, 1, 2)))
        .containsExactly(new Step.GiveUp(2, true), forward(3, 1, DEADLINE - third));
  }

  @Test
  void aHedgeDoesNotReturnToAHolderThatTimedOutAndIsInDoubt() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(9, 9);
    dispatch.start(holders(0, 1, 2));
    long first = passTimeToHedge(dispatch, 1);
    assertThat(dispatch.onTimer(holders(first, 1, 2))).hasSize(2);
    assertThat(dispatch.onStalled(withFirstHolderEjected(first), 2)).isEmpty();

    assertThat(dispatch.nextTimerNanos()).isEqualTo(first + hedge());
    assertThat(dispatch.onTimer(withFirstHolderEjected(first + hedge()))).isEmpty();
  }

  private static ClusterView withFirstHolderEjected(long nowNanos) {
    ClusterView sound = holders(nowNanos, 1, 2);
    return new Views()
        .holder(with(sound.node(node(1)).orElseThrow(), NodeView.Standing.EJECTED), 1)
        .holder(sound.node(node(2)).orElseThrow(), 1)
        .at(nowNanos)
        .from(0);
  }

  @Test
  void aNewLoadReportExtendsTheTimeout() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(1, 0);
    dispatch.start(holders(0, 1, 2));
    long over = passTimeToHedge(dispatch, 1, 2);
    Load busy = new Load(80, 8, 200 * MILLI, 20 * MILLI);
    NodeView spoke = with(at(bare(1), MILLI, busy), 0, over / 2);
    Views views = new Views().holder(spoke, 1).holder(2, 2 * MILLI, 0, 1);

    assertThat(dispatch.onTimer(views.at(over).from(0))).isEmpty();
    assertThat(dispatch.nextTimerNanos()).isEqualTo(260 * MILLI);

    // The extended time-out has passed. The holder still reports its load, so it is not ejected.
    assertThat(dispatch.onTimer(views.at(260 * MILLI).from(0)))
        .containsExactly(new Step.GiveUp(1, false), forward(2, 2, DEADLINE - 260 * MILLI));
  }

  private Dispatch dispatchWith(int retries, int hedges) {
    Resilience shared =
        new Resilience(budget(retries), budget(hedges), budget(9), resilience.latencies());
    return dispatch(REQUEST, DispatchConfig.DEFAULT, shared);
  }

  /** Passes the hedge delay without a hedge, and returns the time of the next timer. */
  private static long passTimeToHedge(Dispatch dispatch, int... numbers) {
    assertThat(dispatch.onTimer(holders(dispatch.nextTimerNanos(), numbers))).isEmpty();
    return dispatch.nextTimerNanos();
  }

  @Test
  void theTimeoutIncludesTheReportedQueueTime() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(1, 0);
    dispatch.start(
        new Views().holder(1, MILLI, 50 * MILLI, 1).holder(2, MILLI, 90 * MILLI, 1).from(0));

    assertThat(dispatch.nextTimerNanos()).isEqualTo(hedge() + 50 * MILLI);
    assertThat(passTimeToHedge(dispatch, 1, 2)).isEqualTo(timeout() + 50 * MILLI);
  }

  @Test
  void usesOnlyTheDeadlineWithTooFewLatencySamples() {
    for (int i = 0; i < 19; i++) {
      resilience.latencies().add(0, new Latencies.Key(MODEL, 0), MILLI);
    }
    Dispatch dispatch = dispatch();
    dispatch.start(holders(0, 1, 2));

    assertThat(dispatch.nextTimerNanos()).isEqualTo(DEADLINE);
  }

  @Test
  void nonIdempotentAndForwardedRequestsHaveNoAttemptTimeout() {
    answersTake10Millis();
    Dispatch once = dispatch(REQUEST.once());
    once.start(holders(0, 1, 2));
    assertThat(once.nextTimerNanos()).isEqualTo(DEADLINE);
    Dispatch forwarded = dispatch(REQUEST.withPath(new Path(List.of(node(9)), 3, null)));
    forwarded.start(holders(0, 0));
    assertThat(forwarded.nextTimerNanos()).isEqualTo(DEADLINE);
  }

  @Test
  void aTimedOutAttemptContinuesIfNoOtherHolderIsLeft() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(1, 0);
    dispatch.start(holders(0, 1));
    long over = dispatch.nextTimerNanos();

    assertThat(dispatch.onTimer(holders(over, 1))).isEmpty();

    assertThat(dispatch.nextTimerNanos()).isEqualTo(2 * over);
    assertThat(dispatch.onTimer(holders(2 * over, 1, 2)))
        .containsExactly(new Step.GiveUp(1, true), forward(2, 2, DEADLINE - 2 * over));
  }

  @Test
  void aTimedOutAttemptContinuesWithoutARetryBudget() {
    answersTake10Millis();
    Dispatch dispatch = dispatchWith(0, 0);
    dispatch.start(holders(0, 1, 2));
    long over = passTimeToHedge(dispatch, 1, 2);

    assertThat(dispatch.onTimer(holders(over, 1, 2))).isEmpty();

    assertThat(dispatch.nextTimerNanos()).isEqualTo(2 * over);
    assertThat(dispatch.onAnswer(holders(over + 1, 1, 2), 1, null)).isEmpty();
    assertThat(dispatch.nextTimerNanos()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void theLastAllowedAttemptIsNotCancelledOnTimeout() {
    answersTake10Millis();
    Dispatch dispatch = dispatch(REQUEST, new DispatchConfig(1, 1), resilience);
    dispatch.start(holders(0, 1, 2));
    long over = passTimeToHedge(dispatch, 1, 2);

    assertThat(dispatch.onTimer(holders(over, 1, 2))).isEmpty();
  }

  // PENDING: hedges

  @Test
  void hedgesASlowAttemptOnASecondNode() {
    answersTake10Millis();
    Dispatch dispatch = dispatch();
    dispatch.start(holders(0, 1, 2, 3));
    long hedge = dispatch.nextTimerNanos();
    assertThat(hedge).isEqualTo(hedge());

    assertThat(dispatch.onTimer(holders(hedge, 1, 2, 3)))
        .containsExactly(forward(2, 2, DEADLINE - hedge));
    assertThat(dispatch.nextTimerNanos()).isEqualTo(timeout());
  }

  @Test
  void doesNotHedgeWithoutABudgetOrASecondHolder() {
    answersTake10Millis();
    Dispatch poor = dispatchWith(9, 0);
    poor.start(holders(0, 1, 2));
    passTimeToHedge(poor, 1, 2);
    Dispatch lonely = dispatchWith(9, 9);
    lonely.start(holders(0, 1, 2));
    passTimeToHedge(lonely, 1);
  }

  @Test
  void setsNoHedgeTimerIfTheModelHasOneHolder() {
    answersTake10Millis();
    Dispatch dispatch = dispatch();
    dispatch.start(holders(0, 1));

    assertThat(dispatch.nextTimerNanos()).isEqualTo(timeout());
  }

  private Dispatch hedged() {
    answersTake10Millis();
    Dispatch dispatch = dispatch();
    dispatch.start(holders(0, 1, 2, 3));
    assertThat(dispatch.onTimer(holders(hedge(), 1, 2, 3))).hasSize(1);
    return dispatch;
  }

  @Test
  void theFirstHedgedAnswerWinsAndTheRouterGetsBothOutcomes() {
    Dispatch dispatch = hedged();

    assertThat(dispatch.onAnswer(holders(2 * hedge(), 1, 2, 3), 2, null))
        .containsExactly(new Step.GiveUp(1, false));

    assertThat(router.outcomes)
        .containsExactly(
            new Outcome(node(2), null, hedge(), null),
            new Outcome(node(1), Failure.Kind.CANCELLED, 2 * hedge(), null));
    assertThat(router.sent).hasSameSizeAs(router.outcomes);
  }

  @Test
  void doesNotRetryWhileAHedgeIsStillPending() {
    Dispatch dispatch = hedged();

    assertThat(dispatch.onFailure(holders(hedge() + 1, 1, 2, 3), 1, BROKEN, null)).isEmpty();
    assertThat(dispatch.onFailure(holders(hedge() + 2, 1, 2, 3), 2, REFUSED, null))
        .containsExactly(forward(3, 3, DEADLINE - hedge() - 2));
  }

  @Test
  void aFinalFailureCancelsTheOtherAttempt() {
    Dispatch dispatch = hedged();

    List<Step> steps =
        dispatch.onFailure(
            holders(hedge() + 1, 1, 2, 3), 2, new Failure(Failure.Kind.FINAL, "bad"), null);

    assertThat(steps.get(0)).isEqualTo(new Step.GiveUp(1, false));
    assertThat(failAmong(steps).kind()).isEqualTo(Kind.FINAL);
  }

  @Test
  void cancelsATimedOutAttemptWithoutARetryWhileAHedgeIsPending() {
    Dispatch dispatch = hedged();

    assertThat(dispatch.onTimer(holders(timeout(), 1, 2, 3)))
        .containsExactly(new Step.GiveUp(1, true));

    assertThat(dispatch.nextTimerNanos()).isEqualTo(hedge() + timeout());
    assertThat(dispatch.onTimer(holders(hedge() + timeout(), 1, 2, 3)))
        .containsExactly(new Step.GiveUp(2, true), forward(3, 3, DEADLINE - hedge() - timeout()));
  }

  @Test
  void aRetryRestartsTheHedgeDelay() {
    answersTake10Millis();
    Dispatch dispatch = dispatch();
    dispatch.start(holders(0, 1, 2, 3));
    dispatch.onFailure(holders(hedge() - 1, 1, 2, 3), 1, REFUSED, null);

    assertThat(dispatch.nextTimerNanos()).isEqualTo(2 * hedge() - 1);
  }

  @Test
  void aTimedOutAttemptIsNotRetriedOnItsRelay() {
    answersTake10Millis();
    Dispatch dispatch = dispatch();
    dispatch.start(behindRelay(true));
    Views later = new Views().at(timeout());
    NodeView behind = at(with(bare(1), new Reachability.Via(node(2))), MILLI, bare(1).load());
    later.holder(with(behind, 0, Long.MAX_VALUE), 1);
    later.holder(2, 5 * MILLI, 0, 1).holder(4, 20 * MILLI, 0, 1);

    assertThat(dispatch.onTimer(later.from(0)))
        .containsExactly(new Step.GiveUp(1, true), forward(2, 4, DEADLINE - timeout()));
  }

  @Test
  void stopsARouterThatHedgesOnTheNodeOfTheFirstAttempt() {
    answersTake10Millis();
    Dispatch dispatch = stubborn(REQUEST, new Action.Forward(node(1), null, 1));
    dispatch.start(holders(0, 1, 2));

    assertThatIllegalStateException().isThrownBy(() -> dispatch.onTimer(holders(hedge(), 1, 2)));
    assertThat(dispatch.onAnswer(holders(hedge() + 1, 1), 1, null)).isEmpty();
  }
}
