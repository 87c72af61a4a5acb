// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.node.mesh.link.LinkProfile;
import java.util.concurrent.TimeUnit;

/**
 * Learns from late answers to pings that the link to one peer has become slower than its
 * measurements say. These take many seconds to follow. Meanwhile each ping would be overdue, and
 * cost a new connection and probes on a link that is already full. Thread-safe; reading takes no
 * lock.
 *
 * <p>An outage also ends with late answers. So a ping counts only if it was sent after the first of
 * them, and no call has been answered in the usual time since then.
 */
final class SlowLinkDetector {
  /** A slowdown ends this long after the last late answer, at the latest. */
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** With this round trip, a link's allowance grows by as much as that of a thin link. */
  private static final long MAX_RTT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The usual time of a quick call, without its round trips. */
  private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private long firstAnswerNanos;
  private volatile long endNanos;

  /** The delay of the latest late answer that counts; 0 if none does. */
  private volatile long rttNanos;

  SlowLinkDetector(long nowNanos) {
    endNanos = nowNanos;
  }

  synchronized void onLateAnswer(long nowNanos, long sentNanos) {
    if (!hasLateAnswers(nowNanos)) {
      firstAnswerNanos = nowNanos;
      rttNanos = 0;
    } else if (sentNanos - firstAnswerNanos >= 0) {
      rttNanos = Math.min(nowNanos - sentNanos, MAX_RTT_NANOS);
    }
    endNanos = nowNanos + MEMORY_NANOS;
  }

  synchronized void onCallAnswered(long nowNanos, long sentNanos, LinkProfile measured) {
    if (nowNanos - sentNanos <= QUICK_NANOS + 2 * measured.rttNanos()) {
      endNanos = nowNanos;
      rttNanos = 0;
    }
  }

  boolean hasLateAnswers(long nowNanos) {
    return nowNanos - endNanos < 0;
  }

  boolean lasts(long nowNanos) {
    return hasLateAnswers(nowNanos) && rttNanos > 0;
  }

  /** Lengthens the round trip of a link, unless it is thin and thus has the time already. */
  LinkProfile applyTo(long nowNanos, LinkProfile measured) {
    long nanos = hasLateAnswers(nowNanos) ? rttNanos : 0;
    return nanos > measured.rttNanos() && !measured.thin()
        ? new LinkProfile(measured.priced(), false, nanos, measured.rttVariationNanos())
        : measured;
  }
}
