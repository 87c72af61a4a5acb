// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a node gives memory back. Shrinking the Java heap pauses the node, so two conditions
 * must hold for 30 seconds: the node is quiet, and it has something to give back. A node that stays
 * idle therefore pauses once. A node that gets a request now and then, as from a monitor, is never
 * quiet for so long. It shrinks after four minutes of such light work, between two requests.
 *
 * <p>Trimming the C heap stops only the threads that allocate from it meanwhile, so it is tried
 * first. It is also repeated at doubling intervals after a shrink, because the JIT compiler frees
 * its memory later. A busy node trims whenever it has grown by 32 MiB, because glibc often fails to
 * reuse the large aligned blocks that a model frees after each call. Not thread-safe.
 */
final class QuietPeriods {
  /** The time between two samples. */
  static final Duration SAMPLE_PERIOD = Duration.ofSeconds(10);

  /** The quiet samples with a surplus, in a row, that lead to a shrink. */
  private static final int SURPLUS_SAMPLES = 3;

  /** The samples of light work with a surplus, in a row, that lead to a shrink. */
  private static final int LIGHT_SAMPLES = 24;

  /** Light work has at most one request a second, so a pause seldom meets one. */
  private static final long LIGHT_REQUESTS = SAMPLE_PERIOD.toSeconds();

  /** An idle node fills its young generation now and then. More collections mean work. */
  private static final int IDLE_COLLECTIONS = 3;

  /** The growth that is worth a pause. */
  private static final long GROWTH_BYTES = 6 << 20;

  /** The growth that is worth a trim under load. A trim makes calls fault their pages in again. */
  private static final long BUSY_GROWTH_BYTES = 32 << 20;

  /**
   * A subsystem that closes, such as the job store, leaves garbage without growth. The end of this
   * many threads shows it. Pools vary by fewer.
   */
  private static final int ENDED_THREADS = 8;

  /**
   * The state of the process at one time.
   *
   * @param activeRequests the requests that run now
   * @param endedRequests the requests that have ended since the start
   * @param collections the garbage collections since the start
   * @param bytes the memory that the process takes
   * @param threads the live threads
   */
  record Sample(
      int activeRequests, long endedRequests, long collections, long bytes, int threads) {}

  /** The action that a sample calls for. */
  enum Step {
    WAIT,
    /** Returns the free pages of the C heap. */
    TRIM,
    /** Collects and shrinks the Java heap, and then trims. */
    SHRINK
  }

  private @Nullable Sample previous;
  private long samplesSinceShrink;
  private int surplusSamples;
  private int lightSamples;

  /** The least memory since the last shrink; 0 at first, because a start leaves garbage. */
  private long settledBytes;

  private int settledThreads;

  /** The least memory since the last trim or shrink. */
  private long trimmedBytes = Long.MAX_VALUE;

  /**
   * Takes the next sample. Call {@link #onTrimmed} after a trim, and {@link #onShrunk} after a
   * shrink.
   */
  Step onSample(Sample now) {
    boolean quiet = now.activeRequests() == 0 && didAtMost(0, now);
    boolean light = didAtMost(LIGHT_REQUESTS, now);
    if (previous != null && previous.threads() - now.threads() >= ENDED_THREADS) {
      // A subsystem may still be closing. A shrink now would be the last, and miss its garbage.
      surplusSamples = 0;
      lightSamples = 0;
    }
    previous = now;
    samplesSinceShrink++;
    settledBytes = Math.min(settledBytes, now.bytes());
    trimmedBytes = Math.min(trimmedBytes, now.bytes());
    surplusSamples = quiet && hasSurplus(now) ? surplusSamples + 1 : 0;
    lightSamples = light && hasSurplus(now) ? lightSamples + 1 : 0;
    if (surplusSamples >= SURPLUS_SAMPLES
        || (lightSamples >= LIGHT_SAMPLES && now.activeRequests() == 0)) {
      return Step.SHRINK;
    }
    boolean trimDue = surplusSamples > 0 || Long.bitCount(samplesSinceShrink) == 1;
    boolean grown = now.bytes() - trimmedBytes >= BUSY_GROWTH_BYTES;
    return (quiet && trimDue) || grown ? Step.TRIM : Step.WAIT;
  }

  /** Records the state that a trim has left. */
  void onTrimmed(Sample after) {
    trimmedBytes = after.bytes();
  }

  /** Records the state that a shrink has left. */
  void onShrunk(Sample after) {
    onTrimmed(after);
    previous = after;
    samplesSinceShrink = 0;
    surplusSamples = 0;
    lightSamples = 0;
    settledBytes = after.bytes();
    settledThreads = after.threads();
  }

  private boolean didAtMost(long requests, Sample now) {
    return previous != null
        && now.endedRequests() - previous.endedRequests() <= requests
        && now.collections() - previous.collections() <= IDLE_COLLECTIONS;
  }

  private boolean hasSurplus(Sample now) {
    return now.bytes() - settledBytes >= GROWTH_BYTES
        || settledThreads - now.threads() >= ENDED_THREADS;
  }
}
