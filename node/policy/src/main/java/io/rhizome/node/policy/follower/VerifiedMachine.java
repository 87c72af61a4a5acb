// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicyVerifier;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A follower's policy, which takes only what its {@link PolicyVerifier} accepts.
 *
 * <p>A dishonest voter can withhold one signed change and send another in its place. The next
 * voter's records would never repair that, so each stream has one record with a {@linkplain
 * PolicySnapshot#digest digest} of the voter's state. If it differs, the follower asks for the
 * whole state. Not thread-safe.
 */
final class VerifiedMachine {

  /** No voter has the records after this version, so it sends its whole state. */
  private static final long BEFORE_ALL_RECORDS = -1;

  private final PolicyVerifier verifier;
  private final PolicyMachine machine;
  private PolicyImage image;
  private boolean wantsImage;

  /** The voters whose whole state was refused. Their valid records are still taken. */
  private final Set<NodeId> refusedImages = new TreeSet<>();

  VerifiedMachine(PolicyVerifier verifier, PolicyImage first) {
    this.verifier = verifier;
    this.machine = new PolicyMachine(first);
    this.image = first;
  }

  PolicyImage image() {
    return image;
  }

  long version() {
    return image.snapshot().version();
  }

  /** Returns the version after which to follow a voter. */
  long followAfter(NodeId voter) {
    return (wantsImage || image.lacksOrigins()) && !refusedImages.contains(voter)
        ? BEFORE_ALL_RECORDS
        : version();
  }

  /**
   * Takes a voter's whole state if it is newer.
   *
   * @param shown the state that readers have, from which they will get to the new one
   */
  void onImage(NodeId voter, PolicyImage next, PolicyImage shown) throws PolicyException {
    wantsImage = false;
    if (!next.replaces(image)) {
      return;
    }
    PolicyImage accepted;
    try {
      accepted = verifier.accept(image, next);
      if (shown.snapshot().version() != version()) {
        accepted = verifier.accept(shown, accepted);
      }
    } catch (PolicyException e) {
      refusedImages.add(voter);
      verifier.report(Optional.of(voter), String.valueOf(e.getMessage()));
      throw e;
    }
    refusedImages.clear();
    machine.restore(accepted);
    image = machine.image();
  }

  /** Takes a state that no voter sent, in place of whatever has arrived since {@code shown}. */
  void adopt(PolicyImage next, PolicyImage shown) throws PolicyException {
    verifier.checkReceived(shown, next);
    restore(next);
  }

  /** Takes a state that needs no verification. */
  void restore(PolicyImage next) {
    machine.restore(next);
    image = machine.image();
  }

  /**
   * Takes the record of the next version.
   *
   * @param digest the digest of the voter's state after the record; empty if it sent none
   */
  void onRecord(NodeId voter, PolicyRecord record, Bytes digest) throws PolicyException {
    machine.replay(record);
    PolicyImage next = machine.image();
    try {
      check(voter, next, digest);
    } catch (PolicyException e) {
      machine.restore(image);
      wantsImage = true;
      throw e;
    }
    image = next;
  }

  private void check(NodeId voter, PolicyImage next, Bytes digest) throws PolicyException {
    try {
      verifier.checkReceived(image, next);
    } catch (PolicyException e) {
      verifier.report(Optional.of(voter), String.valueOf(e.getMessage()));
      throw e;
    }
    requireDigest(voter, next, digest);
  }

  /** Compares the state with a voter's. A leaf also learns so that it needs other enrollments. */
  void onDigest(NodeId voter, Bytes digest) throws PolicyException {
    requireDigest(voter, image, digest);
  }

  private void requireDigest(NodeId voter, PolicyImage next, Bytes digest) throws PolicyException {
    if (digest.size() > 0
        && !refusedImages.contains(voter)
        && !digest.equals(next.snapshot().digest())) {
      wantsImage = true;
      throw new PolicyException(
          PolicyException.Code.CONFLICT, "its policy differs from this node's");
    }
  }
}
