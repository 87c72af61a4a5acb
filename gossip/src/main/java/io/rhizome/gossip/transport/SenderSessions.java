// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import io.rhizome.gossip.NodeId;
import java.util.Arrays;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The sessions under one mesh key or under pair keys, one per sender process. Evicts the least
 * recently used.
 */
final class SenderSessions {
  private static final int MAX_SENDERS = 8_192;

  /** Keeps one member from evicting the replay windows of all others. */
  static final int MAX_PER_SENDER = 8;

  private final LongObjectMap<Source> byPrefix = new LongObjectHashMap<>();
  private int count;
  private long clock;

  /** The key and replay window of one sender process. */
  static final class Source {
    final NodeId sender;
    final SecretKeySpec key;
    final ReplayWindow window = new ReplayWindow();
    private final byte[] boot;
    private @Nullable Source other;
    private long lastUsed;

    Source(NodeId sender, byte[] boot, SecretKeySpec key) {
      this.sender = sender;
      this.boot = boot;
      this.key = key;
    }
  }

  /** Returns the session that a packet header names, or null. */
  @Nullable Source find(NodeId sender, byte[] boot) {
    Source source = byPrefix.get(sender.prefix());
    while (source != null && !(source.sender.equals(sender) && Arrays.equals(source.boot, boot))) {
      source = source.other;
    }
    if (source != null) {
      source.lastUsed = clock++;
    }
    return source;
  }

  /** Adds a session. Call only after authentication, so that outsiders cannot evict members. */
  void remember(Source source) {
    source.lastUsed = clock++;
    source.other = byPrefix.put(source.sender.prefix(), source);
    count++;
    int own = 0;
    Source oldest = source;
    for (Source next = source; next != null; next = next.other) {
      own++;
      oldest = next.lastUsed < oldest.lastUsed ? next : oldest;
    }
    if (own > MAX_PER_SENDER) {
      remove(oldest);
      count--;
    } else if (count > MAX_SENDERS) {
      forgetOldest();
    }
  }

  private void forgetOldest() {
    Source oldest = null;
    for (Source first : byPrefix.values()) {
      for (Source next = first; next != null; next = next.other) {
        oldest = oldest == null || next.lastUsed < oldest.lastUsed ? next : oldest;
      }
    }
    if (oldest != null) {
      remove(oldest);
      count--;
    }
  }

  private void remove(Source evicted) {
    long prefix = evicted.sender.prefix();
    Source rest = evicted.other;
    Source first = byPrefix.get(prefix);
    for (Source next = first; next != null; next = next.other) {
      if (next.other == evicted) {
        next.other = rest;
      }
    }
    if (first == evicted && rest == null) {
      byPrefix.remove(prefix);
    } else if (first == evicted) {
      byPrefix.put(prefix, rest);
    }
  }
}
