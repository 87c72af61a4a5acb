// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import java.util.Optional;

/**
 * Checks that policy changes only as its signers decided, whoever delivers it. A mesh that is not
 * protected has no {@link Origin}s, and passes every check. Thread-safe; does no IO.
 */
public interface PolicyVerifier {

  /** Keeps no origins, and accepts everything. */
  PolicyVerifier NONE =
      new PolicyVerifier() {
        @Override
        public Optional<Origin> originOf(PolicyImage held, Proposal proposal) {
          return Optional.empty();
        }

        @Override
        public void checkDecision(PolicyImage held, PolicyImage next) {}

        @Override
        public void checkReceived(PolicyImage held, PolicyImage next) {}

        @Override
        public void report(Optional<NodeId> sender, String why) {}
      };

  /** Returns the unverified origin of a proposal; empty if the mesh keeps none for it. */
  Optional<Origin> originOf(PolicyImage held, Proposal proposal);

  /**
   * Returns whether a protected mesh takes a proposal that was made before a recovery. Its id may
   * be forgotten, so its changes must conflict with themselves. The answer must be the same in
   * every release.
   */
  default boolean outlastsRecovery(Proposal proposal) {
    return false;
  }

  /**
   * Checks the state that a proposal leads to. The result depends only on the arguments, because
   * all voters must agree, and it must be the same in every release.
   *
   * @throws PolicyException {@code DENIED} if no honest leader would have logged the proposal
   */
  void checkDecision(PolicyImage held, PolicyImage next) throws PolicyException;

  /** Checks a later state that this node is about to act on. It may skip any number of versions. */
  void checkReceived(PolicyImage held, PolicyImage next) throws PolicyException;

  /**
   * Checks a whole state, and returns what the node may show of it. If only its records do not lead
   * there from the held state, they are left out, so that watchers get a snapshot. That happens if
   * a voter has withheld a change from this node.
   */
  default PolicyImage accept(PolicyImage held, PolicyImage next) throws PolicyException {
    try {
      checkReceived(held, next);
      return next;
    } catch (PolicyException e) {
      PolicyImage withoutRecords = next.select(key -> true);
      checkReceived(held, withoutRecords);
      return withoutRecords;
    }
  }

  /** Takes note of policy that was refused, and of the voter that sent it if that is known. */
  void report(Optional<NodeId> sender, String why);
}
