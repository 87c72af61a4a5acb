// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinStatement;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.node.protocol.Reason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Validates a join proposal. It must add exactly one {@code Node}, as stated by the token's holder
 * and allowed by the token, and consume one use. The proposing seed cannot add anything.
 */
public final class JoinRules {
  private JoinRules() {}

  static void check(PolicySnapshot policy, Proposal proposal, String mesh, long nowMillis)
      throws PolicyException {
    Proof proof = proposal.proof();
    ResourceKey tokenKey = EnrollmentKind.TOKEN.key(proof.subject());
    TokenBody token = token(policy, tokenKey);
    requireEnrolls(token, proposal, mesh);
    Change node = nodeOf(proposal);
    Resource enrolled = policy.resources().get(node.key());
    if (enrolled != null && enrolled.body().equals(node.body())) {
      // A replay is harmless, because the change requires the node to be absent.
      return;
    }
    requireUnused(token);
    requireUnexpired(token, ExpiryClock.nowMillis(nowMillis, ExpiryClock.stampMillis(policy)));
    requireUse(proposal, tokenKey, token, version(policy, tokenKey));
  }

  /**
   * Checks that the token signed the join's statement, and that the join's {@code Node} is as
   * stated and as the token allows. Needs no clock and no policy, and ignores the token's uses.
   * Throws {@link IllegalArgumentException} if the statement or the entry is damaged.
   */
  public static void requireEnrolls(TokenBody token, Proposal join, String mesh)
      throws PolicyException {
    Proof proof = join.proof();
    requireSigned(token, proof.statement().toArray(), proof.signature().toArray());
    JoinStatement statement = statement(proof);
    if (!statement.getMesh().equals(mesh)) {
      throw MeshRules.denied("the token is for another mesh");
    }
    Change node = nodeOf(join);
    Roster.Entry entry = EntryBody.parse(node.key(), String.valueOf(node.body()));
    requireAsStated(statement, entry);
    requireAllowed(token, entry);
    // Another spelling could hide the rights from an earlier release.
    EnrollmentJson.requireSame(node.key(), String.valueOf(node.body()), EntryBody.of(entry));
  }

  static TokenBody token(PolicySnapshot policy, ResourceKey key) throws PolicyException {
    Resource resource = policy.resources().get(key);
    if (resource == null) {
      throw new JoinDenial(
          Reason.UNKNOWN_TOKEN, "there is no such token; it was deleted, or is another mesh's");
    }
    return TokenBody.parse(key, resource.body());
  }

  static long version(PolicySnapshot policy, ResourceKey key) {
    Resource resource = policy.resources().get(key);
    return resource == null ? Change.ABSENT : resource.version();
  }

  static void requireSigned(TokenBody token, byte[] statement, byte[] signature)
      throws PolicyException {
    if (!TokenKey.verify(token.key().toArray(), statement, signature)) {
      throw MeshRules.denied("the token did not sign the join statement");
    }
  }

  private static JoinStatement statement(Proof proof) throws PolicyException {
    try {
      return JoinStatement.parseFrom(proof.statement().toArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("the statement is damaged", e);
    }
  }

  private static Change nodeOf(Proposal proposal) throws PolicyException {
    List<Change> nodes =
        proposal.changes().stream()
            .filter(change -> change.key().kind().equals(EnrollmentKind.NODE.text()))
            .toList();
    if (proposal.changes().size() != 2
        || nodes.size() != 1
        || nodes.get(0).body() == null
        || nodes.get(0).expected() != Change.ABSENT) {
      throw MeshRules.denied("a token enrolls one node at a time, and does nothing else");
    }
    return nodes.get(0);
  }

  private static void requireAsStated(JoinStatement statement, Roster.Entry entry)
      throws PolicyException {
    boolean same =
        NodeId.of(statement.getNode().toByteArray()).equals(entry.id())
            && statement.getName().equals(entry.name())
            && new TreeMap<>(statement.getLabelsMap()).equals(entry.labels());
    if (!same) {
      throw MeshRules.denied("the node does not match the signed join statement");
    }
  }

  static void requireUnused(TokenBody token) throws PolicyException {
    if (token.uses() == 0) {
      throw MeshRules.denied("the token is used up; ask an operator for another");
    }
  }

  private static void requireUnexpired(TokenBody token, long nowMillis) throws PolicyException {
    if (nowMillis > token.expiresMillis()) {
      throw MeshRules.denied(
          "the token expired at %s; ask an operator for another"
              .formatted(Instant.ofEpochMilli(token.expiresMillis())));
    }
  }

  private static void requireAllowed(TokenBody token, Roster.Entry entry) throws PolicyException {
    if (!entry.rights().equals(token.rights())) {
      throw MeshRules.denied(
          "the token gives a node the rights '%s', not '%s'"
              .formatted(token.rights().text(), entry.rights().text()));
    }
    for (Map.Entry<String, String> label : entry.labels().entrySet()) {
      List<String> choices = token.labels().getOrDefault(label.getKey(), List.of());
      if (!choices.contains(label.getValue())) {
        throw MeshRules.denied(
            "the token does not allow %s=%s, but %s"
                .formatted(
                    label.getKey(),
                    label.getValue(),
                    choices.isEmpty() ? "nothing" : String.join(", ", choices)));
      }
    }
    for (Map.Entry<String, List<String>> must : token.labels().entrySet()) {
      if (!entry.labels().containsKey(must.getKey())) {
        throw MeshRules.denied(
            "the token wants a %s: one of %s"
                .formatted(must.getKey(), String.join(", ", must.getValue())));
      }
    }
  }

  private static void requireUse(
      Proposal proposal, ResourceKey tokenKey, TokenBody token, long version)
      throws PolicyException {
    boolean used = proposal.changes().contains(Change.put(tokenKey, token.used().text(), version));
    if (!used) {
      boolean conflict =
          proposal.changes().stream()
              .anyMatch(change -> change.key().equals(tokenKey) && change.expected() < version);
      if (conflict) {
        throw new PolicyException(
            PolicyException.Code.CONFLICT, "another node joined with the same token just now");
      }
      throw MeshRules.denied("a join must consume one of the token's uses");
    }
  }
}
