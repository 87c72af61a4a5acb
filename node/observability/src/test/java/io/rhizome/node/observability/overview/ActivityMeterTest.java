// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.StatusResponse;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ActivityMeterTest {
  private final AtomicLong now = new AtomicLong();
  private final ActivityMeter meter = new ActivityMeter(this::sample, now::get);
  private long served;

  @Test
  void ratesCoverTheTimeSinceThePreviousReport() {
    assertThat(reportAfter(0, 500).getServedPerSecond()).isZero();

    NodeActivity report = reportAfter(2_000, 10);

    assertThat(report.getWindowMillis()).isEqualTo(2_000);
    assertThat(report.getServedPerSecond()).isEqualTo(5);
    assertThat(report.getModels(0).getMeanMicros()).isEqualTo(3);
    assertThat(report.getLinksList()).hasSize(ActivityMeter.MAX_LINKS);
    assertThat(report.getLinks(0).getRequestsPerSecond()).isEqualTo(100);
    assertThat(reportAfter(100, 10)).isSameAs(report);
  }

  @Test
  void theFailureRateLeavesOutTheAttemptsOfPeers() {
    reportAfter(0, 0);

    assertThat(reportAfter(1_000, 10).getFailedPerSecond()).isEqualTo(2);
  }

  @Test
  void ratesAreUnknownAfterAMinuteWithoutViewers() {
    assertThat(reportAfter(0, 0).getWindowMillis()).isZero();

    NodeActivity report = reportAfter(61_000, 1_000);

    assertThat(report.getWindowMillis()).isZero();
    assertThat(report.getServedPerSecond()).isZero();
    assertThat(report.getLinksList()).isEmpty();
  }

  private NodeActivity reportAfter(long millis, long requests) {
    now.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
    served += requests;
    return meter.report();
  }

  private ActivitySample sample() {
    Map<NodeId, ActivitySample.Link> links = new TreeMap<>();
    for (int i = 0; i <= 20; i++) {
      links.put(NodeId.ofPublicKey(new byte[i]), new ActivitySample.Link(1, i * served));
    }
    return new ActivitySample(
        NodeActivity.newBuilder()
            .setStatus(StatusResponse.newBuilder().setServed(served).setFailed(served))
            .build(),
        served / 5,
        links,
        Map.of(new ModelKey("digits", 1), new ActivitySample.Model(served, 0, served * 3_000)));
  }
}
