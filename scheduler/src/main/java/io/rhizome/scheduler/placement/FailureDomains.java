// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The sites, zones, racks and power supplies that a set of nodes covers. */
final class FailureDomains {
  private static final int LEVELS = 4;

  /** The bits that a level takes in a score; enough for the largest minimum. */
  private static final int LEVEL_BITS = 15;

  private final BitSet covered = new BitSet();
  private final int[] counts = new int[LEVELS];

  FailureDomains(List<NodeLedger> nodes) {
    for (NodeLedger node : nodes) {
      for (int level = 0; level < LEVELS; level++) {
        counts[level] += covered.get(node.domains[level]) ? 0 : 1;
        covered.set(node.domains[level]);
      }
    }
  }

  /** Numbers the domains of a node, widest first. Equal names at two sites are two domains. */
  static int[] number(PlacementNode node, Map<List<String>, Integer> numbers) {
    String site = node.place().region() + "/" + node.place().site();
    String zone = node.labels().getOrDefault("zone", "");
    return Stream.of(
            List.of(site),
            List.of(site, "zone", zone),
            List.of(site, "rack", zone, node.labels().getOrDefault("rack", "")),
            List.of(site, "power", node.labels().getOrDefault("power", "")))
        .mapToInt(name -> numbers.computeIfAbsent(name, first -> numbers.size()))
        .toArray();
  }

  /**
   * Scores the spread. Up to {@code wanted} domains count on each level, and a wider level
   * outweighs all narrower ones.
   */
  long spread(int wanted) {
    return spreadWith(null, wanted);
  }

  /** An upper bound of {@link #spreadWith} for the nodes that cover {@code available}. */
  long widestWithOneOf(FailureDomains available, int wanted) {
    long score = 0;
    for (int level = 0; level < LEVELS; level++) {
      int count = Math.min(available.counts[level], counts[level] + 1);
      score = (score << LEVEL_BITS) + Math.min(wanted, count);
    }
    return score;
  }

  /** Scores the spread with a further node. */
  long spreadWith(@Nullable NodeLedger node, int wanted) {
    long score = 0;
    for (int level = 0; level < LEVELS; level++) {
      int added = node == null || covered.get(node.domains[level]) ? 0 : 1;
      score = (score << LEVEL_BITS) + Math.min(wanted, counts[level] + added);
    }
    return score;
  }
}
