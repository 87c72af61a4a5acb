// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.util.function.IntConsumer;

/** Lets one step of a request, such as resizing an image, use the cores that are idle. */
public final class SpareCores {

  private SpareCores() {}

  /** A thread that can share its work with idle cores. */
  public interface Sharing {
    /** Implements {@link SpareCores#forEach}. */
    void share(int count, IntConsumer piece);
  }

  /**
   * Runs the pieces from 0 to {@code count - 1}, and returns when all have ended. They start in
   * order, on the calling thread and on idle cores. No core may be idle, so a piece may wait only
   * for an earlier one. After a failure no piece starts, and the earliest failure is thrown.
   */
  public static void forEach(int count, IntConsumer piece) {
    if (count > 1 && Thread.currentThread() instanceof Sharing worker) {
      worker.share(count, piece);
      return;
    }
    for (int i = 0; i < count; i++) {
      piece.accept(i);
    }
  }
}
