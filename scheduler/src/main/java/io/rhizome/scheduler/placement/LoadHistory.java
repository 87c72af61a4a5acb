// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.function.Predicate;

/**
 * The unfinished loads that a node has heard of from the owners. Nodes repeat them in their
 * reports, so that they outlive an owner.
 *
 * @param bootEpoch identifies the process of the reporting node
 */
public record LoadHistory(int bootEpoch, List<Attempt> attempts) {
  /** The history of a node that has heard of no load. */
  public static final LoadHistory NONE = new LoadHistory(0, List.of());

  /** The most attempts in a report or an answer. */
  public static final int MAX_ATTEMPTS =
      Shards.COUNT * (CrashGuard.MAX_CRASHED + CrashGuard.MAX_SHARED_RUNNING);

  /**
   * A load whose end its node has not reported.
   *
   * @param crashed true if the process that got the intent is gone or suspected
   */
  public record Attempt(VersionKey key, NodeId node, int bootEpoch, boolean crashed) {}

  public LoadHistory {
    attempts = List.copyOf(attempts);
  }

  public static int bootEpochOf(Member member) {
    return (int) (member.incarnation() >>> Integer.SIZE);
  }

  public LoadHistory only(Predicate<String> models) {
    return new LoadHistory(
        bootEpoch,
        attempts.stream().filter(attempt -> models.test(attempt.key().model())).toList());
  }
}
