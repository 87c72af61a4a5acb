// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Relates the time stamps of one connection to this node's clock. Not thread-safe.
 *
 * <p>The frame that arrived earliest for its stamp counts as on time, and a frame's lag is its
 * delay beyond that. A stream that runs at half its speed for 10 s therefore lags by 5 s. The
 * camera's own delay before it sends is unknown, and is not included.
 */
final class StreamClock {
  /**
   * A camera's clock may be slower than the node's by one part in this many. Crystals are ten times
   * better.
   */
  private static final long DRIFT_PARTS = 1_000;

  private final long periodNanos;
  private boolean started;

  /** The position that the next frame gets if its stamp is of no use. */
  private long assumedNanos;

  /** Added to the stamps, so that the position goes on after they have jumped back. */
  private long shiftNanos;

  private long positionNanos;

  /** The node's time at which position 0 would have arrived without lag. */
  private long originNanos;

  private long arrivedNanos;

  /** Creates the clock of a stream whose frames are taken at this interval. */
  StreamClock(long periodNanos) {
    this.periodNanos = periodNanos;
  }

  /** Takes the next frame's stamp, which is null if it has none. Returns its position. */
  long advance(@Nullable Long stampMicros) {

    long stamped =
        stampMicros == null
            ? assumedNanos
            : TimeUnit.MICROSECONDS.toNanos(stampMicros) + shiftNanos;
    if (stamped < positionNanos) {
      shiftNanos += assumedNanos - stamped;
      stamped = assumedNanos;
    }
    positionNanos = stamped;
    assumedNanos = stamped + periodNanos;
    return positionNanos;
  }

  /** Returns the time that is left until the frame is due, for playing a file in real time. */
  long earlyNanos(long nowNanos) {
    return started ? Math.max(0, originNanos + positionNanos - nowNanos) : 0;
  }

  /** Notes the frame's arrival, and returns its lag. */
  long arrive(long nowNanos) {
    long origin = nowNanos - positionNanos;
    long allowed = originNanos + (nowNanos - arrivedNanos) / DRIFT_PARTS;
    originNanos = !started || origin - allowed < 0 ? origin : allowed;
    arrivedNanos = nowNanos;
    started = true;
    return origin - originNanos;
  }
}
