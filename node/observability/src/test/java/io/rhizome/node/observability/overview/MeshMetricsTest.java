// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.util.List;
import org.junit.jupiter.api.Test;

class MeshMetricsTest {
  private static Report report(String site, OpenMinute counts) {
    return ReportSum.withQuantiles(
        counts.take(peer -> "").setSite(site).setRegion("eu").setReportedMinutes(2));
  }

  private static String render(Report... sites) {
    return MeshMetrics.render(
        ReportAnswer.newBuilder().addAllReports(List.of(sites)).build(),
        new ReportOwners(List.of(), (site, other) -> false));
  }

  @Test
  void aRegionsPercentilesComeFromTheMergedHistogramsOfItsSites() {
    OpenMinute fast = new OpenMinute();
    OpenMinute slow = new OpenMinute();
    for (int i = 0; i < 240; i++) {
      fast.add(new OpenMinute.Ended(new App("", App.NO_KEY, ""), "m", "", 10_000));
    }
    slow.add(new OpenMinute.Ended(new App("", App.NO_KEY, ""), "m", "", 1_000_000_000));

    assertThat(render(report("rome", fast), report("ship", slow)))
        .contains(
            "rhizome_site_requests_per_second{model=\"m\",outcome=\"ok\",region=\"eu\",site=\"rome\"} 2.0")
        .contains(
            "rhizome_region_request_duration_seconds{model=\"m\",percentile=\"99\",region=\"eu\"} 1.0E-5");
  }

  @Test
  void namesThatClientsInventDoNotBecomeSeries() {
    OpenMinute counts = new OpenMinute();
    for (int i = 0; i < 60; i++) {
      counts.add(
          new OpenMinute.Ended(
              new App("", App.NO_KEY, ""),
              i % 2 == 0 ? "typo" : "bad\nname " + i,
              "unknown_model",
              0));
    }

    assertThat(render(report("rome", counts)))
        .doesNotContain("typo", "bad")
        .contains(
            "{model=\"(unknown)\",outcome=\"unknown_model\",region=\"eu\",site=\"rome\"} 0.5");
  }
}
