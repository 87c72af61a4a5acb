// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.at;
import static io.rhizome.scheduler.Views.bare;
import static io.rhizome.scheduler.Views.node;
import static io.rhizome.scheduler.Views.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Reachability;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Requests whose caller has another model to ask. */
class DispatchMaxWaitTest extends DispatchFixture {
  private static final long MAX_WAIT = 100 * MILLI;

  private Dispatch impatient() {
    return dispatch(REQUEST, DispatchConfig.DEFAULT.withMaxWait(MAX_WAIT), resilience);
  }

  private static NodeView queued(int number, long queueNanos, long serviceNanos, long ageNanos) {
    return with(at(bare(number), MILLI, new Load(9, 8, queueNanos, serviceNanos)), 0, ageNanos);
  }

  @Test
  void failsAtOnceIfNoHolderCanBeginInTimeAndAsksForTheLoadAgain() {
    ClusterView view = new Views().holder(queued(1, 2 * MAX_WAIT, MILLI, 0), 1).from(0);

    List<Step> steps = impatient().start(view);

    assertThat(steps.get(0)).isEqualTo(new Step.ProbeLoad(List.of(node(1)), "nearest"));
    assertThat(failAmong(steps).kind()).isEqualTo(DispatchError.Kind.OVERLOADED);
    assertThat(dispatch().start(view)).containsExactly(forward(1, 1, DEADLINE));
  }

  @Test
  void prefersASlowHolderThatCanBeginToAnotherModel() {
    ClusterView view =
        new Views()
            .holder(queued(1, 2 * MAX_WAIT, MILLI, 0), 1)
            .holder(queued(2, 0, 5 * MAX_WAIT, 0), 1)
            .from(0);

    assertThat(impatient().start(view)).last().isEqualTo(forward(1, 2, DEADLINE));
  }

  @Test
  void returnsToAHolderWhoseQueueMayHaveDrained() {
    ClusterView view = new Views().holder(queued(1, 2 * MAX_WAIT, MILLI, MAX_WAIT), 1).from(0);

    assertThat(impatient().start(view)).containsExactly(forward(1, 1, DEADLINE));
  }

  @Test
  void givesUpTheOnlyHolderWhenItIsSuspected() {
    Dispatch patient = dispatch();
    Dispatch impatient = impatient();
    patient.start(holders(0, 1));
    impatient.start(holders(0, 1));

    List<Step> steps = impatient.onSuspect(holders(MILLI, 1), 1);

    assertThat(patient.onSuspect(holders(MILLI, 1), 1)).isEmpty();
    assertThat(steps.get(0)).isInstanceOf(Step.GiveUp.class);
    assertThat(failAmong(steps).kind()).isEqualTo(DispatchError.Kind.UNAVAILABLE);
  }

  @Test
  void movesToAnotherHolderBeforeItGivesUp() {
    Dispatch dispatch = impatient();
    dispatch.start(holders(0, 1, 2));

    assertThat(dispatch.onSuspect(holders(MILLI, 1, 2), 1))
        .last()
        .isEqualTo(forward(2, 2, DEADLINE - MILLI));
  }

  @Test
  void sendsNothingToAHolderThatCannotBeReached() {
    ClusterView view = new Views().holder(with(bare(1), Reachability.NONE), 1).from(0);

    assertThat(fail(impatient().start(view)).kind()).isEqualTo(DispatchError.Kind.UNAVAILABLE);
  }
}
