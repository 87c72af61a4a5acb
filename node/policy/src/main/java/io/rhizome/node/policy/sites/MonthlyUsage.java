// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.UsageCount;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import java.time.YearMonth;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The bytes that links carried in one month, as grow-only counters. Each node raises its own count,
 * and a merge keeps the higher value, so messages may be lost, repeated or reordered. The nodes of
 * a site keep each other's counts, which therefore outlive a node. Other sites get only the sums.
 * Thread-safe.
 */
final class MonthlyUsage {
  /**
   * Further counts from peers are ignored. A head office of ten nodes has 13 for each of its ships.
   */
  static final int MAX_COUNTS = 32_768;

  private static final GrowthLimit COUNTS =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR,
          "counters of priced links",
          MAX_COUNTS,
          "further traffic of other nodes counts against no cap here; divide this node's site into smaller ones");

  /** Keeps sums from overflowing. */
  private static final long MAX_BYTES = Long.MAX_VALUE / 2;

  private static final int MAX_NAME_CHARACTERS = 128;
  private static final String WHOLE_SITE = "";

  private final YearMonth month;
  private final String site;
  private final String self;
  private final Map<Key, Long> counts = new LinkedHashMap<>();

  /** The sum of the node counts of each link of this site. */
  private final Map<String, Long> sums = new HashMap<>();

  private record Key(String site, String to, String node) {}

  MonthlyUsage(YearMonth month, String site, NodeId self) {
    this.month = month;
    this.site = site;
    this.self = self.toString();
  }

  YearMonth month() {
    return month;
  }

  /** Adds traffic of this node. */
  synchronized void add(String to, long bytes) {
    Key own = new Key(site, to, self);
    raise(own, count(own) + bytes);
  }

  /** The usage of a link. Both ends count the same bytes, so the higher count is more complete. */
  synchronized long bytes(String one, String other) {
    return Math.max(count(new Key(one, other, WHOLE_SITE)), count(new Key(other, one, WHOLE_SITE)));
  }

  /** Merges counts from a peer or a file. Ignores those of another month. */
  synchronized void merge(UsageCounts others) {
    if (!others.getMonth().equals(month.toString())) {
      return;
    }
    for (UsageCount count : others.getCountsList()) {
      Key key = new Key(count.getSite(), count.getTo(), count.getNode());
      if (counts.containsKey(key) || acceptsNew(key)) {
        raise(key, count.getBytes());
      }
    }
  }

  synchronized Optional<Problem> limitProblem() {
    return COUNTS.checkOwn("link counters", counts.size());
  }

  private boolean acceptsNew(Key key) {
    return counts.size() < MAX_COUNTS
        && (key.node().equals(WHOLE_SITE) || key.site().equals(site))
        && Stream.of(key.site(), key.to(), key.node())
            .allMatch(name -> name.length() <= MAX_NAME_CHARACTERS);
  }

  private void raise(Key key, long bytes) {
    long before = count(key);
    long after = Math.min(bytes, MAX_BYTES);
    if (after <= before) {
      return;
    }
    counts.put(key, after);
    if (!key.node().equals(WHOLE_SITE)) {
      long sum = sums.merge(key.to(), after - before, (a, b) -> Math.min(a + b, MAX_BYTES));
      raise(new Key(site, key.to(), WHOLE_SITE), sum);
    }
  }

  private long count(Key key) {
    return counts.getOrDefault(key, 0L);
  }

  /** All counts, for the file and for nodes of this site. */
  UsageCounts allCounts() {
    return select(key -> true);
  }

  /** The sums of the links between the given pairs of sites. */
  UsageCounts siteSums(BiPredicate<String, String> links) {
    return select(key -> key.node().equals(WHOLE_SITE) && links.test(key.site(), key.to()));
  }

  private synchronized UsageCounts select(Predicate<Key> wanted) {
    UsageCounts.Builder message = UsageCounts.newBuilder().setMonth(month.toString());
    counts.forEach((key, bytes) -> {
      if (wanted.test(key)) {
        message.addCounts(
            UsageCount.newBuilder()
                .setSite(key.site())
                .setTo(key.to())
                .setNode(key.node())
                .setBytes(bytes));
      }
    });
    return message.build();
  }
}
