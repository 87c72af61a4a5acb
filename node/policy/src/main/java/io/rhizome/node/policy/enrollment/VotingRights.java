// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Resource;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Decides whom this node accepts as a voter. Only the enrollments and the epoch count, which
 * operators sign, and no word of a leader or a signed list. Thread-safe; does not block.
 *
 * <p>An operator's recovery may name a node without the right, because no other may be left to
 * grant it. That node is accepted until its enrollment is next written.
 */
public record VotingRights(
    Supplier<Enrollments> enrollments, Supplier<Optional<EpochStatement>> epoch) {
  /** Returns whether a node may take part in Raft, name voters, and be followed. */
  public boolean accepts(NodeId node) {
    Enrollments now = enrollments.get();
    if (now.rights(node).vote() != Vote.NO) {
      return true;
    }
    Resource enrollment = now.policy().resources().get(EnrollmentKind.NODE.key(node));
    return enrollment != null
        && epoch
            .get()
            .filter(order -> order.node().equals(node))
            .filter(order -> enrollment.version() < order.number() * EpochStatement.VERSIONS)
            .isPresent();
  }

  /** The error for a node that {@link #accepts} refuses. */
  public static String refusal(NodeId node) {
    return "node " + node.shortName() + " has no right to vote";
  }
}
