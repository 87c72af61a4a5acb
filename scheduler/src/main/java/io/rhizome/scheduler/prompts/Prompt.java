// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import java.util.Arrays;
import java.util.List;

/**
 * The size of a prompt, and keyed hashes of its prefixes. Immutable.
 *
 * <p>The prefixes have fixed lengths, so prompts with the same start have the same first hashes.
 * They grow by 64 bytes up to 2 KiB, and then by a sixteenth of the last power of two, up to 4 MiB.
 * A prompt of 50 KB therefore has about 100 hashes, and none has more than {@value #MAX_HASHES}.
 */
public final class Prompt {
  /** The most hashes of one prompt. */
  public static final int MAX_HASHES = 208;

  /** Stands for the prompt of a request that has none, or that was not read. */
  public static final Prompt NONE = new Prompt(0, new int[0]);

  private static final int MIN_STEP_BYTES = 64;
  private static final int STEPS_PER_DOUBLING = 16;
  private static final int[] PREFIX_BYTES = prefixLengths();

  private final int bytes;
  private final int[] hashes;

  private Prompt(int bytes, int[] hashes) {
    this.bytes = bytes;
    this.hashes = hashes;
  }

  /** Creates a prompt. Ignores the hashes of prefixes that are longer than the prompt. */
  public static Prompt of(int bytes, List<Integer> hashes) {
    int[] kept = new int[Math.min(hashes.size(), hashCount(bytes))];
    Arrays.setAll(kept, hashes::get);
    return bytes <= 0 ? NONE : new Prompt(bytes, kept);
  }

  private static int[] prefixLengths() {
    int[] lengths = new int[MAX_HASHES + 1];
    for (int i = 1; i < lengths.length; i++) {
      int step = Integer.highestOneBit(lengths[i - 1]) / STEPS_PER_DOUBLING;
      lengths[i] = lengths[i - 1] + Math.max(MIN_STEP_BYTES, step);
    }
    return lengths;
  }

  /** Returns the length of the prefix that the first {@code count} hashes cover. */
  public static int prefixBytes(int count) {
    return PREFIX_BYTES[count];
  }

  /** Returns the number of hashes of a prompt of this size. */
  public static int hashCount(int bytes) {
    int found = Arrays.binarySearch(PREFIX_BYTES, Math.max(0, bytes));
    return found >= 0 ? found : -found - 2;
  }

  /** The size of the prompt's text. */
  public int bytes() {
    return bytes;
  }

  /** True if the prompt is unknown. */
  public boolean isEmpty() {
    return bytes == 0;
  }

  /** The hashes, the shortest prefix first. */
  public List<Integer> hashes() {
    return Arrays.stream(hashes).boxed().toList();
  }

  /** Returns the length of the longest hashed prefix that another prompt has too. */
  public int sharedBytes(Prompt other) {
    int first = Arrays.mismatch(hashes, other.hashes);
    return prefixBytes(first < 0 ? hashes.length : first);
  }

  int size() {
    return hashes.length;
  }

  int hash(int index) {
    return hashes[index];
  }
}
