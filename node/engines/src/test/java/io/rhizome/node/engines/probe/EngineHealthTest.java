// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.members.EngineModel;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineHealthTest {
  private static final long SECOND = 1_000_000_000L;
  private static final EngineReport READY =
      EngineReport.ready(EngineKind.VLLM, List.of(EngineModel.named("a")));
  private static final EngineReport SILENT =
      EngineReport.notReady(EngineState.SILENT, "it does not answer");

  private final EngineHealth health = new EngineHealth(0);

  private EngineState stateAfter(long nowNanos, EngineReport found, int running) {
    health.onReport(nowNanos, found, running);
    return health.report().state();
  }

  @Test
  void probesEveryTwoSecondsAndNeverConcurrently() {
    assertThat(health.startProbe(0)).isTrue();
    assertThat(health.startProbe(5 * SECOND)).isFalse();

    health.onReport(5 * SECOND, READY, 0);

    assertThat(health.startProbe(5 * SECOND)).isTrue();
    health.onReport(5 * SECOND, READY, 0);
    assertThat(health.startProbe(6 * SECOND)).isFalse();
    assertThat(health.startProbe(7 * SECOND)).isTrue();
  }

  @Test
  void probesImmediatelyAfterAFailedRequest() {
    health.startProbe(0);
    health.onReport(0, READY, 0);

    health.probeSoon(SECOND);

    assertThat(health.startProbe(SECOND)).isTrue();
  }

  @Test
  void probesOftenForAMinuteAfterAnEngineBecomesUnreachable() {
    EngineReport gone = EngineReport.notReady(EngineState.UNREACHABLE, "nothing listens there");
    health.startProbe(0);
    health.onReport(0, READY, 0);
    health.startProbe(2 * SECOND);
    health.onReport(2 * SECOND, gone, 0);

    assertThat(health.startProbe(2 * SECOND + SECOND / 4)).isTrue();
    health.onReport(61 * SECOND, gone, 0);
    assertThat(health.startProbe(61 * SECOND)).isTrue();
    health.onReport(61 * SECOND, gone, 0);
    assertThat(health.startProbe(62 * SECOND)).isFalse();
  }

  @Test
  void needsQuickTicksOnlyJustBeforeAProbeAndDuringARestart() {
    health.startProbe(0);
    health.onReport(0, READY, 0);
    assertThat(health.isProbeNear(SECOND)).isFalse();
    assertThat(health.isProbeNear(2 * SECOND - 1)).isTrue();

    health.startProbe(2 * SECOND);
    health.onReport(2 * SECOND, SILENT, 0);
    assertThat(health.isProbeNear(2 * SECOND)).isTrue();

    health.startProbe(61 * SECOND);
    assertThat(health.isProbeNear(61 * SECOND)).isFalse();
  }

  @Test
  void treatsAnUnresponsiveIdleEngineAsHung() {
    stateAfter(0, READY, 0);

    assertThat(stateAfter(SECOND, SILENT, 0)).isEqualTo(EngineState.SILENT);
    assertThat(stateAfter(2 * SECOND, READY, 0)).isEqualTo(EngineState.READY);
  }

  @Test
  void givesAnUnresponsiveBusyEngineAGracePeriod() {
    stateAfter(0, READY, 0);
    health.onBytes(20 * SECOND);

    assertThat(stateAfter(39 * SECOND, SILENT, 1)).isEqualTo(EngineState.BUSY);
    assertThat(health.report().models()).containsExactly(EngineModel.named("a").unloaded());
    assertThat(stateAfter(40 * SECOND, SILENT, 1)).isEqualTo(EngineState.SILENT);
  }
}
