// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import io.rhizome.node.policy.resources.Shape.Point;

/** A rectangle in fractions of the frame's width and height. */
public record Box(double left, double top, double right, double bottom) {
  /** Keeps an anchor off the frame's edge, so that a zone that reaches the edge contains it. */
  private static final double INSET = 0.001;

  private static final double EDGE = 0.005;

  static Box around(double x, double y, double width, double height) {
    return new Box(x - width / 2, y - height / 2, x + width / 2, y + height / 2);
  }

  double width() {
    return right - left;
  }

  double height() {
    return bottom - top;
  }

  double centreX() {
    return (left + right) / 2;
  }

  double centreY() {
    return (top + bottom) / 2;
  }

  boolean hasArea() {
    return width() > 0 && height() > 0 && Double.isFinite(area());
  }

  /** True if the box touches the frame's edge, so that a part of its object may be out of view. */
  boolean isCut() {
    return Math.min(left, top) < EDGE || Math.max(right, bottom) > 1 - EDGE;
  }

  double area() {
    return width() * height();
  }

  /** The side of a square with the same area. It is the unit of an object's speed and jitter. */
  double size() {
    return Math.sqrt(area());
  }

  /** The bottom centre, where an object touches the ground. Zones, masks and lines test it. */
  Point anchor() {
    return new Point(inset(centreX()), inset(bottom));
  }

  private static double inset(double fraction) {
    return Math.max(INSET, Math.min(1 - INSET, fraction));
  }

  /** Returns the intersection over the union (IoU), from 0 to 1. */
  double overlap(Box other) {
    double width = Math.min(right, other.right) - Math.max(left, other.left);
    double height = Math.min(bottom, other.bottom) - Math.max(top, other.top);
    double shared = Math.max(0, width) * Math.max(0, height);
    return shared / (area() + other.area() - shared);
  }
}
