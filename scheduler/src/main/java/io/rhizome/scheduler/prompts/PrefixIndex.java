// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The prefixes that a node has seen, for all models. Keeps the {@value #CAPACITY} most recently
 * added, in about 6 MB. Thread-safe.
 */
public final class PrefixIndex {
  static final int CAPACITY = 65_536;

  /** The stamp of each prefix, the oldest first. */
  private final Map<Long, Long> stamps = new LinkedHashMap<>();

  /**
   * Adds all prefixes of a prompt, or renews them.
   *
   * @param scope separates the prefixes of different models and holders
   */
  synchronized void add(int scope, Prompt prompt, long stamp) {
    Long boxed = stamp;
    // The longest go first, so that a prefix is never evicted before its continuations.
    for (int i = prompt.size() - 1; i >= 0; i--) {
      Long key = key(scope, prompt.hash(i));
      stamps.remove(key);
      stamps.put(key, boxed);
      if (stamps.size() > CAPACITY) {
        stamps.remove(stamps.keySet().iterator().next());
      }
    }
  }

  /** Returns the stamps of a prompt's prefixes, up to the first that is unknown. */
  synchronized long[] match(int scope, Prompt prompt) {
    long[] found = new long[prompt.size()];
    for (int i = 0; i < found.length; i++) {
      Long stamp = stamps.get(key(scope, prompt.hash(i)));
      if (stamp == null) {
        return Arrays.copyOf(found, i);
      }
      found[i] = stamp;
    }
    return found;
  }

  private static long key(int scope, int hash) {
    return ((long) scope << Integer.SIZE) | Integer.toUnsignedLong(hash);
  }
}
