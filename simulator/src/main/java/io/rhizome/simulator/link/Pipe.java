// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

/**
 * A limit on the rate of an uplink, a downlink or one direction of a link. It passes one message at
 * a time. Datagrams wait behind no message, so the next message makes up for their time.
 */
final class Pipe {
  /** Datagrams are dropped once they alone would keep the pipe busy for this long. */
  private static final long MAX_DATAGRAM_BACKLOG_NANOS = 2_000_000_000L;

  /** Keeps the times of a hopelessly thin link from overflowing. */
  private static final double LATEST_NANOS = 1e18;

  private long freeNanos;

  /** The time until which messages and datagrams together have used the rate. */
  private long bookedNanos;

  /** The time until which datagrams alone have used the rate. */
  private long datagramsNanos;

  /** Identifies the latest message. */
  private long holder = -1;

  /** Returns the time from which the next message may start. */
  long freeNanos() {
    return freeNanos;
  }

  /** Starts a message, and returns the time at which it has passed. */
  long occupy(long nowNanos, long message, double nanos) {
    holder = message;
    bookedNanos = (long) Math.min(LATEST_NANOS, Math.max(nowNanos, bookedNanos) + nanos);
    freeNanos = bookedNanos;
    return freeNanos;
  }

  /** Frees the pipe if a lost message still occupies it. */
  void release(long nowNanos, long message) {
    if (holder == message && freeNanos > nowNanos) {
      freeNanos = nowNanos;
      bookedNanos = nowNanos;
    }
  }

  /** Returns false if the pipe drops a datagram that needs this long. */
  boolean passDatagram(long nowNanos, double nanos) {
    if (datagramsNanos - nowNanos > MAX_DATAGRAM_BACKLOG_NANOS) {
      return false;
    }
    datagramsNanos = Math.max(nowNanos, datagramsNanos) + (long) nanos;
    bookedNanos = Math.max(nowNanos, bookedNanos) + (long) nanos;
    return true;
  }
}
