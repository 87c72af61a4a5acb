// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Tells whether bytes contain one of a few ASCII words. Several layers ask that of each token of a
 * stream, so it copies nothing, and skips most bytes. Immutable.
 *
 * <p>A word of six bytes has four trigrams, so a look at every fourth trigram of a text meets each
 * occurrence. Bytes are compared only around a trigram that a word may have.
 */
public final class WordSearch {
  private static final int GRAM_BYTES = 3;
  private static final int HASH_BITS = 10;

  /** The multiplier of Fibonacci hashing. */
  private static final int GOLDEN_RATIO = 0x9e3779b9;

  private final byte[][] words;

  /** The number of trigrams in the shortest word. */
  private final int stride;

  /** The filter: a bit for the hash of each word's first {@link #stride} trigrams. */
  private final long[] grams = new long[(1 << HASH_BITS) / Long.SIZE];

  /** Creates the search for words of at least three characters. */
  public WordSearch(String... wanted) {
    words =
        Arrays.stream(wanted)
            .map(word -> word.getBytes(StandardCharsets.US_ASCII))
            .toArray(byte[][]::new);
    stride = Arrays.stream(words).mapToInt(word -> word.length).min().orElse(0) - GRAM_BYTES + 1;
    if (stride < 1) {
      throw new IllegalArgumentException("a word is too short in " + Arrays.toString(wanted));
    }
    for (byte[] word : words) {
      for (int at = 0; at < stride; at++) {
        int hash = hash(word, at);
        grams[hash / Long.SIZE] |= 1L << hash;
      }
    }
  }

  /** Returns whether a text contains any of the words. */
  public boolean isIn(byte[] text) {
    for (int at = stride - 1; at <= text.length - GRAM_BYTES; at += stride) {
      int hash = hash(text, at);
      if ((grams[hash / Long.SIZE] & 1L << hash) != 0 && hasWordFrom(text, at - stride + 1)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a word begins at one of {@link #stride} positions. */
  private boolean hasWordFrom(byte[] text, int first) {
    for (byte[] word : words) {
      for (int at = first; at < first + stride && at + word.length <= text.length; at++) {
        if (text[at] == word[0]
            && Arrays.equals(text, at, at + word.length, word, 0, word.length)) {
          return true;
        }
      }
    }
    return false;
  }

  private static int hash(byte[] bytes, int at) {
    int gram = (bytes[at] << 16) + (bytes[at + 1] << 8) + bytes[at + 2];
    return (gram * GOLDEN_RATIO) >>> (Integer.SIZE - HASH_BITS);
  }
}
