// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The recent overload rejections of one peer. Similar requests are withheld from the peer for a
 * fraction of its queue's drain time, so the queue never runs empty. A rejection costs both nodes
 * about as much as a short run, so thousands per second would add to the overload.
 *
 * <p>Requests are similar if model, priority and tenant match. The tenant matters because one with
 * few queued requests may still be admitted. Holds at most {@value #MAX_KINDS} entries.
 * Thread-safe.
 */
final class RecentRejections {
  private static final int MAX_KINDS = 256;
  private static final int QUEUE_SHARE = 4;
  private static final long MAX_NANOS = 100_000_000L;

  private final Map<Kind, Rejection> backoffs = new LinkedHashMap<>();

  private record Kind(String model, String tenant, Priority priority) {
    static Kind of(Request request) {
      return new Kind(request.model(), request.client().tenant(), request.priority());
    }
  }

  private record Rejection(long untilNanos, long retryNanos) {}

  /**
   * Records a rejection.
   *
   * @param retryNanos the retry delay that the peer reported
   * @return the time until which similar requests are withheld
   */
  synchronized long add(long nowNanos, Request request, long retryNanos, Load load) {
    // A peer's load leaves out its queued batch requests while live ones arrive. Its retry delay
    // is their wait, but a short delay may be only the least that a peer names.
    boolean hidden = request.priority() == Priority.BATCH && retryNanos >= MAX_NANOS;
    long hiddenNanos = hidden ? retryNanos : 0;
    long length = Math.min(MAX_NANOS, Math.max(load.drainNanos(), hiddenNanos) / QUEUE_SHARE);
    if (length <= 0 || retryNanos <= 0) {
      return nowNanos;
    }
    backoffs.values().removeIf(old -> old.untilNanos() - nowNanos <= 0);
    if (backoffs.size() < MAX_KINDS) {
      backoffs.put(Kind.of(request), new Rejection(nowNanos + length, retryNanos));
    }
    return nowNanos + length;
  }

  /** Returns the peer's retry delay for similar requests; 0 if the request may be sent now. */
  synchronized long retryNanos(long nowNanos, Request request) {
    Rejection last = backoffs.get(Kind.of(request));
    return last == null || last.untilNanos() - nowNanos <= 0 ? 0 : last.retryNanos();
  }
}
