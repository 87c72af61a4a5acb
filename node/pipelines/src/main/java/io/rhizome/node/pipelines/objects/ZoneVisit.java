// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import io.rhizome.node.policy.resources.Shape;
import io.rhizome.node.policy.resources.Shape.Point;

/**
 * Decides whether one object is in one zone. The answer changes after three frames in a row that
 * contradict it, or after two that are a second apart. An object that is inside stays so within a
 * margin around the zone, so one that stands on the edge does not come and go. Not thread-safe.
 */
final class ZoneVisit {
  private static final int FRAMES = 3;
  private static final long ENOUGH_MILLIS = 1_000;

  private final Shape zone;
  private boolean inside;
  private int contraryFrames;
  private long contrarySinceMillis;
  private long enteredMillis;
  private long lastInsideMillis;

  ZoneVisit(Shape zone) {
    this.zone = zone;
  }

  /** Continues the visit that an earlier run saw. */
  void adopt(long nowMillis, long stayMillis) {
    inside = true;
    enteredMillis = nowMillis - stayMillis;
    lastInsideMillis = nowMillis;
  }

  /** Returns true if the object has entered or left. */
  boolean observe(Point anchor, double margin, long nowMillis) {
    boolean there = zone.contains(anchor) || (inside && zone.distanceTo(anchor) <= margin);
    lastInsideMillis = there ? nowMillis : lastInsideMillis;
    contraryFrames = there == inside ? 0 : contraryFrames + 1;
    contrarySinceMillis = contraryFrames > 1 ? contrarySinceMillis : nowMillis;
    if (contraryFrames < FRAMES && nowMillis - contrarySinceMillis < ENOUGH_MILLIS) {
      return false;
    }
    inside = there;
    enteredMillis = there ? contrarySinceMillis : enteredMillis;
    contraryFrames = 0;
    return true;
  }

  /** Ends the visit of an object that is lost. Returns true if it was inside. */
  boolean end() {
    boolean wasInside = inside;
    inside = false;
    return wasInside;
  }

  boolean isInside() {
    return inside;
  }

  /** The time from the first to the last frame of the latest visit. */
  long stayMillis() {
    return lastInsideMillis - enteredMillis;
  }
}
