// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import java.util.Iterator;
import java.util.LinkedHashSet;

/**
 * An LRU cache of prompt blocks. A block is a hit only if the whole prompt up to the end of the
 * block matches.
 */
final class PrefixCache {
  static final int CHARS_PER_TOKEN = 4;
  private static final int BLOCK_TOKENS = 16;
  private static final int BLOCK_CHARS = BLOCK_TOKENS * CHARS_PER_TOKEN;

  private final int blocks;

  /** The hashes of prompt prefixes that end at a block boundary, least recently used first. */
  private final LinkedHashSet<Long> hashes = new LinkedHashSet<>();

  PrefixCache(int tokens) {
    this.blocks = tokens / BLOCK_TOKENS;
  }

  /** Caches a prompt and returns the number of leading tokens that were already cached. */
  int put(String prompt) {
    int cached = 0;
    boolean known = true;
    long hash = 0;
    for (int end = BLOCK_CHARS; end <= prompt.length(); end += BLOCK_CHARS) {
      hash = hash * 1_000_003 + prompt.substring(end - BLOCK_CHARS, end).hashCode();
      known &= hashes.remove(hash);
      cached += known ? BLOCK_TOKENS : 0;
      hashes.add(hash);
    }
    for (Iterator<Long> oldest = hashes.iterator(); hashes.size() > blocks; ) {
      oldest.next();
      oldest.remove();
    }
    return cached;
  }
}
