// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.Tracing.Span;
import io.rhizome.scheduler.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlowRequestLogTest {
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final TraceContext CALLER =
      new TraceContext("00-" + TRACE + "-b7ad6b7169203331-01", "");

  private final List<String> lines = new ArrayList<>();
  private long nowNanos;
  private final SlowRequestLog log =
      new SlowRequestLog(
          Duration.ofMillis(500), new TraceIds(NodeRuntime.system()), () -> nowNanos, lines::add);

  @Test
  void logsTheLocalQueueAndRunTimes() {
    Span request = log.arrived(Request.entering("digits", 0, 100), CALLER);
    Span run = request.run();
    passMillis(600);
    run.times(millis(550), millis(50));
    run.end();
    request.end();

    assertThat(lines)
        .containsExactly(
            "slow request for model digits took 600.0 ms; the run here took 600.0 ms: 550.0 ms"
                + " queue, 50.0 ms model; trace "
                + TRACE);
  }

  @Test
  void logsTheTimeSpentAtEachPeer() {
    Span request = log.arrived(Request.entering("digits", 0, 100), CALLER);
    Span silent = request.forward("node-2");
    passMillis(400);
    Span forward = request.forward("node-3");
    passMillis(300);
    forward.reported(new HopReport(Outcome.ANSWERED, 9, 2, millis(80), millis(20), millis(290), 0));
    forward.end();
    request.end();
    silent.fail("too late to matter");

    assertThat(lines)
        .containsExactly(
            "slow request for model digits took 700.0 ms; node-2 gave no answer for 700.0 ms;"
                + " node-3 took 300.0 ms: 10.0 ms network, 290.0 ms there; its queue is now 80.0 ms"
                + " long, a run takes 20.0 ms; trace "
                + TRACE);
  }

  @Test
  void isSilentAboutFastRequests() {
    Span request = log.arrived(Request.entering("digits", 0, 100), null);
    passMillis(499);
    request.end();

    assertThat(lines).isEmpty();
  }

  @Test
  void writesFewLinesASecondAndCountsTheRest() {
    for (int i = 0; i < SlowRequestLog.MAX_LINES_A_SECOND + 5; i++) {
      fail("forged\nname");
    }
    assertThat(lines).hasSize(SlowRequestLog.MAX_LINES_A_SECOND);
    assertThat(lines.get(0)).contains("model forged\\nname failed after 500.0 ms");

    passMillis(1_000);
    fail("digits");
    assertThat(lines.get(lines.size() - 1)).endsWith("; 5 slow requests before it were not logged");
  }

  /** A request that fails after 500 ms, all at the same time. */
  private void fail(String model) {
    long before = nowNanos;
    Span request = log.arrived(Request.entering(model, 0, 100), null);
    passMillis(500);
    request.fail("TIMEOUT: secret input");
    nowNanos = before;
  }

  private void passMillis(long millis) {
    nowNanos += millis(millis);
  }

  private static long millis(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
