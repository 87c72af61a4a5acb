// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.origins.OriginSignatures;
import io.rhizome.node.policy.origins.RevokedCredentials;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what a node accepts, given the revocations that it has. What the node has seen first
 * wins, so a revoked key revokes nothing there.
 */
record RevocationRules(RevocationSet set, Enrollments members) {
  private static final Logger log = LoggerFactory.getLogger(RevocationRules.class);
  private static final String LAST_OPERATOR =
      "the last operator cannot be taken away; enroll another first";

  /**
   * Checks that a revocation is signed by a key that this node trusts now. Ignores its age.
   *
   * @throws PolicyException {@code DENIED}
   */
  void requireSigned(Origin origin, OriginSignatures signatures) throws PolicyException {
    signatures.require(origin);
    for (Change change : origin.proposal().changes()) {
      if (RevokedCredentials.putsRevoked(change)) {
        NodeId.parse(change.key().name());
        RevokedBody.parse(change.key(), String.valueOf(change.body()));
      }
    }
    Proof proof = origin.proposal().proof();
    if (proof.by() == Proof.By.OPERATOR) {
      requireTrustedOperator(origin);
    } else if (proof.by() != Proof.By.NODE || !members.isNode(NodeId.parse(proof.subject()))) {
      // A stolen node can sign any number of successors, but the voters enroll only one.
      throw denied("its signer is not enrolled");
    }
  }

  private void requireTrustedOperator(Origin origin) throws PolicyException {
    for (ResourceKey signer : RevocationSet.signersOf(origin.proposal())) {
      if (set.ends(signer) || members.trust().isRevoked(signer.name())) {
        throw revoked(signer);
      }
    }
    if (!members.trust().accepts(origin)) {
      throw denied("a revoked operator enrolled its signer");
    }
  }

  /**
   * Adds the new and valid ones of some revocations to the set, in their order, and returns them.
   */
  List<Origin> addValid(List<Origin> offered, OriginSignatures signatures, long nowMillis) {
    List<Origin> accepted = new ArrayList<>();
    RevocationRules rules = this;
    for (Origin origin : offered) {
      try {
        if (!set.lacks(origin)) {
          continue;
        }
        rules.requireSigned(origin, signatures);
        rules.requireTimely(origin.proposal(), nowMillis);
        if (set.add(origin)) {
          accepted.add(origin);
          if (RevocationSet.endsOperator(origin)) {
            rules =
                new RevocationRules(set, rules.members.after(set.applyTo(rules.members.policy())));
          }
        }
      } catch (PolicyException | IllegalArgumentException e) {
        log.debug("a revocation is refused: {}", e.getMessage());
      }
    }
    return accepted;
  }

  /** Refuses what a leader would refuse too: an expired sign-in, and a mesh without members. */
  void requireTimely(Proposal proposal, long nowMillis) throws PolicyException {
    Optional<String> expiry = expiry(proposal, nowMillis);
    if (expiry.isPresent()) {
      throw denied(expiry.get());
    }
    if (takesLastOperator(proposal)) {
      throw denied(LAST_OPERATOR);
    }
    if (takesAll(proposal, EnrollmentKind.NODE, EnrollmentKind.REVOKED, members.nodes())) {
      throw denied("the last node cannot be taken away; enroll another first");
    }
    // An operator may have to revoke the last voter. It can then recover from any node.
    List<Roster.Entry> voters =
        members.nodes().stream()
            .filter(node -> members.rights(node.id()).vote() == NodeRights.Vote.YES)
            .toList();
    if (OriginSignatures.signers(proposal).size() > 1
        && !voters.isEmpty()
        && takesAll(proposal, EnrollmentKind.NODE, EnrollmentKind.REVOKED, voters)) {
      throw denied("a sign-in cannot revoke the last node that may vote; use the operator's key");
    }
  }

  static Optional<String> expiry(Proposal proposal, long nowMillis) {
    return Delegation.in(proposal.proof().signature().toArray())
        .flatMap(delegation -> delegation.expiry(nowMillis));
  }

  /** A signer that does not revoke itself remains, even if this node does not know it yet. */
  private boolean takesLastOperator(Proposal proposal) {
    return proposal.proof().by() == Proof.By.OPERATOR
        && RevokedCredentials.of(proposal).contains(RevocationSet.signersOf(proposal).get(0))
        && takesAll(
            proposal, EnrollmentKind.OPERATOR, EnrollmentKind.OPERATOR, members.operators());
  }

  private boolean takesAll(
      Proposal proposal,
      EnrollmentKind role,
      EnrollmentKind credential,
      Collection<Roster.Entry> entries) {
    Set<ResourceKey> revoked = RevokedCredentials.of(proposal);
    return proposal.changes().stream()
            .noneMatch(change -> change.body() != null && change.key().kind().equals(role.text()))
        && entries.stream()
            .map(entry -> credential.key(entry.id()))
            .allMatch(key -> revoked.contains(key) || set.ends(key));
  }

  /**
   * Refuses a proposal that uses or revives a revoked credential. It leaves the signers that the
   * policy has revoked to {@code MeshRules}, which knows a harmless replay.
   */
  void checkProposal(PolicyImage policy, Proposal proposal) throws PolicyException {
    if (set.has(proposal)) {
      return;
    }
    Map<ResourceKey, Resource> resources = policy.snapshot().resources();
    for (ResourceKey signer : signersOf(policy, proposal)) {
      if (set.ends(signer) && !resources.containsKey(EnrollmentKind.REVOKED.key(signer.name()))) {
        throw revoked(signer);
      }
    }
    for (Change change : proposal.changes()) {
      if (RevokedCredentials.putsRevoked(change)) {
        if (proposal.isEndorsement() && !resources.containsKey(change.key())) {
          throw denied("policy lacks a revocation; first run: `rhizome policy reconcile`");
        }
      } else if (change.body() != null && set.ends(change.key())) {
        throw denied("%s was revoked for good; give it a new key".formatted(change.key()));
      }
    }
    // The members may lag behind a leader's policy, which decides unless it lacks a revocation.
    if (takesLastOperator(proposal) && !set.missingFrom(policy.snapshot()).isEmpty()) {
      throw denied(LAST_OPERATOR);
    }
  }

  /** A token ends with the operator or sign-in that made it. */
  private static List<ResourceKey> signersOf(PolicyImage policy, Proposal proposal) {
    List<ResourceKey> signers = new ArrayList<>(RevocationSet.signersOf(proposal));
    Origin token =
        proposal.proof().by() == Proof.By.TOKEN ? policy.origins().get(signers.get(0)) : null;
    if (token != null) {
      token.chain().stream()
          .map(Origin::proposal)
          .filter(link -> link.proof().by() == Proof.By.OPERATOR)
          .findFirst()
          .ifPresent(made -> signers.addAll(RevocationSet.signersOf(made)));
    }
    return signers;
  }

  private static PolicyException revoked(ResourceKey signer) {
    return denied(
        signer.kind().equals(EnrollmentKind.TOKEN.text())
            ? "there is no such token; it was deleted"
            : "it rests on a signature of %s, which was revoked".formatted(signer.name()));
  }

  private static PolicyException denied(String why) {
    return new PolicyException(PolicyException.Code.DENIED, why);
  }
}
