// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

/**
 * Decides whether an engine has queued requests: it repeatedly had over twice as many as it may
 * ever have run at once. The test is strict, since a wrong verdict delays clients. Not thread-safe.
 */
final class QueueEvidence {
  /** The fewest answers that give a verdict. Also the fewest requests that count as a queue. */
  private static final int MIN_REQUESTS = 4;

  /** The fewest answers after which an old count is forgotten. */
  private static final int MIN_WINDOW = 16;

  /** A verdict lapses after this time: with shorter prompts, an engine may run more at once. */
  private static final long MEMORY_NANOS = 600_000_000_000L;

  /** The most requests that may have run at once, among recent requests. */
  private int mostRunning = 1;

  /** The answers to requests far beyond {@link #mostRunning} since it last rose. */
  private int farBeyond;

  /**
   * The number of answers beyond {@link #mostRunning} in the current window, and their best count.
   */
  private int windowAnswers;

  private int mostInWindow;

  /** The value of {@link #mostRunning} at the verdict; 0 without one. */
  private int seenAt;

  private long confirmedNanos;

  /** Whether requests had to wait at the node since the latest answer. */
  private boolean heldBack;

  /** Records that a request had to wait at the node. A verdict does not lapse while some do. */
  void onHeldBack() {
    heldBack = true;
  }

  /** Records that so many requests may have run at once. Far more refute a verdict. */
  void onRunning(int count) {
    mostInWindow = Math.max(mostInWindow, count);
    if (count > mostRunning) {
      mostRunning = count;
      farBeyond = 0;
    }
    if (count > 2 * seenAt + MIN_REQUESTS) {
      seenAt = 0;
    }
  }

  /** Records the answer to a request that made {@code position} requests at the engine. */
  void onAnswered(long nowNanos, int position) {
    // Requests of a burst may arrive out of order, which makes a count too high.
    if (position >= mostRunning && ++windowAnswers >= Math.max(MIN_WINDOW, mostRunning)) {
      mostRunning = Math.max(1, mostInWindow);
      windowAnswers = 0;
      mostInWindow = 0;
    }
    if (isSeen(nowNanos)) {
      confirmedNanos = heldBack || position > seenAt ? nowNanos : confirmedNanos;
      heldBack = false;
    } else if (position >= Math.max(2 * mostRunning, mostRunning + MIN_REQUESTS)
        && ++farBeyond >= Math.max(MIN_REQUESTS, mostRunning / 2)) {
      seenAt = mostRunning;
      confirmedNanos = nowNanos;
      farBeyond = 0;
    }
  }

  boolean isSeen(long nowNanos) {
    return seenAt > 0 && nowNanos - confirmedNanos < MEMORY_NANOS;
  }
}
