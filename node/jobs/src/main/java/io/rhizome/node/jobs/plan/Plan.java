// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.plan;

import java.util.List;

/**
 * Where and when a job's items run. Times are Unix milliseconds. Immutable.
 *
 * @param unplanned the items for which no site has room
 */
public record Plan(List<Share> shares, int unplanned) {
  /**
   * The items that one site runs at one price.
   *
   * @param startMillis the time from which the site may be given these items
   * @param cost includes the transfer of the model, if this share is the site's first
   */
  public record Share(String site, int items, long startMillis, long endMillis, double cost) {
    /** Returns whether the site works on these items at the given time. */
    public boolean covers(long millis) {
      return startMillis <= millis && millis < endMillis;
    }
  }

  public Plan {
    shares = List.copyOf(shares);
  }

  public double cost() {
    return shares.stream().mapToDouble(Share::cost).sum();
  }

  /** Returns the end of the last share, or 0 if there is none. */
  public long endMillis() {
    return shares.stream().mapToLong(Share::endMillis).max().orElse(0);
  }

  /** Returns the start of the first share, or 0 if there is none. */
  public long startMillis() {
    return shares.stream().mapToLong(Share::startMillis).min().orElse(0);
  }

  public int items() {
    return shares.stream().mapToInt(Share::items).sum();
  }

  /** Returns the shares of one site. */
  public Plan at(String site) {
    return new Plan(shares.stream().filter(share -> share.site().equals(site)).toList(), 0);
  }
}
