// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import com.google.common.base.Utf8;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.RevocationQuota;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import java.util.List;

/**
 * Limits the writes to a policy that an earlier release left unprotected. Only an operator can sign
 * it, so a node cannot protect it alone. Until then, it takes only what must not wait: revocations,
 * recoveries, and the stopping or undoing of an upgrade.
 *
 * <p>Voters of release 0.6 take every write, and all voters must replay a log alike. This check
 * therefore runs before the log: at the node that a proposal enters by, and at the voters.
 */
public final class UnprotectedPolicy {
  private UnprotectedPolicy() {}

  /** Refuses a proposal that must wait for the protection of a policy. */
  public static void check(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    // A node's own key can only found the mesh, or revoke itself with or without a successor.
    if (policy.version() == 0
        || policy.isProtected()
        || proposal.isEndorsement()
        || proposal.proof().by() == Proof.By.NODE) {
      return;
    }
    for (Change change : proposal.changes()) {
      if (!isTaken(policy, proposal, change)) {
        throw new PolicyException(
            PolicyException.Code.DENIED,
            "the mesh is not protected yet, so it takes only revocations, recoveries, and the stop or undo of an upgrade; first run: `rhizome policy protect`");
      }
    }
  }

  private static boolean isTaken(PolicySnapshot policy, Proposal proposal, Change change) {
    try {
      return change.key().equals(PolicySnapshot.PROTECTION)
          || revokes(change)
          || restoresOperator(policy, proposal, change)
          || grantsVote(policy, change)
          || stopsUpgrade(change)
          || (change.body() == null && mayLackRoomForProtection(policy));
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  /** The protection is a resource too, so a full policy must take deletions first. */
  private static boolean mayLackRoomForProtection(PolicySnapshot policy) {
    RevocationQuota room = RevocationQuota.in(policy.resources(), List.of());
    long bytes =
        policy.resources().values().stream()
            .mapToLong(resource -> Utf8.encodedLength(resource.body()))
            .sum();
    return policy.resources().size() - room.resources() >= PolicyLimits.MAX_RESOURCES
        || bytes - room.stateBytes() + PolicyLimits.MAX_BODY_BYTES > PolicyLimits.MAX_STATE_BYTES;
  }

  /** A revocation is followed by a new mesh key, and an operator's by a longer handover. */
  private static boolean revokes(Change change) {
    return !change.key().equals(PolicySnapshot.UPGRADE_FINISHED)
        && (RevokedCredentials.isPartOfRevocation(change)
            || RevokedCredentials.putsRevoked(change)
            || change.key().equals(EnrollmentKind.MESH_KEY.only()));
  }

  private static boolean restoresOperator(PolicySnapshot policy, Proposal proposal, Change change) {
    Resource signer =
        policy.resources().get(EnrollmentKind.OPERATOR.key(proposal.proof().subject()));
    return change.key().kind().equals(EnrollmentKind.OPERATOR.text())
        && signer != null
        && EntryBody.parse(signer.key(), signer.body()).name().equals(RecoveryCode.OPERATOR);
  }

  /** A recovery gives its node the right to vote. */
  private static boolean grantsVote(PolicySnapshot policy, Change change) {
    ResourceKey key = change.key();
    Resource held = policy.resources().get(key);
    if (held == null || !key.kind().equals(EnrollmentKind.NODE.text())) {
      return false;
    }
    Roster.Entry node = EntryBody.parse(key, held.body());
    return EntryBody.of(node.withRights(node.rights().withVote(NodeRights.Vote.YES)))
        .equals(change.body());
  }

  /** An undo is a stopped Upgrade too, and a deletion ends the upgrade for good. */
  private static boolean stopsUpgrade(Change change) {
    String kind = change.key().kind();
    String body = change.body();
    return (kind.equals(Kind.UPGRADE.text()) || kind.equals(Kind.UPGRADE_STEP.text()))
        && (body == null || CanonicalJson.read(body).path("verdict").asText().equals("stop"));
  }
}
