// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits failed authentications per address to a burst of {@value #BURST}, then {@value
 * #PER_SECOND} a second. IPv6 addresses are grouped by /64, the prefix of one customer.
 * Thread-safe.
 */
final class AuthFailureLimiter {
  static final int BURST = 20;
  static final int PER_SECOND = 1;
  static final int MAX_ADDRESSES = 4096;

  private static final int PREFIX_BYTES = 8;
  private static final int SWEPT_AT_ONCE = 8;

  private final Map<ByteBuffer, TokenBucket> buckets = new LinkedHashMap<>(16, 0.75f, true);
  /*
   * Avoids locking until the first failure.
   */
  private volatile boolean anyFailure;

  /** Returns whether an address has exceeded its limit. */
  boolean exhausted(InetAddress from, long nowNanos) {
    if (!anyFailure) {
      return false;
    }
    synchronized (this) {
      TokenBucket bucket = buckets.get(prefix(from));
      return bucket != null && !bucket.hasToken(nowNanos);
    }
  }

  /** Records a failure from an address. */
  synchronized void add(InetAddress from, long nowNanos) {
    sweep(nowNanos);
    boolean _ =
        buckets
            .computeIfAbsent(prefix(from), prefix -> new TokenBucket(PER_SECOND, BURST, nowNanos))
            .tryAcquire(nowNanos);
    if (buckets.size() > MAX_ADDRESSES) {
      removeEldest();
    }
    anyFailure = true;
  }

  /** Returns the number of tracked addresses. */
  synchronized int size() {
    return buckets.size();
  }

  /** Evicts the oldest buckets if they have refilled. */
  private void sweep(long nowNanos) {
    Iterator<TokenBucket> eldest = buckets.values().iterator();
    for (int i = 0; i < SWEPT_AT_ONCE && eldest.hasNext(); i++) {
      if (!eldest.next().full(nowNanos)) {
        return;
      }
      eldest.remove();
    }
  }

  private void removeEldest() {
    Iterator<TokenBucket> eldest = buckets.values().iterator();
    eldest.next();
    eldest.remove();
  }

  private static ByteBuffer prefix(InetAddress from) {
    byte[] address = from.getAddress();
    return ByteBuffer.wrap(
        from instanceof Inet6Address ? Arrays.copyOf(address, PREFIX_BYTES) : address);
  }
}
