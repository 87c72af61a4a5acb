// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Compares the bills of jobs with the cheapest plans, and with their estimates. */
final class CostRow implements TiersRow {

  private static final List<Integer> SIZES = List.of(16, 160, 640);
  private static final Duration RUN_TIME = Duration.ofMillis(100);
  private static final Duration RELEASE_LIMIT = Duration.ofMinutes(3);
  private static final List<PriceList> PRICES =
      List.of(
          new PriceList("free", List.of(10.0, 1.0, 0.2, 0.1), List.of(0.0, 0.0, 0.0, 0.0)),
          new PriceList("equal", List.of(0.6, 0.3, 0.12, 0.06), List.of(0.0, 0.3, 0.3, 0.3)),
          new PriceList("mixed", List.of(0.6, 0.3, 0.12, 0.06), List.of(0.0, 0.1, 0.6, 5.0)),
          new PriceList("home", List.of(0.05, 0.3, 0.12, 0.06), List.of(0.0, 0.3, 0.3, 0.3)));

  @Override
  public String name() {
    return "cost";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Jobs of %s items run under four price lists: free links and a plant that is 100 times
    dearer than a cloud; equal links; links whose prices favour another site for each size; and a
    cheapest plant. Each job has a model of its own, with a file of 2 MB, that only the plant has. An item
    takes %d ms, and it and its result have 2 kB each. A dry run precedes each job. The bill is
    computed from the sites that answered. ratio: the bill / the lowest of all divisions of the items
    among the sites. estimate_err, bill_err: how far the dry run's estimate and the job's own bill are
    from it. Each is the worst of the twelve jobs. release_s: from the end of the last job until only
    the plant has these models loaded.
    """
        .formatted(SIZES, RUN_TIME.toMillis())
        .lines()
        .toList();
  }

  @Override
  public Readings run(Tiers tiers, Scale scale) throws IOException, InterruptedException {
    // The default Placement would put a standby at a site that the bill knows nothing of.
    // So might a minimum of 1, between the plant's storing of a model and its load.
    tiers.apply("{kind: Placement, name: priced, spec: {model: 'priced-*', replicas: {min: 0}}}");
    Readings worst = new Readings();
    List<String> models = new ArrayList<>();
    for (PriceList prices : PRICES) {
      tiers.apply(prices.documents());
      Map<PlantJob, Double> estimates = new LinkedHashMap<>();
      for (int items : SIZES) {
        String model = "priced-" + prices.name() + "-" + items;
        models.add(model);
        tiers.push(model, RUN_TIME);
        PlantJob job = PlantJob.cheapest(tiers, model, items, "");
        estimates.put(job, job.dryRun().getEstimatedCost());
        job.submit();
      }
      for (Map.Entry<PlantJob, Double> each : estimates.entrySet()) {
        judge(each.getKey(), prices, each.getValue())
            .values()
            .forEach((name, value) -> worst.values().merge(name, value, Math::max));
      }
    }
    worst.with(
        "release_s", ThreeSites.secondsUntil(RELEASE_LIMIT, () -> areReleased(tiers, models)));
    tiers.applyGuide();
    return worst;
  }

  private Readings judge(PlantJob job, PriceList prices, double estimate)
      throws IOException, InterruptedException {
    PlantJob.Results results = job.results();
    if (results.lost() + results.duplicates() > 0) {
      throw new IllegalStateException("job " + job.spec().getId() + " ended with " + results);
    }
    double bill =
        Tiers.SITES.stream()
            .mapToDouble(site -> prices.bill(site, results.at(site), RUN_TIME, results.itemBytes()))
            .sum();
    double cheapest = prices.cheapest(job.items(), RUN_TIME, results.itemBytes());
    double own = job.status().getCost();
    note(
        "%s ran at %s for %.3g; cheapest %.3g, estimate %.3g, its own bill %.3g"
            .formatted(job.spec().getId(), results.bySite(), bill, cheapest, estimate, own));
    return new Readings()
        .with("ratio", bill / cheapest)
        .with("estimate_err", Math.abs(estimate / bill - 1))
        .with("bill_err", Math.abs(own / bill - 1));
  }

  private static boolean areReleased(Tiers tiers, List<String> models)
      throws IOException, InterruptedException {
    for (String model : models) {
      if (!tiers.sitesServing(model).equals(Set.of(Tiers.PLANT))) {
        return false;
      }
    }
    return true;
  }
}
