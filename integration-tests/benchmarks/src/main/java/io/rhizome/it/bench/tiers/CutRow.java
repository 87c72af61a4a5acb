// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Cuts off the cheapest site in the middle of a job that has a time to keep. */
final class CutRow implements TiersRow {

  private static final String MODEL = "nightly";
  private static final int ITEMS = 1_600;
  private static final Duration RUN_TIME = Duration.ofMillis(500);
  private static final Duration ALLOWED = Duration.ofSeconds(200);
  private static final Duration OUTAGE = Duration.ofMinutes(3);

  @Override
  public String name() {
    return "cut";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A job of %,d items of %d ms must be done in %d s. When half of them have a result, the
    cheapest site is cut off for %d s, so it returns too late. The results are checked once it is
    back. late: 1 if the last result came after the job's time. spare_s: the time that was left.
    """
        .formatted(ITEMS, RUN_TIME.toMillis(), ALLOWED.toSeconds(), OUTAGE.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(Tiers tiers, Scale scale) throws IOException, InterruptedException {
    tiers.push(MODEL, RUN_TIME);
    PlantJob job = PlantJob.cheapest(tiers, MODEL, ITEMS, ALLOWED.toSeconds() + "s");
    long dueMillis = job.submit().getFinishByMillis();
    job.awaitDone(ITEMS / 2);
    WanSite cheapest = tiers.node(Tiers.CLOUD_US).host().site();
    long spareMillis;
    cheapest.cut();
    try {
      CompletableFuture<Void> back =
          CompletableFuture.runAsync(
              cheapest::restore,
              CompletableFuture.delayedExecutor(OUTAGE.toSeconds(), TimeUnit.SECONDS));
      job.awaitDone(ITEMS);
      spareMillis = dueMillis - System.currentTimeMillis();
      back.join();
    } finally {
      cheapest.restore();
    }
    tiers.mesh().awaitMembers();
    PlantJob.Results results = job.results();
    note("the results are from " + results.bySite());
    if (results.at(Tiers.CLOUD_US) == 0) {
      throw new IllegalStateException("the site that was cut off had no part in the job");
    }
    return new Readings()
        .with("lost", results.lost())
        .with("duplicates", results.duplicates())
        .with("late", spareMillis < 0 ? 1 : 0)
        .with("spare_s", spareMillis / 1e3);
  }
}
