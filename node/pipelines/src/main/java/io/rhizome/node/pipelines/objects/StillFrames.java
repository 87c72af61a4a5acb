// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.policy.resources.Shape.Point;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Recognises frames that look like the last one that ran. Not thread-safe.
 *
 * <p>If it is told what the detector found, it also learns the camera's clock. A cell belongs to an
 * overlay once small changes in or beside it have run three times, and no object moved there. Such
 * cells are ignored only while all that changes is as flat as a line of text, so an object that
 * passes under the clock is seen.
 */
public final class StillFrames {
  /** A cell is 27 by 15 pixels of a frame of 1,280 by 720, which averages a sensor's noise away. */
  private static final int SIDE = 48;

  private static final int CELLS = SIDE * SIDE;

  /** A cell has changed if its brightness, of 0 to 255, differs by more than this. */
  private static final int TOLERANCE = 8;

  /** The largest change that may be an overlay: an eighth of the height, and 4% of the area. */
  private static final int OVERLAY_ROWS = 6;

  private static final int OVERLAY_CELLS = 96;
  private static final int STRIKES = 3;

  /** A cell is watched again after this long without a change. A clock's minutes change sooner. */
  private static final long FORGET_MILLIS = 70_000;

  /** No more frames than this run at once. */
  private static final int MAX_UNEXPLAINED = 32;

  private record Change(long streamMillis, BitSet cells) {}

  private final BitSet masked = new BitSet(CELLS);
  private final int[] strikes = new int[CELLS];
  private final long[] changedMillis = new long[CELLS];

  /** The small changes whose frames have no result yet, oldest first. */
  private final Deque<Change> unexplained = new ArrayDeque<>();

  private int @Nullable [] reference;
  private boolean skipping = true;

  public StillFrames(Predicate<Point> isMasked) {
    for (int cell = 0; cell < CELLS; cell++) {
      masked.set(cell, isMasked.test(centreOf(cell)));
    }
  }

  private static Point centreOf(int cell) {
    int row = cell / SIDE;
    return new Point((cell % SIDE + 0.5) / SIDE, (row + 0.5) / SIDE);
  }

  /** Tests a frame. A changed one becomes the reference, so slow changes add up. */
  public boolean isUnchanged(Frame frame) {
    int[] cells = frame.image().brightness(SIDE, SIDE);
    int[] before = reference;
    if (before == null) {
      reference = cells;
      return false;
    }
    BitSet changed = new BitSet(CELLS);
    for (int cell = 0; cell < CELLS; cell++) {
      changed.set(cell, !masked.get(cell) && Math.abs(cells[cell] - before[cell]) > TOLERANCE);
    }
    boolean small = isSmall(changed);
    if (small) {
      noteChange(withNeighbours(changed), frame.streamMillis());
    }
    if (skipping && small && changed.stream().allMatch(cell -> strikes[cell] == STRIKES)) {
      changed.stream().forEach(cell -> before[cell] = cells[cell]);
      return true;
    }
    if (small && unexplained.size() < MAX_UNEXPLAINED) {
      unexplained.add(new Change(frame.streamMillis(), changed));
    }
    reference = cells;
    return false;
  }

  private static boolean isSmall(BitSet changed) {
    int rowsInARow = 0;
    for (int row = 0; row < SIDE && rowsInARow <= OVERLAY_ROWS; row++) {
      rowsInARow = changed.get(row * SIDE, (row + 1) * SIDE).isEmpty() ? 0 : rowsInARow + 1;
    }
    return rowsInARow <= OVERLAY_ROWS && changed.cardinality() <= OVERLAY_CELLS;
  }

  private void noteChange(BitSet cells, long streamMillis) {
    cells.stream()
        .forEach(cell -> {
          if (streamMillis - changedMillis[cell] > FORGET_MILLIS) {
            strikes[cell] = 0;
          }
          changedMillis[cell] = streamMillis;
        });
  }

  private static BitSet withNeighbours(BitSet cells) {
    BitSet wider = new BitSet(CELLS);
    cells.stream().forEach(cell -> mark(wider, cell % SIDE, cell / SIDE, cell % SIDE, cell / SIDE));
    return wider;
  }

  /** Sets a rectangle of cells, and those around it. */
  private static void mark(BitSet cells, int left, int top, int right, int bottom) {
    for (int row = clamp(top - 1); row <= clamp(bottom + 1); row++) {
      cells.set(row * SIDE + clamp(left - 1), row * SIDE + clamp(right + 1) + 1);
    }
  }

  private static int clamp(int index) {
    return Math.max(0, Math.min(SIDE - 1, index));
  }

  /** Takes the boxes that have come, gone or moved with a frame that ran. */
  void explain(long streamMillis, List<Box> moved) {
    BitSet explained = new BitSet(CELLS);
    for (Box box : moved) {
      mark(
          explained,
          cellOf(box.left()),
          cellOf(box.top()),
          cellOf(box.right()),
          cellOf(box.bottom()));
    }
    while (!unexplained.isEmpty() && unexplained.element().streamMillis() <= streamMillis) {
      Change change = unexplained.remove();
      if (change.streamMillis() == streamMillis) {
        withNeighbours(change.cells()).stream()
            .forEach(cell -> strikes[cell] = Math.min(STRIKES, strikes[cell] + 1));
      }
    }
    explained.stream().forEach(cell -> strikes[cell] = 0);
  }

  private static int cellOf(double fraction) {
    return (int) (fraction * SIDE);
  }

  /** Lets all frames run while this is false. */
  void setSkipping(boolean skipping) {
    this.skipping = skipping;
  }

  /** Forgets the reference, because it got no result. */
  public void reset() {
    reference = null;
  }
}
