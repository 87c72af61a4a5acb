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

  /** A vote moves after two and a half minutes, and ship may have two. */
  private static final Duration VOTE_LIMIT = Duration.ofMinutes(10);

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
    ship's link has a price. ship serves %d requests, so that it has scores of drift. %d s after
    it has no voter, all IP bytes on its uplink are counted for %d s, in both directions, and
    scaled to 30 days.
    """
        .formatted(REQUESTS, settling(scale).toSeconds(), window(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration settling(Scale scale) {
    return scale.seconds(60, 30);
  }

  /** Two of the intervals at which reports cross a priced link. */
  private static Duration window(Scale scale) {
    return scale.seconds(360, 45);
  }

  private static boolean hasVoter(TelemetrySites sites) throws IOException, InterruptedException {
    String voters =
        TelemetrySites.read(sites.node("port1"), "policy/status").required("voters").toString();
    for (String host : List.of("ship1", "ship2")) {
      if (voters.contains(sites.node(host).process().key().id().toString())) {
        return true;
      }
    }
    return false;
  }

  @Override
  public Readings run(TelemetrySites sites, Scale scale) throws IOException, InterruptedException {
    sites.start(PRICE_PER_GB, false);
    for (int i = 0; i < REQUESTS; i++) {
      var _ = ThreeSites.infer(sites.node("ship1"));
    }
    ThreeSites.require("the votes to leave ship", VOTE_LIMIT, () -> !hasVoter(sites));
    Thread.sleep(settling(scale).toMillis());
    long before = sites.ship().bytesIn() + sites.ship().bytesOut();
    long began = System.nanoTime();
    Thread.sleep(window(scale).toMillis());
    double rate =
        (sites.ship().bytesIn() + sites.ship().bytesOut() - before)
            * 1e9
            / (System.nanoTime() - began);
    sites.inbox.notices.forEach(notice -> note(notice.toString()));
    sites.node("ship1").operate("node", "ls", "--links").out().lines().forEach(this::note);
    return new Readings()
        .with("bytes_per_s", rate)
        .with("gb_month", rate * Duration.ofDays(30).toSeconds() / 1e9);
  }
}
