// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.graph;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.random.RandomGenerator;

/** Generates graphs, whose sites are named s1, s2 and so on. */
public final class Shapes {

  private Shapes() {}

  public static Graph line(int sites) {
    return of(sites, (lower, higher) -> higher == lower + 1);
  }

  public static Graph ring(int sites) {
    return of(sites, (lower, higher) -> higher == lower + 1 || higher == lower + sites - 1);
  }

  /** Fills the smallest square that holds the sites, row by row. */
  public static Graph grid(int sites) {
    int width = (int) Math.ceil(Math.sqrt(sites));
    return of(
        sites,
        (lower, higher) -> higher == lower + width || (higher == lower + 1 && higher % width != 0));
  }

  /**
   * Returns the grid of Boyan and Littman (1994). Most shortest paths between its halves take the
   * link from s21 to s22.
   *
   * <pre>
   * s31  o-o-o---o-o-o  s36
   *      |           |
   *      o o-o   o-o o
   *      | | |   | | |
   *      o-o-o---o-o-o
   *      | | |   | | |
   *      o-o-o   o-o-o
   *      | | |   | | |
   *      o-o-o   o-o-o
   *      | | |   | | |
   *  s1  o-o-o   o-o-o  s6
   * </pre>
   */
  public static Graph irregularGrid() {
    return of(
        6 * 6,
        (lower, higher) -> {
          int row = lower / 6;
          int column = lower % 6;
          boolean linksUp = row < 4 || column == 0 || column == 5;
          boolean linksRight =
              switch (row) {
                case 3, 5 -> true;
                case 4 -> column == 1 || column == 3;
                default -> column != 2;
              };
          return (higher == lower + 6 && linksUp)
              || (higher == lower + 1 && column < 5 && linksRight);
        });
  }

  /** Links each pair with the same chance, so that a site has so many neighbours on average. */
  public static Graph random(int sites, double neighbours, RandomGenerator random) {
    return of(sites, (lower, higher) -> random.nextDouble() * (sites - 1) < neighbours);
  }

  /**
   * Scatters sites over a square, and links those in range. All move at one speed in random
   * directions, and rebound from the sides.
   *
   * @param lifeNanos the mean life of a link; 0 if the sites rest
   */
  public static Graph geometric(
      int sites, double neighbours, long lifeNanos, long endNanos, RandomGenerator random) {
    double range = rangeFor(neighbours / (sites - 1));
    // A contact crosses a circle, whose mean chord is π r / 2, at a mean relative speed of 4 v / π.
    double speed = lifeNanos == 0 ? 0 : Math.PI * Math.PI * range / 8 / lifeNanos;
    Map<String, Movement.Track> tracks = new LinkedHashMap<>();
    for (int site = 0; site < sites; site++) {
      double x = random.nextDouble();
      double y = random.nextDouble();
      double angle = 2 * Math.PI * random.nextDouble();
      double east = speed * StrictMath.cos(angle);
      double north = speed * StrictMath.sin(angle);
      tracks.put(
          name(site),
          nanos -> new Movement.Point(rebound(x + east * nanos), rebound(y + north * nanos)));
    }
    return Movement.contacts(tracks, range, lifeNanos == 0 ? 0 : endNanos);
  }

  /** Returns the distance within which two random points of the unit square lie with a chance. */
  private static double rangeFor(double chance) {
    for (int step = 1; step <= 10_000; step++) {
      double range = step / 10_000.0;
      if (range * range * (Math.PI - 8 * range / 3 + range * range / 2) >= chance) {
        return range;
      }
    }
    return Math.sqrt(2);
  }

  private static double rebound(double coordinate) {
    return Math.abs(coordinate - 2 * Math.rint(coordinate / 2));
  }

  private static Graph of(int sites, BiPredicate<Integer, Integer> linked) {
    Graph.Builder graph = new Graph.Builder();
    for (int higher = 0; higher < sites; higher++) {
      graph.addSite(name(higher));
      for (int lower = 0; lower < higher; lower++) {
        if (linked.test(lower, higher)) {
          graph.addLink(name(lower), name(higher), Link.Quality.DEFAULT);
        }
      }
    }
    return graph.build();
  }

  private static String name(int site) {
    return "s" + (site + 1);
  }
}
