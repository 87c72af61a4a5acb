// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** The background traffic of a site behind a priced link, and the time to notice its outage. */
final class IdleSiteRow implements WanRow {
  private static final Duration MONTH = Duration.ofDays(30);
  private static final Duration OUTAGE_LIMIT = Duration.ofMinutes(3);
  private static final List<String> OBSERVERS = List.of("a1", "a2", "b1", "b2");
  private static final String PRICED_SITE =
      """
      kind: Site
      name: c
      spec:
        tier: edge
        region: c
        links: [{to: a, pricePerGb: 8}, {to: b, pricePerGb: 8}]
      """;

  @Override
  public String name() {
    return "idle";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A Site gives c's links a price, and a Placement keeps a model on all nodes. After %d s, the
    IP bytes on c's uplink are counted for %d s, in both directions, and scaled to 30 days. Then
    c is cut. outage_seen_s: until all nodes of a and b list both nodes of c as dead.
    """
        .formatted(settling(scale).toSeconds(), window(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration settling(Scale scale) {
    return scale.seconds(120, 30);
  }

  private static Duration window(Scale scale) {
    return scale.seconds(420, 45);
  }

  @Override
  public Readings run(ThreeSites sites, Scale scale) throws IOException, InterruptedException {
    WanSite c = sites.site("c");
    sites.awaitVoterInEachSite();
    sites.placeModelEverywhere();
    sites.node("a1").tryToApply(PRICED_SITE).orThrow();
    Thread.sleep(settling(scale).toMillis());

    long in = c.bytesIn();
    long out = c.bytesOut();
    long began = System.nanoTime();
    Thread.sleep(window(scale).toMillis());
    double seconds = (System.nanoTime() - began) / 1e9;
    double inRate = (c.bytesIn() - in) / seconds;
    double outRate = (c.bytesOut() - out) / seconds;

    Set<String> remote = sites.namesIn(c);
    if (!allSee(sites, "ALIVE", remote)) {
      throw new IllegalStateException("the nodes of c were not listed as alive before the outage");
    }
    c.cut();
    return new Readings()
        .with("in_bytes_per_s", inRate)
        .with("out_bytes_per_s", outRate)
        .with("gb_month", (inRate + outRate) * MONTH.toSeconds() / 1e9)
        .with(
            "outage_seen_s",
            ThreeSites.secondsUntil(OUTAGE_LIMIT, () -> allSee(sites, "DEAD", remote)));
  }

  private static boolean allSee(ThreeSites sites, String status, Set<String> members)
      throws IOException, InterruptedException {
    for (String observer : OBSERVERS) {
      if (!ThreeSites.membersSeenAs(status, sites.node(observer)).containsAll(members)) {
        return false;
      }
    }
    return true;
  }
}
