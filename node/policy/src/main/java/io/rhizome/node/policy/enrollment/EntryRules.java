// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.node.protocol.Reason;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Invariants of node and operator entries, for proposals from any author. */
final class EntryRules {
  private EntryRules() {}

  /** Checks that an entry's name is unique and its key is not revoked. */
  static void checkPut(PolicySnapshot policy, Proposal proposal, ResourceKey key, String body)
      throws PolicyException {
    Roster.Entry entry = EntryBody.parse(key, body);
    EnrollmentJson.requireSame(key, body, EntryBody.of(entry));
    ResourceKey revoked = EnrollmentKind.REVOKED.key(entry.id());
    if (policy.resources().containsKey(revoked)
        || proposal.changes().stream().anyMatch(change -> change.key().equals(revoked))) {
      throw MeshRules.denied(
          "the key of '%s' was revoked; give it a new one".formatted(entry.name()));
    }
    requireSameSite(policy, key, body);
    for (ResourceKey other : remaining(policy, proposal, key.kind())) {
      Resource held = policy.resources().get(other);
      if (held != null && !other.equals(key) && named(other, held.body(), entry.name())) {
        throw new JoinDenial(
            Reason.NAME_TAKEN,
            "the name '%s' is taken, by %s; choose another".formatted(entry.name(), other));
      }
    }
    for (Change change : proposal.changes()) {
      String put = change.body();
      if (put != null
          && change.key().kind().equals(key.kind())
          && !change.key().equals(key)
          && named(change.key(), put, entry.name())) {
        throw MeshRules.denied("the name '%s' is given twice".formatted(entry.name()));
      }
    }
  }

  /** A leaf would miss the move of a node to another leaf, and refuse to let its enrollment go. */
  private static void requireSameSite(PolicySnapshot policy, ResourceKey key, String body)
      throws PolicyException {
    Resource held = policy.resources().get(key);
    if (held != null && !SitePatterns.siteIn(held.body()).equals(SitePatterns.siteIn(body))) {
      throw MeshRules.denied(
          "%s is at site '%s', and cannot move to '%s'; retire it, and let it join there"
              .formatted(key, SitePatterns.siteIn(held.body()), SitePatterns.siteIn(body)));
    }
  }

  private static boolean named(ResourceKey key, String body, String name) {
    return EnrollmentJson.read(key, body).path("name").asText().equals(name);
  }

  /** Checks that revoked keys are deleted and that an operator and a node remain. */
  static void check(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    for (Change change : proposal.changes()) {
      if (change.body() != null && change.key().kind().equals(EnrollmentKind.REVOKED.text())) {
        requireDeleted(policy, proposal, change.key().name());
      }
    }
    requireOneThatMayVote(policy, proposal);
    for (EnrollmentKind kind : List.of(EnrollmentKind.OPERATOR, EnrollmentKind.NODE)) {
      boolean deletes =
          proposal.changes().stream()
              .anyMatch(change -> change.body() == null && change.key().kind().equals(kind.text()));
      boolean adds =
          proposal.changes().stream()
              .anyMatch(change -> change.body() != null && change.key().kind().equals(kind.text()));
      if (deletes && !adds && remaining(policy, proposal, kind.text()).isEmpty()) {
        throw MeshRules.denied(
            "the last %s cannot be taken away; enroll another first"
                .formatted(kind == EnrollmentKind.NODE ? "node" : "operator"));
      }
    }
  }

  /** Followers take policy only from a node that may vote, so the last one keeps that right. */
  private static void requireOneThatMayVote(PolicySnapshot policy, Proposal proposal)
      throws PolicyException {
    String kind = EnrollmentKind.NODE.text();
    List<Change> changes =
        proposal.changes().stream().filter(change -> change.key().kind().equals(kind)).toList();
    if (changes.stream().allMatch(change -> change.expected() == Change.ABSENT)) {
      return;
    }
    Map<ResourceKey, String> bodies = new TreeMap<>();
    policy.list(kind).forEach((key, node) -> bodies.put(key, node.body()));
    boolean before = anyMayVote(bodies);
    changes.forEach(change -> bodies.compute(change.key(), (key, old) -> change.body()));
    if (before && !bodies.isEmpty() && !anyMayVote(bodies)) {
      throw MeshRules.denied(
          "no node that may vote would be left; first give another that right: `rhizome node rights NODE --vote`");
    }
  }

  private static boolean anyMayVote(Map<ResourceKey, String> nodes) {
    return nodes.entrySet().stream()
        .map(node -> RightsJson.read(EnrollmentJson.read(node.getKey(), node.getValue())))
        .anyMatch(rights -> rights.vote() == NodeRights.Vote.YES);
  }

  private static void requireDeleted(PolicySnapshot policy, Proposal proposal, String id)
      throws PolicyException {
    for (EnrollmentKind kind : List.of(EnrollmentKind.OPERATOR, EnrollmentKind.NODE)) {
      if (remaining(policy, proposal, kind.text()).contains(kind.key(id))) {
        throw MeshRules.denied(
            "%s is revoked, so it must be deleted with it".formatted(kind.key(id)));
      }
    }
  }

  /** Returns the existing keys of a kind that the proposal does not delete. */
  private static SortedSet<ResourceKey> remaining(
      PolicySnapshot policy, Proposal proposal, String kind) {
    SortedSet<ResourceKey> keys =
        new TreeSet<>(
            policy
                .resources()
                .subMap(new ResourceKey(kind, "0"), new ResourceKey(kind + "Z", "0"))
                .keySet());
    keys.removeIf(key -> !key.kind().equals(kind));
    proposal.changes().stream()
        .filter(change -> change.body() == null)
        .forEach(change -> keys.remove(change.key()));
    return keys;
  }
}
