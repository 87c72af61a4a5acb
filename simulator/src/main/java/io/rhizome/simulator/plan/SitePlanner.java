// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.plan;

import io.rhizome.simulator.plan.ChosenSites.Rating;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Chooses sites for a {@link SiteGoal}. The problem is facility location, which is NP-hard, so the
 * planner searches large neighbourhoods (Shaw, CP 1998): each round drops a few sites, may force in
 * a random one, completes the set greedily, and removes what has become needless.
 */
public final class SitePlanner {
  /** The rounds of a search are this, divided by the pairs of candidates and places. */
  private static final long WORK = 400_000_000;

  private static final int MIN_ROUNDS = 50;
  private static final int MAX_ROUNDS = 3_000;
  private static final int MAX_DROPPED = 3;

  /** The search goes on from a worse plan in one of this many rounds, to leave a local optimum. */
  private static final int ROUNDS_PER_SETBACK = 20;

  /** A gain counts up to this much more, at random, so that rounds differ. */
  private static final double NOISE = 0.3;

  private final SiteProblem problem;
  private final SiteGoal goal;
  private final RandomGenerator random;
  private final ChosenSites chosen;
  private final BitSet existing;

  private record Plan(BitSet sites, double price, double cost) {}

  /** Prepares a search, whose result depends only on the arguments. */
  public SitePlanner(SiteProblem problem, SiteGoal goal, RandomGenerator random) {
    this.problem = problem;
    this.goal = goal;
    this.random = random;
    this.chosen = new ChosenSites(problem, goal);
    this.existing = problem.existing();
  }

  /** Returns the best sites found. If none reach the goal, these come nearest within the budget. */
  public BitSet choose() {
    chosen.set(existing);
    Plan best = complete(0);
    Plan current = best;
    long pairs = (long) problem.candidates() * problem.places();
    long rounds = Math.max(MIN_ROUNDS, Math.min(MAX_ROUNDS, WORK / pairs));
    for (int round = 1; round <= rounds; round++) {
      chosen.set(disturb(current.sites()));
      Plan next = complete(NOISE);
      best = isBetter(next, best) ? next : best;
      if (!isBetter(current, next) || round % ROUNDS_PER_SETBACK == 0) {
        current = next;
      } else if (round % ROUNDS_PER_SETBACK == ROUNDS_PER_SETBACK - 1) {
        current = best;
      }
    }
    return best.sites();
  }

  /**
   * Orders sites by what they gain: the existing ones, then the chosen ones, each the best addition
   * to those before it, then up to {@code further} other candidates in the same way.
   */
  public List<Integer> rank(BitSet sites, int further) {
    chosen.set(existing);
    List<Integer> order = new ArrayList<>(existing.stream().boxed().toList());
    while (order.size() < Math.min(problem.candidates(), sites.cardinality() + further)) {
      boolean planned = order.size() < sites.cardinality();
      int best = -1;
      double bestGuide = Double.POSITIVE_INFINITY;
      for (int site = 0; site < problem.candidates(); site++) {
        if (!chosen.contains(site) && sites.get(site) == planned) {
          double guide = chosen.rateWith(site).guide();
          best = guide < bestGuide ? site : best;
          bestGuide = Math.min(guide, bestGuide);
        }
      }
      chosen.add(best);
      order.add(best);
    }
    return order;
  }

  private boolean reaches(double cost) {
    return goal.hasLatency() && cost <= 1 - goal.share() + SiteGoal.TOLERANCE;
  }

  private boolean isBetter(Plan one, Plan other) {
    boolean byPrice =
        (reaches(one.cost()) && reaches(other.cost()))
            ? Math.abs(one.price() - other.price()) > SiteGoal.TOLERANCE * one.price()
            : one.cost() == other.cost();
    return byPrice ? one.price() < other.price() : one.cost() < other.cost();
  }

  private BitSet disturb(BitSet from) {
    BitSet sites = (BitSet) from.clone();
    for (int i = random.nextInt(MAX_DROPPED + 1); i > 0; i--) {
      dropOne(sites);
    }
    int forced = random.nextInt(problem.candidates());
    if (random.nextBoolean() && !sites.get(forced)) {
      while (!goal.affords(problem.price(sites) + problem.price(forced))) {
        if (!dropOne(sites)) {
          return sites;
        }
      }
      sites.set(forced);
    }
    return sites;
  }

  private boolean dropOne(BitSet sites) {
    int[] optional = sites.stream().filter(site -> !existing.get(site)).toArray();
    if (optional.length > 0) {
      sites.clear(optional[random.nextInt(optional.length)]);
    }
    return optional.length > 0;
  }

  private Plan complete(double noise) {
    // Ignoring prices in some rounds finds the plans that consist of few, dear sites.
    boolean perPrice = noise == 0 || random.nextInt(4) > 0;
    for (Rating now = chosen.rate(); !reaches(now.cost()); now = chosen.rate()) {
      int site = bestAddition(now, perPrice, noise);
      if (site < 0) {
        break;
      }
      chosen.add(site);
    }
    for (int site = dearestNeedless(noise); site >= 0; site = dearestNeedless(noise)) {
      chosen.remove(site);
    }
    return new Plan(chosen.sites(), problem.price(chosen.sites()), chosen.rate().cost());
  }

  private int bestAddition(Rating now, boolean perPrice, double noise) {
    double spent = problem.price(chosen.sites());
    int best = -1;
    double bestValue = 0;
    for (int site = 0; site < problem.candidates(); site++) {
      if (!chosen.contains(site) && goal.affords(spent + problem.price(site))) {
        double gain = now.guide() - chosen.rateWith(site).guide();
        double value =
            gain * (1 + noise * random.nextDouble()) / (perPrice ? problem.price(site) : 1);
        if (gain > 0 && value > bestValue) {
          best = site;
          bestValue = value;
        }
      }
    }
    return best;
  }

  /** Returns a site without which the plan is as good, or still reaches the goal; else -1. */
  private int dearestNeedless(double noise) {
    double cost = chosen.rate().cost();
    int dearest = -1;
    double highest = -1;
    for (int site : chosen.sites().stream().filter(site -> !existing.get(site)).toArray()) {
      double without = chosen.rateWithout(site).cost();
      double price = problem.price(site) * (1 + noise * random.nextDouble());
      if ((reaches(without) || without <= cost) && price > highest) {
        dearest = site;
        highest = price;
      }
    }
    return dearest;
  }
}
