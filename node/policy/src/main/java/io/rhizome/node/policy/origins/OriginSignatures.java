// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import com.google.common.collect.MapMaker;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.JoinRules;
import io.rhizome.node.policy.enrollment.MeshRules;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SuccessionRules;
import io.rhizome.node.policy.enrollment.TokenBody;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks an origin by itself: each proposal is signed by a key that its grant enrolled, back to the
 * mesh's protection, and changes only what that key may change. It says nothing on whether a signer
 * has been revoked since, or the resource has changed since. Thread-safe.
 */
public final class OriginSignatures {

  private final String mesh;
  private final ProtectionBody protection;

  /** The instances that have passed. A voter meets each one when it decides and when it shows. */
  private final Set<Origin> verified =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

  public OriginSignatures(String mesh, ProtectionBody protection) {
    this.mesh = mesh;
    this.protection = protection;
  }

  ProtectionBody protection() {
    return protection;
  }

  /**
   * Verifies an origin and its grants.
   *
   * @throws PolicyException {@code DENIED}
   */
  public void require(Origin origin) throws PolicyException {
    if (verified.contains(origin)) {
      return;
    }
    try {
      requireLink(origin);
    } catch (IllegalArgumentException e) {
      throw denied("a signed proposal is malformed: " + e.getMessage());
    }
    verified.add(origin);
  }

  private void requireLink(Origin origin) throws PolicyException {
    Proposal proposal = origin.proposal();
    if (!proposal.mesh().equals(mesh)) {
      throw denied("a proposal is for another mesh");
    }
    if (origin.grant() != null) {
      require(origin.grant());
    }
    if (isFounding(origin)) {
      if (!protection.isFounding(proposal.changes())) {
        throw denied("this is not how the mesh was founded");
      }
      return;
    }
    switch (proposal.proof().by()) {
      case OPERATOR -> requireOperator(origin);
      case TOKEN -> requireJoin(origin);
      case NODE -> requireOwnRecords(origin);
    }
  }

  /** The founding needs no signature, because the protection has its digest. */
  static boolean isFounding(Origin origin) {
    return origin.grant() == null && origin.proposal().proof().by() == Proof.By.NODE;
  }

  /** Returns the resource that holds the key of a proof's signer. */
  static ResourceKey signerKey(Proof proof) {
    return switch (proof.by()) {
      case OPERATOR -> EnrollmentKind.OPERATOR.key(proof.subject());
      case NODE -> EnrollmentKind.NODE.key(proof.subject());
      case TOKEN -> EnrollmentKind.TOKEN.key(proof.subject());
    };
  }

  /** Returns the ids of the keys that signed one proposal: the subject, and a sign-in's key. */
  public static List<String> signers(Proposal proposal) {
    List<String> ids = new ArrayList<>(List.of(proposal.proof().subject()));
    delegation(proposal).ifPresent(delegation -> ids.add(delegation.delegate().toString()));
    return ids;
  }

  private static Optional<Delegation> delegation(Proposal proposal) {
    return proposal.proof().by() == Proof.By.OPERATOR
        ? Delegation.in(proposal.proof().signature().toArray())
        : Optional.empty();
  }

  /** Returns the body that the grant gives the signer's resource. */
  private static String grantedBody(Origin origin) throws PolicyException {
    ResourceKey signer = signerKey(origin.proposal().proof());
    return Optional.ofNullable(origin.grant())
        .flatMap(grant -> grant.change(signer))
        .map(Change::body)
        .orElseThrow(() -> denied("nobody enrolled its signer, " + signer));
  }

  private void requireOperator(Origin origin) throws PolicyException {
    Proposal proposal = origin.proposal();
    PublicKey first = protection.operators().get(NodeId.parse(proposal.proof().subject()));
    PublicKey operator =
        first != null
            ? first
            : EntryBody.parse(signerKey(proposal.proof()), grantedBody(origin)).key();
    if (!MeshRules.signedByOperator(operator, proposal)) {
      throw denied("no operator of this mesh signed it");
    }
    if (delegation(proposal).isPresent()) {
      MeshRules.requireDelegable(proposal);
    }
  }

  private void requireJoin(Origin origin) throws PolicyException {
    ResourceKey key = signerKey(origin.proposal().proof());
    TokenBody token = TokenBody.parse(key, grantedBody(origin));
    JoinRules.requireEnrolls(token, origin.proposal(), mesh);
    TokenBody left = tokenIn(origin, key);
    if (origin.grant() == null
        || origin.grant().proposal().proof().by() != Proof.By.OPERATOR
        || left.uses() >= token.uses()
        || !left.equals(token.withUses(left.uses()))) {
      throw denied("a join must consume one use of an operator's token");
    }
  }

  /** Returns a token as a proposal leaves it. */
  static TokenBody tokenIn(Origin origin, ResourceKey key) {
    return TokenBody.parse(key, origin.change(key).map(Change::body).orElse("{}"));
  }

  /** A node may leave or replace its key. Both revoke the key that signs. */
  private static void requireOwnRecords(Origin origin) throws PolicyException {
    Proposal proposal = origin.proposal();
    ResourceKey self = signerKey(proposal.proof());
    Roster.Entry entry = EntryBody.parse(self, grantedBody(origin));
    if (!PublicKeys.verify(
        entry.key(), proposal.signedBytes().toArray(), proposal.proof().signature().toArray())) {
      throw denied("node %s did not sign it".formatted(entry.id().shortName()));
    }
    ResourceKey revoked = EnrollmentKind.REVOKED.key(entry.id());
    int successors = 0;
    boolean own = origin.change(self).isPresent() && origin.change(revoked).isPresent();
    for (Change change : proposal.changes()) {
      String body = change.body();
      if (change.key().equals(self) || change.key().equals(NodeCertificate.key(entry.id()))) {
        own &= body == null;
      } else if (change.key().equals(revoked)) {
        own &= body != null && RevokedBody.parse(revoked, body).name().equals(entry.name());
      } else {
        own &= ++successors == 1 && body != null && isSuccessor(entry, change.key(), body);
      }
    }
    if (!own) {
      throw denied("a node may leave or replace its own key, nothing else");
    }
  }

  private static boolean isSuccessor(Roster.Entry old, ResourceKey key, String body) {
    if (!key.kind().equals(EnrollmentKind.NODE.text())) {
      return false;
    }
    Roster.Entry next = EntryBody.parse(key, body);
    return next.equals(SuccessionRules.successor(old, next.key()));
  }

  static PolicyException denied(String why) {
    return new PolicyException(PolicyException.Code.DENIED, why);
  }
}
