// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.plan;

/**
 * The aim of a plan: the lowest price at which a share of the demand is within a round trip, or the
 * lowest mean round trip within a budget. With both, the budget wins, and buys the largest share.
 *
 * @param millis the round trip to stay within; infinite if there is none
 * @param share the part of the demand that must be within {@code millis}
 * @param budget the highest sum of prices; infinite if there is none
 * @param surviving whether the plan is judged after the loss of whichever site hurts most
 */
public record SiteGoal(double millis, double share, double budget, boolean surviving) {
  /** Allows for the rounding of sums. */
  static final double TOLERANCE = 1e-9;

  /** Returns whether the goal has a round trip. */
  public boolean hasLatency() {
    return Double.isFinite(millis);
  }

  /** Returns whether the budget allows a price. */
  public boolean affords(double price) {
    return price <= budget * (1 + TOLERANCE);
  }

  /** Returns whether the goal has a round trip, and the service reaches it. */
  public boolean isReachedBy(SiteService service) {
    return hasLatency() && service.unserved() == 0 && service.shareWithin() >= share - TOLERANCE;
  }
}
