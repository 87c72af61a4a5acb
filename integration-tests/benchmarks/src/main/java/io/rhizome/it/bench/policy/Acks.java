// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.it.bench.Gaps;
import io.rhizome.node.policy.ProposalId;
import java.util.ArrayList;
import java.util.List;

/** Records all acknowledged writes in the order of their responses. Thread-safe. */
final class Acks {
  private final List<Ack> all = new ArrayList<>();
  private long newest;

  /**
   * An acknowledged write.
   *
   * @param atNanos the {@link System#nanoTime()} at which the writer received the response
   */
  record Ack(ProposalId id, long version, long atNanos) {}

  synchronized void add(ProposalId id, long version) {
    all.add(new Ack(id, version, System.nanoTime()));
    newest = Math.max(newest, version);
  }

  synchronized int count() {
    return all.size();
  }

  /** Returns the highest acknowledged version. */
  synchronized long newest() {
    return newest;
  }

  synchronized List<Ack> all() {
    return List.copyOf(all);
  }

  /** Returns the longest time without an acknowledgement. See {@link Gaps#longest}. */
  synchronized double longestGapSeconds(long fromNanos, long toNanos) {
    return Gaps.longest(all.stream().mapToLong(Ack::atNanos).toArray(), fromNanos, toNanos) / 1e9;
  }
}
