// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.plan.Tariff;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The port to the prices of sites and to what they offer a job. Thread-safe. */
public interface Market {
  /** A mesh without prices, in which no site makes an offer. */
  Market NONE = spec -> Optional.of(List.of());

  /**
   * The measured cost of one item.
   *
   * @param itemBytes the mean size of the items that were measured
   */
  record Sample(double runSeconds, long itemBytes, long resultBytes) {
    public static final Sample NONE = new Sample(0, 0, 0);

    /**
     * Estimates a job's mean item from items whose chance to be drawn grew with their size. Their
     * mean time for a byte is that of the job, however the run time depends on the size.
     *
     * @param drawn in the order of their runs; not empty. The first run of a model is often slow,
     *     so it counts as no slower than the slowest other one.
     */
    public static Sample ofMeanItem(List<Sample> drawn, long meanBytes) {
      List<Sample> scaled = drawn.stream().map(item -> item.scaledTo(meanBytes)).toList();
      double slowest =
          scaled.stream().skip(1).mapToDouble(Sample::runSeconds).max().orElse(Double.MAX_VALUE);
      return new Sample(
          scaled.stream().mapToDouble(item -> Math.min(slowest, item.runSeconds())).sum()
              / scaled.size(),
          meanBytes,
          scaled.stream().mapToLong(Sample::resultBytes).sum() / scaled.size());
    }

    /** Returns the cost of an item of another size, in proportion. */
    public Sample scaledTo(long bytes) {
      double factor = (double) bytes / Math.max(1, itemBytes);
      return new Sample(runSeconds * factor, bytes, Math.round(resultBytes * factor));
    }

    /** Returns whether the measured items were within a factor of two of this size. */
    boolean resembles(long bytes) {
      return runSeconds > 0 && itemBytes <= 2 * bytes && bytes <= 2 * itemBytes;
    }
  }

  /** A site's ability to take items. */
  enum Standing {
    /** The site has the model loaded. */
    LOADED,
    /** Placement would load the model there. */
    LOADABLE,
    /** The site answered before, but does not now. Its quote is the last one. */
    LOST,
    /** Policy, a cap or the site's state rules it out. */
    EXCLUDED
  }

  /**
   * A site's offer for one job.
   *
   * @param reason why the site is lost or excluded
   * @param workers the items that it runs at once
   * @param nodes its nodes that may start items
   * @param ofJobs measured on the latest items of any job for the model there
   * @param meanRunSeconds measured on all requests for the model there; 0 if it had none
   * @param modelBytes the size of the model if its files must move there, else 0
   * @param modelCost the price of that transfer
   * @param remainingBytes the rest of the monthly cap of the link to it
   */
  record Quote(
      String site,
      Standing standing,
      String reason,
      int workers,
      int nodes,
      Sample ofJobs,
      double meanRunSeconds,
      long modelBytes,
      double modelCost,
      long remainingBytes,
      double energyWeight) {
    public static Quote excluded(String site, String reason) {
      return new Quote(site, Standing.EXCLUDED, reason, 1, 1, Sample.NONE, 0, 0, 0, 0, 0);
    }

    /** Returns this quote as that of a lost site, unless the site is excluded anyway. */
    public Quote lost(String why) {
      return standing == Standing.EXCLUDED
          ? this
          : new Quote(
              site,
              Standing.LOST,
              why,
              workers,
              nodes,
              ofJobs,
              meanRunSeconds,
              modelBytes,
              modelCost,
              remainingBytes,
              energyWeight);
    }

    boolean isUsable() {
      return standing == Standing.LOADED || standing == Standing.LOADABLE;
    }
  }

  /**
   * Returns a quote for each site, this one first. Empty while the first answers are awaited, which
   * takes seconds at most. Does not block.
   */
  Optional<List<Quote>> quotes(JobSpec spec);

  /** Returns the name of this node's site. */
  default String home() {
    return "";
  }

  /** Returns whether any site or link has a price. */
  default boolean hasPrices() {
    return false;
  }

  default Tariff tariff(String site) {
    return Tariff.flat(0);
  }

  /** Returns the price of moving bytes between this site and another. */
  default double transferCost(String site, double bytes) {
    return 0;
  }

  /**
   * Names the pool of workers that run a job's items. Two jobs delay each other only if their pools
   * have a name in common. Never empty. Does not block.
   */
  default Set<String> pool(JobSpec spec) {
    return Set.of(spec.model());
  }

  /**
   * Runs items only to measure them, so that later quotes have a sample. Blocks for seconds.
   *
   * @param drawn items for {@link Sample#ofMeanItem}; a repeated item reuses its run, unless that
   *     was the first
   * @param meanBytes the mean size of all items of the job
   */
  default void measure(Job job, List<byte[]> drawn, long meanBytes) throws InterruptedException {}

  /** Returns whether a job gets a bill. */
  default boolean meters(JobSpec spec) {
    JobPlacement wanted = spec.placement();
    return hasPrices()
        || wanted.objective() == JobPlacement.Objective.COST
        || wanted.finishBy().isPresent();
  }
}
