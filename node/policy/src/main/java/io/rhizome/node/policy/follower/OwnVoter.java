// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.VotingPolicyStore;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A follower's view of the voter in its own process. A leader can replace a voter's whole state
 * with a snapshot or a log of its own, so each state is verified against the one that readers have.
 * {@link #read} is confined to the follower's thread; the other methods are thread-safe.
 */
final class OwnVoter {
  final VotingPolicyStore store;
  private final PolicyVerifier verifier;
  private volatile boolean caughtUp;
  private volatile @Nullable PolicyImage refused;

  OwnVoter(VotingPolicyStore store, PolicyVerifier verifier) {
    this.store = store;
    this.verifier = verifier;
  }

  /** Returns the voter's state if it is valid and not older than the shown one, or else that. */
  @SuppressWarnings("ReferenceEquality") // A state is verified and reported once.
  PolicyImage read(PolicyImage shown) {
    PolicyImage next = store.image();
    if (next.snapshot().version() < shown.snapshot().version() || next == refused) {
      return shown;
    }
    try {
      PolicyImage valid =
          refused == null && !next.replaces(shown) ? shown : verify(verifier, shown, next);
      refused = null;
      caughtUp = true;
      return valid;
    } catch (PolicyException e) {
      refused = next;
      return shown;
    }
  }

  /** Verifies a state of the own log, and reports a false one. */
  static PolicyImage verify(PolicyVerifier verifier, PolicyImage shown, PolicyImage next)
      throws PolicyException {
    try {
      if (next.snapshot().isExcerpt()) {
        throw new PolicyException(PolicyException.Code.DENIED, "it is only an excerpt");
      }
      return verifier.accept(shown, next);
    } catch (PolicyException e) {
      verifier.report(Optional.empty(), "the log of its leader is false: " + e.getMessage());
      throw e;
    }
  }

  /** True once the voter has had a valid state that was as new as the shown one. */
  boolean hasCaughtUp() {
    return caughtUp;
  }

  /** True if the newest state that was read failed verification. */
  boolean isRefused() {
    return refused != null;
  }

  /** True if this voter keeps policy current, so that the follower needs no other. */
  boolean isUsable() {
    return caughtUp && refused == null && !store.hasStopped();
  }
}
