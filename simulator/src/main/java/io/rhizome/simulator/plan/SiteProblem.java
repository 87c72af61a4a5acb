// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.plan;

import java.util.BitSet;

/** Places of demand, and the candidates for sites that may serve them. Both are known by index. */
public final class SiteProblem {
  private final double[] shares;
  private final double[] prices;
  private final BitSet existing;
  private final float[][] millis;

  /**
   * Takes over the arrays.
   *
   * @param weights the demand of each place, on any scale; the sum must be positive
   * @param existing the candidates that every plan includes
   * @param millis for each candidate, the round trip from each place; infinite if residency forbids
   *     that the candidate serves the place
   */
  public SiteProblem(double[] weights, double[] prices, BitSet existing, float[][] millis) {
    double sum = 0;
    for (double weight : weights) {
      sum += weight;
    }
    this.shares = new double[weights.length];
    for (int place = 0; place < weights.length; place++) {
      shares[place] = weights[place] / sum;
    }
    this.prices = prices;
    this.existing = existing;
    this.millis = millis;
  }

  /** The number of places of demand. */
  public int places() {
    return shares.length;
  }

  /** The number of candidates. */
  public int candidates() {
    return prices.length;
  }

  /** Returns a place's share of all demand. */
  public double share(int place) {
    return shares[place];
  }

  /** Returns the round trip; infinite if the candidate may not serve the place. */
  public double millis(int candidate, int place) {
    return millis[candidate][place];
  }

  /** Returns a candidate's price. */
  public double price(int candidate) {
    return prices[candidate];
  }

  /** Returns the sum of the sites' prices. */
  public double price(BitSet sites) {
    return sites.stream().mapToDouble(this::price).sum();
  }

  /** Returns a new set of the candidates that every plan includes. */
  public BitSet existing() {
    return (BitSet) existing.clone();
  }

  /** Returns the site that serves a place best; -1 if none may serve it. */
  public int nearest(BitSet sites, int place) {
    int nearest = -1;
    double best = Double.POSITIVE_INFINITY;
    for (int site = sites.nextSetBit(0); site >= 0; site = sites.nextSetBit(site + 1)) {
      if (millis[site][place] < best) {
        nearest = site;
        best = millis[site][place];
      }
    }
    return nearest;
  }
}
