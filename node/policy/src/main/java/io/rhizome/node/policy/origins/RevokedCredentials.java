// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads which credentials a proposal revokes. Each is named by a key:
 *
 * <pre>
 * ApiKey/ID, Token/ID   the proposal deletes that resource
 * Revoked/ID            the key ID ends as a node and as a sign-in
 * Operator/ID           it also ends as an operator, which no sign-in can order
 * Node/ID               an operator has revoked the node, so the successors of its key end too
 * </pre>
 */
public final class RevokedCredentials {
  private static final String API_KEY = "ApiKey";

  private RevokedCredentials() {}

  /** Returns the credentials that a proposal revokes; empty if it is no revocation. */
  public static Set<ResourceKey> of(Proposal proposal) {
    Set<ResourceKey> deleted = new TreeSet<>();
    proposal.changes().stream()
        .filter(change -> change.body() == null)
        .forEach(change -> deleted.add(change.key()));
    boolean byOperator = proposal.proof().by() == Proof.By.OPERATOR;
    boolean endorses = proposal.isEndorsement();
    Set<ResourceKey> revoked = new TreeSet<>();
    for (Change change : proposal.changes()) {
      ResourceKey key = change.key();
      if (change.body() == null && endsByDeletion(key)) {
        revoked.add(key);
      } else if (putsRevoked(change)) {
        revoked.add(key);
        ResourceKey operator = EnrollmentKind.OPERATOR.key(key.name());
        ResourceKey node = EnrollmentKind.NODE.key(key.name());
        if (endorses || deleted.contains(operator)) {
          revoked.add(operator);
        }
        if (byOperator && deleted.contains(node)) {
          revoked.add(node);
        }
      }
    }
    return revoked;
  }

  /** Returns whether a resource is an API key or a join token. */
  public static boolean endsByDeletion(ResourceKey key) {
    return key.kind().equals(API_KEY) || key.kind().equals(EnrollmentKind.TOKEN.text());
  }

  public static boolean putsRevoked(Change change) {
    return change.body() != null && change.key().kind().equals(EnrollmentKind.REVOKED.text());
  }

  /**
   * Returns whether a proposal does nothing but revoke, or replace the key of the node that signed
   * it. It cannot be committed twice, and means the same at any later time.
   */
  public static boolean onlyRevokes(Proposal proposal) {
    return !of(proposal).isEmpty()
        && (proposal.proof().by() == Proof.By.NODE
            || proposal.changes().stream().allMatch(RevokedCredentials::isPartOfRevocation));
  }

  /** Returns whether a change ends a credential, or deletes what belonged to a member. */
  public static boolean isPartOfRevocation(Change change) {
    String kind = change.key().kind();
    return change.body() != null
        ? putsRevoked(change) && change.expected() == Change.ABSENT
        : endsByDeletion(change.key())
            || kind.equals(EnrollmentKind.NODE.text())
            || kind.equals(EnrollmentKind.OPERATOR.text())
            || kind.equals(NodeCertificate.KIND);
  }
}
