// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import io.rhizome.node.policy.resources.Shape;
import io.rhizome.node.policy.resources.Shape.Point;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when one object crosses one line. It must be seen clear of the line on one side, pass
 * between the line's ends, and be clear on the other side in two frames. So an object that is first
 * seen beyond the line has not crossed it, nor has one that stands on it. Not thread-safe.
 */
final class LinePassage {
  private static final int FRAMES = 2;

  private final Shape line;
  private @Nullable Point previous;

  /** The sign of the offset at which the object was last clear of the line; 0 if it never was. */
  private int side;

  /** True if the latest step over the endless line was between the ends. */
  private boolean met;

  private int framesBeyond;

  LinePassage(Shape line) {
    this.line = line;
  }

  /** Returns the direction if the object has crossed. */
  Optional<String> observe(Point anchor, double margin) {
    double offset = line.offsetOf(anchor);
    if (previous != null && (line.offsetOf(previous) > 0) != (offset > 0)) {
      met = line.isMetBy(previous, anchor);
    }
    previous = anchor;
    int clearSide = Math.abs(offset) <= margin ? 0 : (int) Math.signum(offset);
    side = side == 0 ? clearSide : side;
    framesBeyond = clearSide == 0 || clearSide == side ? 0 : framesBeyond + 1;
    if (framesBeyond < FRAMES) {
      return Optional.empty();
    }
    side = clearSide;
    framesBeyond = 0;
    return met ? Optional.of(line.directions().get(side > 0 ? 1 : 0)) : Optional.empty();
  }
}
