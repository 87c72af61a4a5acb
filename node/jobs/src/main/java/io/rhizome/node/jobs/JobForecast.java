// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.List;

/**
 * The forecast for a job's remaining items. Times are Unix milliseconds. Immutable.
 *
 * @param rest all remaining items, as planned
 * @param late true if they are not expected to have results by the job's time to finish by
 */
public record JobForecast(List<Choice> sites, Estimate rest, boolean late) {
  /** The outlook of a job that has ended or is not planned. */
  public static final JobForecast NONE = new JobForecast(List.of(), Estimate.NONE, false);

  /**
   * The cost and time of some items.
   *
   * @param endMillis 0 if there are none, or if no run time is known yet
   */
  public record Estimate(int items, double cost, long startMillis, long endMillis) {
    public static final Estimate NONE = new Estimate(0, 0, 0, 0);
  }

  /**
   * One site's part in the choice.
   *
   * @param excluded the reason why it cannot be chosen; empty if it can
   * @param needsModel true if the model must first be loaded there
   * @param alone the remaining items, if this site ran them all and began now
   * @param planned the items that the plan gives it
   */
  public record Choice(
      String site, String excluded, boolean needsModel, Estimate alone, Estimate planned) {}

  public JobForecast {
    sites = List.copyOf(sites);
  }
}
