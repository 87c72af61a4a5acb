// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import java.util.List;

/** The points of a zone, a mask or a line. Two points are a line, and more are a polygon. */
public record Shape(List<Point> points) {

  /** A place in fractions of the frame's width and height, from its top left corner. */
  public record Point(double x, double y) {
    double distanceTo(Point other) {
      return Math.hypot(x - other.x, y - other.y);
    }
  }

  /** Tests a point by the even-odd rule. A point on an edge may count as either. */
  public boolean contains(Point point) {
    boolean inside = false;
    Point from = points.get(points.size() - 1);
    for (Point to : points) {
      if ((from.y > point.y) != (to.y > point.y)
          && point.x < from.x + (point.y - from.y) / (to.y - from.y) * (to.x - from.x)) {
        inside = !inside;
      }
      from = to;
    }
    return inside;
  }

  /** Returns the distance from a point to the nearest edge. */
  public double distanceTo(Point point) {
    double nearest = Double.POSITIVE_INFINITY;
    Point from = points.get(points.size() - 1);
    for (Point to : points) {
      double share = from.equals(to) ? 0 : Math.max(0, Math.min(1, project(point, from, to)));
      nearest = Math.min(nearest, point.distanceTo(between(from, to, share)));
      from = to;
    }
    return nearest;
  }

  /** Returns the place of a point along a line: 0 at {@code from}, and 1 at {@code to}. */
  private static double project(Point point, Point from, Point to) {
    double dx = to.x - from.x;
    double dy = to.y - from.y;
    return ((point.x - from.x) * dx + (point.y - from.y) * dy) / (dx * dx + dy * dy);
  }

  private static Point between(Point from, Point to, double share) {
    return new Point(from.x + share * (to.x - from.x), from.y + share * (to.y - from.y));
  }

  /** True for a line that is at least as tall as it is wide. */
  private boolean isSteep() {
    return Math.abs(points.get(1).y - points.get(0).y)
        >= Math.abs(points.get(1).x - points.get(0).x);
  }

  /** The two directions in which a line can be crossed; the second leads to positive offsets. */
  public List<String> directions() {
    return isSteep() ? List.of("left", "right") : List.of("up", "down");
  }

  /** Returns the distance from the endless line, which is positive to its right or below it. */
  public double offsetOf(Point point) {
    Point from = points.get(0);
    double dx = points.get(1).x - from.x;
    double dy = points.get(1).y - from.y;
    double sign = isSteep() ? Math.signum(dy) : -Math.signum(dx);
    return sign * ((point.x - from.x) * dy - (point.y - from.y) * dx) / Math.hypot(dx, dy);
  }

  /** Tests whether a step from one side of a line to the other passes between the line's ends. */
  public boolean isMetBy(Point before, Point after) {
    double share = offsetOf(before) / (offsetOf(before) - offsetOf(after));
    double along = project(between(before, after, share), points.get(0), points.get(1));
    return along >= 0 && along <= 1;
  }

  /** True if all points lie on one straight line, so that a polygon has no inside. */
  boolean isFlat() {
    Point first = points.get(0);
    return points.stream()
        .filter(point -> first.distanceTo(point) > 0)
        .findFirst()
        .map(second -> new Shape(List.of(first, second)))
        .map(line -> points.stream().allMatch(point -> Math.abs(line.offsetOf(point)) < 1e-6))
        .orElse(true);
  }
}
