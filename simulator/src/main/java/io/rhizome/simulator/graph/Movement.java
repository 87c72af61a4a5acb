// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.graph;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Turns the movement of sites in a plane into contacts: two sites have a link while they are in
 * range.
 */
public final class Movement {
  /** Contacts begin and end at whole seconds. */
  private static final long STEP_NANOS = 1_000_000_000L;

  /** About a minute of work. */
  private static final double MAX_DISTANCES = 2e10;

  private Movement() {}

  /** A position, in the unit of the range. */
  public record Point(double x, double y) {}

  /** The course of one site. */
  public interface Track {
    /** Returns the position at a time. */
    Point at(long nanos);

    /**
     * Returns the track that goes straight from each position to the next, and rests before the
     * first and after the last.
     */
    static Track through(NavigableMap<Long, Point> positions) {
      return nanos -> {
        Map.Entry<Long, Point> before = positions.floorEntry(nanos);
        Map.Entry<Long, Point> after = positions.higherEntry(nanos);
        if (before == null || after == null) {
          return (before == null ? positions.firstEntry() : before).getValue();
        }
        double share = (double) (nanos - before.getKey()) / (after.getKey() - before.getKey());
        Point from = before.getValue();
        Point to = after.getValue();
        return new Point(
            from.x() + share * (to.x() - from.x()), from.y() + share * (to.y() - from.y()));
      };
    }
  }

  /** Returns the contacts from time 0 to {@code endNanos}. Those of the end remain. */
  public static Graph contacts(Map<String, Track> tracks, double range, long endNanos) {
    List<String> names = List.copyOf(tracks.keySet());
    Graph.Builder graph = new Graph.Builder();
    names.forEach(graph::addSite);
    int sites = names.size();
    if (sites / 2.0 * sites * endNanos / STEP_NANOS > MAX_DISTANCES) {
      throw new IllegalArgumentException(
          "%d sites cannot move for %d s; use fewer sites or a shorter time"
              .formatted(sites, endNanos / STEP_NANOS));
    }
    // The start of each pair's current contact; -1 for none.
    long[] sinceNanos = new long[sites * sites];
    Arrays.fill(sinceNanos, -1);
    for (long step = 0; step * STEP_NANOS < endNanos + STEP_NANOS; step++) {
      long nanos = step * STEP_NANOS;
      Point[] points = tracks.values().stream().map(track -> track.at(nanos)).toArray(Point[]::new);
      for (int one = 0; one < sites; one++) {
        for (int other = 0; other < one; other++) {
          double x = points[one].x() - points[other].x();
          double y = points[one].y() - points[other].y();
          boolean inRange = x * x + y * y <= range * range;
          int pair = one * sites + other;
          if (inRange && sinceNanos[pair] < 0) {
            sinceNanos[pair] = nanos;
          }
          if (sinceNanos[pair] >= 0 && (!inRange || nanos >= endNanos)) {
            graph.addLink(
                names.get(other),
                names.get(one),
                sinceNanos[pair],
                inRange ? Link.FOR_EVER : nanos,
                Link.Quality.DEFAULT);
            sinceNanos[pair] = -1;
          }
        }
      }
    }
    return graph.build();
  }
}
