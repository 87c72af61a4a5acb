// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.trust;

import io.rhizome.gossip.Backoff;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Decides when a node asks for its certificate: once for each set of hosts, and ever more seldom
 * while nobody has the CA's key. Not thread-safe.
 */
final class CertificateRequests {
  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(1), TimeUnit.MINUTES.toNanos(5));

  /** The pauses double, so those before this one add up to about as much. */
  private static final long LASTING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Predicate<List<String>> request;
  private List<String> hosts = List.of();
  private boolean answered;
  private long pauseNanos;
  private long askedNanos;

  /** Takes the action that asks for a certificate, and returns whether it got one. */
  CertificateRequests(Predicate<List<String>> request) {
    this.request = request;
  }

  /** Asks if that is due. An answer may lack some of the hosts, and is final all the same. */
  void tick(long nowNanos, List<String> wanted) {
    if (!wanted.equals(hosts)) {
      hosts = wanted;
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
    hosts = List.of();
  }

  /** Returns whether the requests for the present hosts have failed for about two minutes. */
  boolean keepFailing() {
    return !answered && pauseNanos >= LASTING_PAUSE_NANOS;
  }
}
