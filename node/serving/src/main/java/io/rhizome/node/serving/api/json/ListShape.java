// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;

/** Tracks the lengths of nested lists during parsing. */
final class ListShape {
  private static final int MAX_LEVELS = 64;
  private static final long UNKNOWN = -1;

  /** The element count of each level's open list. {@code lengths} covers the closed lists. */
  private final long[] counts = new long[MAX_LEVELS];

  private final long[] lengths = new long[MAX_LEVELS];
  private int open;
  private int levels;
  private long elementLevel = UNKNOWN;

  ListShape() {
    Arrays.fill(lengths, UNKNOWN);
  }

  /** Opens a list. Returns false if the nesting is too deep. */
  boolean begin() {
    if (open == MAX_LEVELS) {
      return false;
    }
    if (open > 0) {
      counts[open - 1]++;
    }
    counts[open] = 0;
    open++;
    levels = Math.max(levels, open);
    return true;
  }

  /** Counts a scalar. Returns false if other scalars have a different depth. */
  boolean element() {
    counts[open - 1]++;
    if (elementLevel == UNKNOWN) {
      elementLevel = open;
    }
    return elementLevel == open;
  }

  /** Closes the innermost list. Returns false if its length differs from others at its level. */
  boolean end() {
    open--;
    if (lengths[open] == UNKNOWN) {
      lengths[open] = counts[open];
    }
    return lengths[open] == counts[open];
  }

  boolean isOpen() {
    return open > 0;
  }

  List<Long> lengths() {
    return Arrays.stream(lengths).limit(levels).boxed().toList();
  }

  /**
   * Returns whether the nesting matches a shape. Fully or partly flattened lists match; transposed
   * lists do not.
   */
  boolean fits(List<Long> shape) {
    return (elementLevel == UNKNOWN || elementLevel == levels)
        && new HashSet<>(products(shape)).containsAll(products(lengths()));
  }

  /** Returns the prefix products of the dimensions. */
  private static List<Long> products(List<Long> dimensions) {
    List<Long> products = new ArrayList<>(List.of(1L));
    long product = 1;
    for (long dimension : dimensions) {
      product *= dimension;
      products.add(product);
    }
    return products;
  }
}
