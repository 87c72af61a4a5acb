// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.plan;

import java.util.BitSet;

/**
 * The service that a set of sites gives if each place uses the nearest site that may serve it.
 *
 * @param unserved the number of places that no site may serve
 * @param meanMillis the mean round trip of the other places, weighted by demand
 * @param shareWithin the share of all demand within the goal's round trip
 */
public record SiteService(int unserved, double meanMillis, double shareWithin) {
  /** Measures the service of all the sites. */
  public static SiteService of(SiteProblem problem, SiteGoal goal, BitSet sites) {
    int unserved = 0;
    double served = 0;
    double millis = 0;
    double within = 0;
    for (int place = 0; place < problem.places(); place++) {
      int site = problem.nearest(sites, place);
      if (site < 0) {
        unserved++;
      } else {
        served += problem.share(place);
        millis += problem.share(place) * problem.millis(site, place);
        within += problem.millis(site, place) <= goal.millis() ? problem.share(place) : 0;
      }
    }
    return new SiteService(unserved, served == 0 ? 0 : millis / served, within);
  }

  /** Measures the service by which the goal judges: if it asks, the worst after one loss. */
  public static SiteService judged(SiteProblem problem, SiteGoal goal, BitSet sites) {
    SiteService worst = of(problem, goal, sites);
    if (goal.surviving()) {
      for (int lost : sites.stream().toArray()) {
        BitSet others = (BitSet) sites.clone();
        others.clear(lost);
        SiteService left = of(problem, goal, others);
        worst =
            new SiteService(
                Math.max(worst.unserved, left.unserved),
                Math.max(worst.meanMillis, left.meanMillis),
                Math.min(worst.shareWithin, left.shareWithin));
      }
    }
    return worst;
  }
}
