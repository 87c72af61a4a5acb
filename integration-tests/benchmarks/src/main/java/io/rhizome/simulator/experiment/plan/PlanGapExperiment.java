// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.plan;

import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.plan.SiteGoal;
import io.rhizome.simulator.plan.SitePlanner;
import io.rhizome.simulator.plan.SiteProblem;
import io.rhizome.simulator.plan.SiteService;
import java.util.BitSet;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Compares {@link SitePlanner} with exhaustive search on small random cases. */
public final class PlanGapExperiment {
  private static final int CANDIDATES = 12;
  private static final int PLACES = 30;

  private PlanGapExperiment() {}

  /**
   * Returns by what share the plan of one case is worse than the optimum: in price for a latency
   * goal, and in the mean round trip for a budget. Cases differ in their goal, their prices,
   * whether they have two residency zones, and whether they must survive a loss.
   */
  public static double gap(long seed) {
    RandomGenerator random = new SplittableRandom(seed);
    while (true) {
      SiteProblem problem = problem(random);
      boolean surviving = random.nextBoolean();
      double endless = Double.POSITIVE_INFINITY;
      SiteGoal goal =
          random.nextBoolean()
              ? new SiteGoal(
                  random.nextDouble(20, 80), random.nextDouble(0.7, 1), endless, surviving)
              : new SiteGoal(endless, 1, random.nextDouble(6, 30), surviving);
      double optimum = endless;
      for (long set = 1; set < 1 << CANDIDATES; set++) {
        optimum = Math.min(optimum, value(problem, goal, BitSet.valueOf(new long[] {set})));
      }
      if (optimum < endless) {
        return value(problem, goal, new SitePlanner(problem, goal, random).choose()) / optimum - 1;
      }
    }
  }

  /** Returns what the goal minimises; infinite for sites that it does not accept. */
  private static double value(SiteProblem problem, SiteGoal goal, BitSet sites) {
    if (!goal.affords(problem.price(sites))) {
      return Double.POSITIVE_INFINITY;
    }
    SiteService service = SiteService.judged(problem, goal, sites);
    if (goal.isReachedBy(service)) {
      return problem.price(sites);
    }
    return goal.hasLatency() || service.unserved() > 0
        ? Double.POSITIVE_INFINITY
        : service.meanMillis();
  }

  private static SiteProblem problem(RandomGenerator random) {
    boolean zoned = random.nextInt(3) == 0;
    Position[] places = new Position[PLACES];
    double[] weights = new double[PLACES];
    for (int place = 0; place < PLACES; place++) {
      places[place] = position(random);
      weights[place] = random.nextExponential();
    }
    float[][] millis = new float[CANDIDATES][PLACES];
    for (float[] row : millis) {
      Position site = position(random);
      for (int place = 0; place < PLACES; place++) {
        boolean forbidden = zoned && (site.longitude() < 0) != (places[place].longitude() < 0);
        // Detours make real latencies break the triangle inequality.
        double detour = random.nextDouble(1, 1.5);
        row[place] =
            forbidden
                ? Float.POSITIVE_INFINITY
                : (float) (detour * site.roundTripMillis(places[place]));
      }
    }
    double[] prices = new double[CANDIDATES];
    for (int site = 0; site < CANDIDATES; site++) {
      prices[site] = random.nextDouble(1, 8);
    }
    return new SiteProblem(weights, prices, new BitSet(), millis);
  }

  private static Position position(RandomGenerator random) {
    return new Position(random.nextDouble(10, 60), random.nextDouble(-40, 40));
  }
}
