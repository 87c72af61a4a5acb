// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.Slice;

/**
 * Cuts a slice into steps, to find an item that crashes its node. A node stores the results of each
 * step before it begins the next, so the items of the step that a crash interrupts are the
 * suspects.
 *
 * <p>Each step rewrites all results of the slice, so steps must be few. A step is therefore a whole
 * block, except among the suspects of the last claim. For example, a crash in a step of 1,024 items
 * leads to steps of 32, and a crash in one of those to steps of one item. Steps grow again behind
 * the suspects, so such a slice takes at most 80 steps. Not thread-safe.
 */
public final class CrashSearch {
  /** The suspects are cut into this many steps. Fewer would cost more crashes. */
  private static final int PARTS = 32;

  private final int blockItems;
  private final int sliceEnd;
  private int stepItems;
  private int steps;
  private int begin;
  private int end;

  /**
   * Creates the steps of one claim.
   *
   * @param suspects the size of the step that earlier claims did not finish; 0 for none
   */
  public CrashSearch(Job job, Slice slice, int suspects) {
    this.blockItems = job.blockItems();
    this.sliceEnd = slice.first() + slice.count();
    this.stepItems = suspects == 0 ? blockItems : (suspects + PARTS - 1) / PARTS;
  }

  /** Begins a step at the first item without a result. */
  public void beginStep(int item) {
    begin = item;
    end = Math.min(sliceEnd, item + stepItems);
    if (++steps % PARTS == 0) {
      stepItems = Math.min(blockItems, stepItems * PARTS);
    }
  }

  /** Returns the number of the first item after the current step. */
  public int stepEnd() {
    return end;
  }

  public boolean isStepOfOneItem() {
    return end - begin == 1;
  }
}
