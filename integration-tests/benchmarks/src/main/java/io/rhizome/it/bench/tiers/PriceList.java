// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The prices of all sites, in the order of {@link Tiers#SITES}.
 *
 * @param perGb the price of each site's links; the higher price of a link's two ends applies
 */
record PriceList(String name, List<Double> perHour, List<Double> perGb) {
  /** Returns the Site documents. */
  String documents() {
    List<String> tiers = List.of("edge", "regional", "cloud", "cloud");
    return IntStream.range(0, Tiers.SITES.size())
        .mapToObj(i -> {
          String site = Tiers.SITES.get(i);
          String zone = site.equals(Tiers.CLOUD_US) ? "us" : "eu";
          String link =
              Tiers.SITES.stream()
                  .filter(other -> !other.equals(site))
                  .map(other -> "{to: %s, pricePerGb: %s}".formatted(other, perGb.get(i)))
                  .collect(Collectors.joining(", "));
          return "{kind: Site, name: %s, spec: {tier: %s, region: %s, residencyZone: %s, pricePerHour: %s, links: [%s]}}"
              .formatted(site, tiers.get(i), zone, zone, perHour.get(i), link);
        })
        .collect(Collectors.joining("\n---\n"));
  }

  /** Returns the bill for so many items at one site. Only the plant has the model beforehand. */
  double bill(String site, int items, Duration runTime, long itemBytes) {
    int i = Tiers.SITES.indexOf(site);
    double movedGb = items == 0 ? 0 : (items * (double) itemBytes + Tiers.MODEL_BYTES) / 1e9;
    return items * (double) runTime.toMillis() / 3.6e6 * perHour.get(i) + movedGb * perGb.get(i);
  }

  /** Returns the lowest bill of all ways to divide the items among the sites. */
  double cheapest(int items, Duration runTime, long itemBytes) {
    // lowest[n] is the lowest bill for n items at the sites that were tried so far.
    double[] lowest = new double[items + 1];
    Arrays.fill(lowest, 1, items + 1, Double.POSITIVE_INFINITY);
    for (String site : Tiers.SITES) {
      for (int all = items; all > 0; all--) {
        for (int here = 1; here <= all; here++) {
          lowest[all] =
              Math.min(lowest[all], lowest[all - here] + bill(site, here, runTime, itemBytes));
        }
      }
    }
    return lowest[items];
  }
}
