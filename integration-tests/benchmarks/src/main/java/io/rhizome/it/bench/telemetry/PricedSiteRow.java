// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The traffic of an idle site behind a priced link, with reports, alerts and drift. */
final class PricedSiteRow implements TelemetryRow {
  private static final int PRICE_PER_GB = 8;
  private static final int REQUESTS = 600;

  @Override
  public String name() {
    return "idle";
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return WanBed.missing();
  }

  @Override
  public List<String> method(Scale scale) {
    return """
        ship's link has a price. ship serves %d requests, so that it has scores of drift. After %d s,
        all IP bytes on its uplink are counted for %d s, in both directions, and scaled to 30 days.
        """
        .formatted(REQUESTS, settling(scale).toSeconds(), window(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration settling(Scale scale) {
    return scale.seconds(120, 30);
  }

  /** Two of the intervals at which reports cross a priced link. */
  private static Duration window(Scale scale) {
    return scale.seconds(360, 45);
  }

  @Override
  public Readings run(TelemetrySites sites, Scale scale) throws IOException, InterruptedException {
    sites.start(PRICE_PER_GB, false);
    for (int i = 0; i < REQUESTS; i++) {
      var unused = ThreeSites.infer(sites.node("ship1"));
    }
    Thread.sleep(settling(scale).toMillis());
    long before = sites.ship().bytesIn() + sites.ship().bytesOut();
    long began = System.nanoTime();
    Thread.sleep(window(scale).toMillis());
    double rate =
        (sites.ship().bytesIn() + sites.ship().bytesOut() - before)
            * 1e9
            / (System.nanoTime() - began);
    sites.inbox.notices.forEach(notice -> note(notice.toString()));
    sites.node("ship1").operate("nodes", "--links").out().lines().forEach(this::note);
    return new Readings()
        .with("bytes_per_s", rate)
        .with("gb_month", rate * Duration.ofDays(30).toSeconds() / 1e9);
  }
}
