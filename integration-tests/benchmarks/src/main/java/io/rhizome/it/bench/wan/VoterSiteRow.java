// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.Command;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** Policy writes during the outage of any one site, after an earlier outage has moved a vote. */
final class VoterSiteRow implements WanRow {
  /** Leaves time for elections, but not for the replacement of a voter, which takes a minute. */
  private static final Duration WRITE_LIMIT = Duration.ofSeconds(45);

  private int writes;

  @Override
  public String name() {
    return "voters";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Each site has a voter. c is cut for %d s. %d s after its return, each site is cut in turn,
    first the one with the most voters. writable: each time, `apply` in another site succeeded
    within %d s.
    """
        .formatted(outage(scale).toSeconds(), calm(scale).toSeconds(), WRITE_LIMIT.toSeconds())
        .lines()
        .toList();
  }

  /** Also a quick run's outage is long enough for the voter to be replaced. */
  private static Duration outage(Scale scale) {
    return scale.seconds(180, 80);
  }

  private static Duration calm(Scale scale) {
    return scale.seconds(300, 45);
  }

  /** Returns a policy document without effect that differs for each number. */
  static String policy(int number) {
    return "{kind: Site, name: unused-%d, spec: {tier: edge, region: none}}".formatted(number);
  }

  @Override
  public Readings run(ThreeSites sites, Scale scale) throws IOException, InterruptedException {
    sites.awaitVoterInEachSite();
    sites.site("c").cut();
    Thread.sleep(outage(scale).toMillis());
    note("voters at the end of the outage: " + sites.voterSites());
    sites.site("c").restore();
    Thread.sleep(calm(scale).toMillis());
    List<String> voters = sites.voterSites();
    note("voters before the next: " + voters);

    List<String> order = new ArrayList<>(ThreeSites.NAMES);
    order.sort(Comparator.comparingInt(site -> -Collections.frequency(voters, site)));
    Readings readings = new Readings().with("voter_sites", Set.copyOf(voters).size());
    boolean writable = true;
    for (String site : order) {
      double seconds = secondsToWriteWithout(sites, site);
      readings.with("write_without_" + site + "_s", seconds);
      writable &= !Double.isNaN(seconds);
    }
    return readings.with("writable", writable ? 1 : 0);
  }

  private double secondsToWriteWithout(ThreeSites sites, String site)
      throws IOException, InterruptedException {
    sites.mesh().awaitMembers();
    WanNode writer = sites.node(site.equals("a") ? "b1" : "a1");
    sites.site(site).cut();
    try {
      return ThreeSites.secondsUntil(WRITE_LIMIT, () -> write(writer, site));
    } finally {
      sites.site(site).restore();
    }
  }

  /** Each attempt has a new document, so that none succeeds by being unchanged. */
  private boolean write(WanNode writer, String cutSite) throws IOException, InterruptedException {
    Command apply = writer.tryToApply(policy(++writes));
    if (apply.exit() != 0) {
      note("without " + cutSite + ": " + apply.err());
    }
    return apply.exit() == 0;
  }
}
