// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.plan;

import java.util.Arrays;
import java.util.BitSet;

/**
 * A set of sites under construction. The set knows the three best sites of each place, so one pass
 * over the places rates an addition or a removal, the loss of any site included.
 */
final class ChosenSites {
  /** The cost of a place that no site may serve. It exceeds any sum of other costs. */
  private static final double UNSERVED = 1e5;

  /** Lets the round trip break ties between plans with the same share, within the tolerance. */
  private static final double TIE_PER_MILLI = 1e-14;

  private static final int RANKS = 3;
  private static final int NONE = -1;

  private final boolean surviving;

  /** For each candidate and place: the place's share of the mean round trip, or of the misses. */
  private final double[][] costs;

  private final BitSet sites = new BitSet();
  private final int[][] ranked;
  private final double[][] rankedCosts;
  private final double[] losses;

  /**
   * The rating of a set; lower is better.
   *
   * @param cost the sum of the places' costs; if the goal asks, after the worst loss
   * @param guide a cost for greedy steps, which falls even if the worst loss stays the same
   */
  record Rating(double cost, double guide) {}

  ChosenSites(SiteProblem problem, SiteGoal goal) {
    this.surviving = goal.surviving();
    this.costs = new double[problem.candidates()][problem.places()];
    for (int site = 0; site < costs.length; site++) {
      for (int place = 0; place < problem.places(); place++) {
        double millis = problem.millis(site, place);
        double missed = (millis > goal.millis() ? 1 : 0) + TIE_PER_MILLI * millis;
        costs[site][place] =
            Double.isInfinite(millis)
                ? UNSERVED
                : problem.share(place) * (goal.hasLatency() ? missed : millis);
      }
    }
    this.ranked = new int[RANKS][problem.places()];
    this.rankedCosts = new double[RANKS][problem.places()];
    this.losses = new double[problem.candidates()];
    set(problem.existing());
  }

  BitSet sites() {
    return (BitSet) sites.clone();
  }

  boolean contains(int site) {
    return sites.get(site);
  }

  void set(BitSet chosen) {
    sites.clear();
    for (int rank = 0; rank < RANKS; rank++) {
      Arrays.fill(ranked[rank], NONE);
      Arrays.fill(rankedCosts[rank], UNSERVED);
    }
    chosen.stream().forEach(this::add);
  }

  void add(int site) {
    sites.set(site);
    double[] own = costs[site];
    for (int place = 0; place < own.length; place++) {
      for (int rank = RANKS - 1; rank >= 0 && own[place] < rankedCosts[rank][place]; rank--) {
        if (rank + 1 < RANKS) {
          ranked[rank + 1][place] = ranked[rank][place];
          rankedCosts[rank + 1][place] = rankedCosts[rank][place];
        }
        ranked[rank][place] = site;
        rankedCosts[rank][place] = own[place];
      }
    }
  }

  void remove(int site) {
    BitSet others = sites();
    others.clear(site);
    set(others);
  }

  Rating rate() {
    return rateWithout(Integer.MAX_VALUE);
  }

  Rating rateWith(int site) {
    double[] own = costs[site];
    double[] best = rankedCosts[0];
    double sum = 0;
    if (!surviving) {
      for (int place = 0; place < own.length; place++) {
        sum += own[place] < best[place] ? own[place] : best[place];
      }
      return new Rating(sum, sum);
    }
    for (int place = 0; place < own.length; place++) {
      sum +=
          own[place] < best[place]
              ? serve(site, own[place], best[place])
              : serve(ranked[0][place], best[place], Math.min(own[place], rankedCosts[1][place]));
    }
    return rating(sum);
  }

  Rating rateWithout(int site) {
    double sum = 0;
    for (int place = 0; place < ranked[0].length; place++) {
      int first = ranked[0][place] == site ? 1 : 0;
      int second = first == 1 || ranked[1][place] == site ? 2 : 1;
      sum += serve(ranked[first][place], rankedCosts[first][place], rankedCosts[second][place]);
    }
    return rating(sum);
  }

  /** Notes what the loss of the site would add to a place's cost, and returns that cost. */
  private double serve(int site, double cost, double fallbackCost) {
    if (surviving && site != NONE) {
      losses[site] += fallbackCost - cost;
    }
    return cost;
  }

  private Rating rating(double sum) {
    double worst = 0;
    double all = 0;
    for (double loss : losses) {
      worst = Math.max(worst, loss);
      all += loss;
    }
    Arrays.fill(losses, 0);
    return new Rating(sum + worst, sum + worst / 2 + all / 4);
  }
}
