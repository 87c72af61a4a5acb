// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Validates node key rotation. The old key signs for its successor and is revoked. Name, labels and
 * rights stay the same. A node may also leave without a successor: see {@link DepartureRules}.
 */
public final class SuccessionRules {
  private static final String REASON = "replaced by the node itself";

  private SuccessionRules() {}

  /**
   * Returns the changes that replace a node's key.
   *
   * @param version the policy version that last changed the node
   */
  public static List<Change> changes(Roster.Entry old, long version, PublicKey key) {
    Roster.Entry next = successor(old, key);
    List<Change> changes = new ArrayList<>();
    changes.add(Change.delete(EnrollmentKind.NODE.key(old.id()), version));
    changes.add(Change.put(EnrollmentKind.NODE.key(next.id()), EntryBody.of(next), Change.ABSENT));
    changes.add(
        Change.put(
            EnrollmentKind.REVOKED.key(old.id()),
            new RevokedBody(old.name(), REASON).text(),
            Change.ABSENT));
    return sorted(changes);
  }

  /** Returns the entry that replaces a node's entry. Only the key and the id differ. */
  public static Roster.Entry successor(Roster.Entry old, PublicKey key) {
    return new Roster.Entry(
        old.name(), NodeId.ofPublicKey(key.getEncoded()), key, old.labels(), old.rights());
  }

  static void check(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    NodeId node = NodeId.parse(proposal.proof().subject());
    ResourceKey key = EnrollmentKind.NODE.key(node);
    Resource resource = policy.resources().get(key);
    if (resource == null) {
      if (isDone(policy, proposal, node)) {
        return;
      }
      throw MeshRules.denied("node %s is not enrolled".formatted(node.shortName()));
    }
    Roster.Entry old = EntryBody.parse(key, resource.body());
    if (!MeshRules.signedBy(old.key(), proposal)) {
      throw MeshRules.denied("node %s did not sign the proposal".formatted(node.shortName()));
    }
    if (sorted(proposal.changes()).equals(DepartureRules.changes(policy, resource))) {
      return;
    }
    Change next =
        proposal.changes().stream()
            .filter(change ->
                change.body() != null && change.key().kind().equals(EnrollmentKind.NODE.text()))
            .findFirst()
            .orElseThrow(
                () -> MeshRules.denied("a node may leave or replace its own key, nothing else"));
    PublicKey successor = EntryBody.parse(next.key(), String.valueOf(next.body())).key();
    if (!sorted(proposal.changes()).equals(changes(old, resource.version(), successor))) {
      throw MeshRules.denied("a node may leave or replace its own key, nothing else");
    }
  }

  /** Detects a replay, which is harmless because the entry that it deletes is gone. */
  private static boolean isDone(PolicySnapshot policy, Proposal proposal, NodeId old) {
    return policy.resources().containsKey(EnrollmentKind.REVOKED.key(old))
        && proposal.changes().stream()
            .anyMatch(change ->
                change.body() == null && change.key().equals(EnrollmentKind.NODE.key(old)));
  }

  private static List<Change> sorted(List<Change> changes) {
    return changes.stream().sorted(Comparator.comparing(Change::key)).toList();
  }
}
