// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.store.Chunker;
import io.rhizome.store.PartialFile;

/**
 * Limits the bytes that are requested over one path, so that they build only a short queue. Other
 * traffic on the path then hardly waits.
 *
 * <p>As in LEDBAT (RFC 6817), the shortest round trip is that of the empty path, and the rest of a
 * round trip is time in a queue. The window is what the path delivers in the shortest round trip
 * plus the target: 20 ms and the time of three packets. At 20 Mbit/s and 100 ms that is 305 kB; at
 * 64 kbit/s and 800 ms it is 11 kB. Each round uses its best sample, so one lost packet or a pause
 * of the process does not count as a queue. Not thread-safe.
 */
final class DelayWindow {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final long TARGET_NANOS = 20_000_000L;
  private static final int TARGET_BYTES = 3 * 1_500;
  private static final long RANGE_NANOS = 25_000_000L;

  /**
   * The ranges into which a window is split at most, before they are rounded down to blocks. Each
   * request costs about 400 bytes, which would add a tenth to a download over a fast satellite
   * link. A range then takes a sixteenth of the round trip.
   */
  private static final int MAX_RANGES = 16;

  /** Requests may be this far ahead of their pace, so a fast link needs no timer. */
  private static final long BURST_NANOS = 15_000_000L;

  private static final int MIN_BYTES = 2 * PartialFile.BLOCK_BYTES;
  private static final int FIRST_BYTES = 4 * PartialFile.BLOCK_BYTES;
  private static final int ROUND_SAMPLES = 4;

  /** The shortest round trip is forgotten after two such periods, since routes change. */
  private static final long BASE_PERIOD_NANOS = 300_000_000_000L;

  private static final long PEAK_PERIOD_NANOS = 10_000_000_000L;
  private static final long LEAST_RANGE_NANOS = 20_000_000L;
  private static final long LEAST_RANGE_MAX_BYTES = 256 << 10;

  private final long maxBytes;

  /** The highest recent rate, negated. */
  private final RecentMinimum peak;

  private long window = FIRST_BYTES;
  private long pacedUntil;
  private long inFlight;
  private long delivered;
  private boolean slowStart = true;
  private final RecentMinimum base;
  private long latency;
  private double earlierRate;
  private double roundRate;
  private long roundLatency = Long.MAX_VALUE;
  private long roundExcused = Long.MAX_VALUE;
  private long earlierExcused;
  private long roundAt;
  private int roundSamples;

  /** A request that is in flight. */
  record Flight(int bytes, long sentAt, long deliveredBefore) {}

  DelayWindow(long maxBytes, long nowNanos) {
    this.maxBytes = maxBytes;
    this.base = new RecentMinimum(BASE_PERIOD_NANOS, nowNanos);
    this.roundAt = nowNanos;
    this.pacedUntil = nowNanos;
    this.peak = new RecentMinimum(PEAK_PERIOD_NANOS, nowNanos);
  }

  /** The bytes that may still be requested; the last request may exceed them. */
  long room() {
    return window - inFlight;
  }

  long inFlight() {
    return inFlight;
  }

  /** The recent rate in bytes per second; 0 before the first answer. */
  double rate() {
    return Math.max(earlierRate, roundRate);
  }

  /** The time that the latest answer took; 0 before the first. */
  long latencyNanos() {
    return latency;
  }

  /** The time that the path needs for some bytes; 0 before the first answer. */
  long nanosFor(long bytes) {
    return rate() == 0 ? 0 : (long) (bytes / rate() * NANOS_PER_SECOND);
  }

  /** The rate of the smallest window in bytes per second; 0 before the first round trip. */
  double leastRate() {
    return latency == 0 ? 0 : MIN_BYTES * NANOS_PER_SECOND / latency;
  }

  /** The size of a request that is short beside the target. Busy nodes get fewer, larger ones. */
  long rangeBytes() {
    long byRate = (long) (rate() * (RANGE_NANOS + earlierExcused) / NANOS_PER_SECOND);
    long least = Math.max(leastRangeBytes(), window / MAX_RANGES);
    return Math.min(Chunker.MAX_BYTES, Math.min(Math.max(byRate, least), window / 2));
  }

  /**
   * The range that the path has lately carried in little time. A busy processor delays answers as a
   * queue does, and smaller ranges would only give it more work.
   */
  private long leastRangeBytes() {
    double peakRate = Math.max(0, -peak.get());
    return Math.min(
        LEAST_RANGE_MAX_BYTES, (long) (peakRate * LEAST_RANGE_NANOS / NANOS_PER_SECOND));
  }

  /**
   * The time until the next request may go out. Requests are spread over the round trip, because a
   * whole window at once would wait in the queue of the slowest link.
   */
  long pauseNanos(long nowNanos) {
    return Math.max(0, pacedUntil - nowNanos - BURST_NANOS);
  }

  Flight send(long nowNanos, int bytes) {
    // In slow start, the window doubles within a round trip.
    long windowNanos = latency == 0 ? 0 : base.get() / (slowStart ? 2 : 1);
    long share = windowNanos * Math.min(bytes, window) / window;
    pacedUntil = nowNanos + Math.max(0, pacedUntil - nowNanos) + share;
    inFlight += bytes;
    return new Flight(bytes, nowNanos, delivered);
  }

  void onLost(Flight flight) {
    inFlight -= flight.bytes();
  }

  /** Starts over after a failure, since the path may have changed. */
  void restart() {
    window = FIRST_BYTES;
    slowStart = true;
  }

  /** Takes the round trip of any message on the path into account. */
  void onRoundTrip(long nowNanos, long nanos) {
    latency = Math.max(1, nanos);
    base.add(nowNanos, latency);
  }

  /**
   * Handles an answer.
   *
   * @param elsewhere the time that the request waited on its way, or that it or its answer waited
   *     for a processor. Fewer bytes would not shorten those queues, so it counts as part of the
   *     empty path.
   */
  void onAnswer(long nowNanos, Flight flight, long elsewhere) {
    boolean limiting = 2 * inFlight >= window;
    inFlight -= flight.bytes();
    delivered += flight.bytes();
    onRoundTrip(nowNanos, nowNanos - flight.sentAt());
    double sample = (delivered - flight.deliveredBefore()) * NANOS_PER_SECOND / latency;
    roundRate = Math.max(roundRate, sample);
    peak.add(nowNanos, (long) -sample);
    long excused = Math.min(elsewhere, latency - base.get());
    roundLatency = Math.min(roundLatency, latency - excused);
    roundExcused = Math.min(roundExcused, excused);
    if (slowStart && limiting && latency - excused <= allowedNanos()) {
      window = Math.min(maxBytes, window + flight.bytes());
    }
    roundSamples++;
    if (roundSamples >= ROUND_SAMPLES && nowNanos - roundAt >= base.get() + TARGET_NANOS) {
      endRound(nowNanos);
    }
  }

  /** The round trip with a queue of the target's length. */
  private long allowedNanos() {
    return base.get() + TARGET_NANOS + nanosFor(TARGET_BYTES);
  }

  private void endRound(long nowNanos) {
    long fitting = (long) (roundRate * (allowedNanos() + roundExcused) / NANOS_PER_SECOND);
    if (roundLatency > allowedNanos()) {
      slowStart = false;
      window = Math.max(window / 2, Math.min(window, fitting));
    } else {
      window = Math.max(window, Math.min(2 * window, fitting));
    }
    window = Math.min(maxBytes, Math.max(window, Math.max(MIN_BYTES, 2 * leastRangeBytes())));
    earlierRate = roundRate;
    earlierExcused = roundExcused;
    roundRate = 0;
    roundExcused = Long.MAX_VALUE;
    roundLatency = Long.MAX_VALUE;
    roundSamples = 0;
    roundAt = nowNanos;
  }
}
