// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SitePlannerTest {
  private static final double NONE = Double.POSITIVE_INFINITY;

  /** Three places on a line, 40 ms apart, each with a candidate. The middle one is the dearest. */
  private static SiteProblem line(BitSet existing) {
    float[][] millis = {{1, 40, 80}, {40, 1, 40}, {80, 40, 1}};
    return new SiteProblem(new double[] {5, 1, 4}, new double[] {2, 5, 2}, existing, millis);
  }

  private static int[] choose(SiteProblem problem, SiteGoal goal) {
    return new SitePlanner(problem, goal, new SplittableRandom(1)).choose().stream().toArray();
  }

  @Test
  void prefersTwoCheapSitesToOneDearSite() {
    assertThat(choose(line(new BitSet()), new SiteGoal(50, 1, NONE, false))).containsExactly(0, 2);
  }

  @Test
  void spendsABudgetWhereTheDemandIs() {
    assertThat(choose(line(new BitSet()), new SiteGoal(NONE, 1, 3, false))).containsExactly(0);
  }

  @Test
  void addsSitesToSurviveALoss() {
    assertThat(choose(line(new BitSet()), new SiteGoal(50, 1, NONE, true)))
        .containsExactly(0, 1, 2);
  }

  @Test
  void keepsAnExistingSite() {
    SiteProblem problem = line(BitSet.valueOf(new long[] {0b010}));
    assertThat(choose(problem, new SiteGoal(50, 1, NONE, false))).containsExactly(1);
  }
}
