// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.rhizome.gossip.Backoff;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a node asks for a certificate: once for each need, and ever more seldom while nobody
 * answers. Not thread-safe.
 *
 * @param <T> a need, such as a list of hosts
 */
final class CertificateRequests<T> {
  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(1), TimeUnit.MINUTES.toNanos(5));

  /** The pauses double, so those before this one add up to about as much. */
  private static final long LASTING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Predicate<T> request;
  private @Nullable T need;
  private boolean answered;
  private long pauseNanos;
  private long askedNanos;

  /** Takes the action that asks for a certificate, and returns whether it got one. */
  CertificateRequests(Predicate<T> request) {
    this.request = request;
  }

  /** Asks if that is due. An answer may lack some of the hosts, and is final all the same. */
  void tick(long nowNanos, T wanted) {
    if (!wanted.equals(need)) {
      need = wanted;
      pauseNanos = 0;
    } else if (answered || nowNanos - askedNanos < pauseNanos) {
      return;
    }
    askedNanos = nowNanos;
    pauseNanos = PAUSE_NANOS.next(pauseNanos);
    answered = request.test(wanted);
  }

  /** Notes that the certificate lacks nothing, so that the next need is a new one. */
  void reset() {
    need = null;
  }

  /** Returns whether the requests for the present need have failed for about two minutes. */
  boolean keepFailing() {
    return !answered && pauseNanos >= LASTING_PAUSE_NANOS;
  }
}
