// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.Executor;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.scheduler.ModelRunTimes;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunTimerTest {
  @ParameterizedTest
  @CsvSource({"8, 1, 800", "1, 4, 25"})
  void placementAndAdmissionSeeTheSameCost(int cores, int requestsInCall, long cost) {
    AtomicLong now = new AtomicLong(1);
    ModelCounters counters = new RequestCounters(() -> 0, () -> 0).model("m", 1);
    ModelRunTimes times = new ModelRunTimes();
    RunTimer timer = new RunTimer(counters, now::get, null);
    timer.queued();
    timer.started();
    now.addAndGet(100);
    timer.divide(new Executor.Times(0, 0, 100, 100L * cores));
    timer.ran();

    timer.recordCost(times, "m", 5, requestsInCall);

    assertThat(counters.costNanos()).isEqualTo(cost);
    assertThat(times.workerNanos("m", 5)).isEqualTo(cost);
  }
}
