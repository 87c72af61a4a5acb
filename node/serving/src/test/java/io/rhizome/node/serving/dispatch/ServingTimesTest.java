// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member.Status;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.RequestTiming;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServingTimesTest {
  private static final long MILLI = 1_000_000;
  private static final HopReport SEVEN_MILLIS =
      new HopReport(Outcome.ANSWERED, 0, 8, 0, 1_000, 7 * MILLI, 0);

  private final ServingFixture mesh = new ServingFixture();

  @Test
  void waitsBeforeAndBetweenPartsAreQueueTime() {
    mesh.holdsHere(1);
    ServingFixture.Client client = mesh.request(List.of(A));
    mesh.passTime(Duration.ofMillis(1));
    mesh.runs.get(0).start();
    mesh.passTime(Duration.ofMillis(14));
    mesh.runs.get(0).finish(new Executor.Times(2 * MILLI, 4 * MILLI, 8 * MILLI, 12 * MILLI));

    assertThat(client.timing).isEqualTo(new RequestTiming(0, 3 * MILLI, 4 * MILLI, 8 * MILLI));
    assertThat(mesh.serving.counters().model("digits", 1).queueNanos()).isEqualTo(3 * MILLI);
  }

  @Test
  void eachHopAddsWhatItsPeerDoesNotExplainToTheNetwork() {
    RequestTiming atRelay = new RequestTiming(MILLI, MILLI, MILLI, 4 * MILLI);

    assertThat(forwardForNineMillis(SEVEN_MILLIS.withTiming(atRelay)))
        .isEqualTo(new RequestTiming(3 * MILLI, MILLI, MILLI, 4 * MILLI));
  }

  private RequestTiming forwardForNineMillis(HopReport report) {
    mesh.holds(A, Status.ALIVE, 1);
    ServingFixture.Client client = mesh.request(List.of());
    mesh.passTime(Duration.ofMillis(9));
    mesh.sent.get(0).result().onAnswer(ServingFixture.answerFrom("a"), report);
    return client.timing;
  }
}
