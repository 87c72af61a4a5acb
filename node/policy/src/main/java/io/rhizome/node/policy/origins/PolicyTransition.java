// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static io.rhizome.node.policy.origins.OriginSignatures.denied;
import static io.rhizome.node.policy.origins.OriginSignatures.signerKey;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.Origins;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks one state of policy against the one that a node holds, resource by resource. The same
 * rules decide a proposal and verify a record or a snapshot, so a follower accepts whatever honest
 * voters have decided.
 *
 * <ul>
 *   <li>A resource is what its origin says, and the origin passes {@link OriginSignatures}.
 *   <li>A new origin is later than the held one, and the held state has revoked none of its
 *       signers.
 *   <li>A resource disappears only by a tombstone or a revocation, unless the node has missed more
 *       deletions than the voters keep.
 * </ul>
 *
 * <p>{@code DENIED} means a forgery. {@code CONFLICT} means that a signed change comes too late,
 * which happens to honest authors too. Not thread-safe.
 */
final class PolicyTransition {

  private static final List<EnrollmentKind> MEMBERS =
      List.of(EnrollmentKind.NODE, EnrollmentKind.OPERATOR);

  private final OriginSignatures signatures;
  private final Side held;
  private final Side next;

  /** Knows only committed revocations, because all voters must decide alike. */
  private final OperatorTrust trust;

  private final Map<Use, Origin> joins = new HashMap<>();
  private final Map<String, List<Map.Entry<ResourceKey, Origin>>> tombstones = new HashMap<>();

  /**
   * A state of policy.
   *
   * @param lacks tests for the keys about which the state says nothing, as an excerpt does
   */
  record Side(PolicyImage image, Predicate<ResourceKey> lacks) {
    static final Side NOTHING = new Side(PolicyImage.EMPTY, key -> true);

    @Nullable Origin origin(ResourceKey key) {
      return image.origins().get(key);
    }

    @Nullable String body(ResourceKey key) {
      Resource resource = image.snapshot().resources().get(key);
      return resource == null ? null : resource.body();
    }

    boolean has(ResourceKey key) {
      return body(key) != null;
    }

    boolean omits(ResourceKey key) {
      return origin(key) == null && lacks.test(key);
    }

    long version() {
      return image.snapshot().version();
    }
  }

  /** One use of a token. */
  private record Use(ResourceKey token, OriginAge age) {}

  PolicyTransition(OriginSignatures signatures, Side held, Side next) {
    this.signatures = signatures;
    this.held = held;
    this.next = next;
    trust = new OperatorTrust(held.image());
  }

  void check() throws PolicyException {
    SortedSet<ResourceKey> changed = ChangedKeys.between(held.image(), next.image());
    changed.removeIf(PolicySnapshot::isMark);
    for (ResourceKey key : changed) {
      try {
        checkResource(key);
      } catch (PolicyException e) {
        throw new PolicyException(e.code(), key + ": " + e.getMessage(), e);
      }
    }
  }

  private void checkResource(ResourceKey key) throws PolicyException {
    Origin origin = next.origin(key);
    if (origin == null && next.has(key)) {
      throw conflict("nobody has signed it");
    }
    if (origin == null) {
      checkDisappearance(key);
      return;
    }
    if (origin
        .change(key)
        .filter(change -> Objects.equals(change.body(), next.body(key)))
        .isEmpty()) {
      throw denied("it is not what was signed");
    }
    signatures.require(origin);
    if (origin.proposal().isEndorsement() && !next.has(key)) {
      throw denied("an endorsement deletes nothing");
    }
    checkEnrollment(key);
    checkChain(origin);
    if (!held.omits(key) && !origin.equals(held.origin(key))) {
      requireLater(key, origin);
      requireCurrentSigners(origin);
    }
  }

  private void checkEnrollment(ResourceKey key) throws PolicyException {
    EnrollmentKind kind = EnrollmentKind.of(key.kind()).orElse(null);
    if (kind == null) {
      return;
    }
    boolean valid =
        switch (kind) {
          case NODE, OPERATOR -> next.has(key) != next.has(EnrollmentKind.REVOKED.key(key.name()));
          case REVOKED ->
              next.has(key)
                  && MEMBERS.stream().noneMatch(member -> next.has(member.key(key.name())));
          case FOUNDING, PROTECTION ->
              next.has(key) && (!held.has(key) || Objects.equals(held.body(key), next.body(key)));
          case MESH_KEY -> next.has(key);
          case TOKEN -> true;
        };
    if (!valid) {
      throw conflict(
          kind == EnrollmentKind.NODE || kind == EnrollmentKind.OPERATOR
              ? "a member of a protected mesh leaves it by its revocation, and never returns"
              : "it cannot be changed like this in a protected mesh");
    }
  }

  /** Keeps one use of a token, and one node's key, from enrolling two nodes. */
  private void checkChain(Origin origin) throws PolicyException {
    if (origin.proposal().proof().by() == Proof.By.OPERATOR) {
      return;
    }
    for (Origin link : origin.chain()) {
      Proof proof = link.proposal().proof();
      if (proof.by() == Proof.By.TOKEN) {
        Origin token = next.origin(signerKey(proof));
        Origin other = joins.putIfAbsent(new Use(signerKey(proof), OriginAge.of(link)), link);
        if (token != null) {
          signatures.require(token);
        }
        if ((other != null && !other.equals(link))
            || (token != null && OriginAge.of(link).isAfter(OriginAge.of(token)))) {
          throw denied("its join has not consumed a use of the token");
        }
      } else if (proof.by() == Proof.By.NODE && !OriginSignatures.isFounding(link)) {
        Origin revocation = next.origin(EnrollmentKind.REVOKED.key(proof.subject()));
        if (revocation == null
            || !(revocation.equals(link) || revocation.proposal().isEndorsement())) {
          throw conflict("the key that signed it was revoked by another change");
        }
      } else {
        return;
      }
    }
  }

  private void requireLater(ResourceKey key, Origin origin) throws PolicyException {
    Origin was = held.origin(key);
    Proof proof = origin.proposal().proof();
    boolean mayReplace =
        proof.by() == Proof.By.OPERATOR
            || (proof.by() == Proof.By.TOKEN && key.equals(signerKey(proof)));
    if (was != null && !(mayReplace && OriginAge.of(origin).isAfter(OriginAge.of(was)))) {
      throw conflict("it has been changed since this change was made; look again");
    }
  }

  /** Follows the grants of a new origin until it reaches one that the held state has. */
  private void requireCurrentSigners(Origin origin) throws PolicyException {
    for (Origin link : origin.chain()) {
      if (OriginSignatures.isFounding(link)) {
        throw denied("a mesh is founded once");
      }
      requireNotRevoked(link);
      Proposal proposal = link.proposal();
      ResourceKey signer = signerKey(proposal.proof());
      if (proposal.proof().by() == Proof.By.OPERATOR) {
        if (isOutdated(proposal) || proposal.basis() >= next.version()) {
          throw conflict(
              "it was made at version %d, which is not recent".formatted(proposal.basis()));
        }
        if (trust.isOperator(signer.name())) {
          return;
        }
      } else if (isGrantHeld(link, signer)) {
        return;
      }
    }
  }

  /** A revocation that a recovery has lost may be committed again. */
  private boolean isOutdated(Proposal proposal) {
    return proposal.basis() < oldestBasis()
        && !(EpochStatement.isRecoveredBetween(proposal.basis(), next.version())
            && RevokedCredentials.onlyRevokes(proposal));
  }

  /** Checks a join or a node's proposal against the held state of its signer. */
  private boolean isGrantHeld(Origin link, ResourceKey signer) throws PolicyException {
    Origin grant = Objects.requireNonNull(link.grant());
    Origin known = held.origin(signer);
    boolean joins = link.proposal().proof().by() == Proof.By.TOKEN;
    if (joins) {
      // A token ends with its operator, or a thief of that key could enroll nodes to an excerpt.
      requireNotRevoked(grant);
    }
    if (known == null) {
      return held.omits(signer);
    }
    boolean same = known.equals(grant) || (joins && grant.equals(known.grant()));
    if (!OriginAge.of(joins || same ? link : grant).isAfter(OriginAge.of(known))) {
      throw conflict(signer + " has been changed since");
    }
    return same;
  }

  private void requireNotRevoked(Origin link) throws PolicyException {
    for (String signer : OriginSignatures.signers(link.proposal())) {
      if (trust.isRevoked(signer)) {
        throw conflict("it rests on a signature of %s, which was revoked".formatted(signer));
      }
    }
  }

  /** Voters refuse a proposal with an older basis, so none was committed after the held state. */
  private long oldestBasis() {
    return held.version() - PolicyLimits.MAX_RECORDS;
  }

  private void checkDisappearance(ResourceKey key) throws PolicyException {
    if (next.omits(key) || isRevoked(key) || succeedsRevokedKey(key)) {
      return;
    }
    // Half of the limit, because a resource that is made again takes the place of its tombstone.
    Origin was = held.origin(key);
    long least = held.has(key) || was == null ? oldestBasis() : was.proposal().basis();
    long missed =
        tombstones
            .computeIfAbsent(key.kind(), kind -> Origins.tombstones(next.image(), kind))
            .stream()
            .filter(tombstone -> tombstone.getValue().proposal().basis() >= least)
            .filter(tombstone ->
                !held.has(key) || !tombstone.getValue().equals(held.origin(tombstone.getKey())))
            .count();
    boolean member = MEMBERS.stream().anyMatch(kind -> kind.text().equals(key.kind()));
    if (member || missed < PolicyLimits.MAX_TOMBSTONES / 2) {
      throw conflict("it is missing, and nobody has signed its deletion");
    }
  }

  private boolean isRevoked(ResourceKey key) {
    Origin revocation = next.origin(EnrollmentKind.REVOKED.key(key.name()));
    if (revocation == null) {
      return false;
    }
    // A sign-in may revoke nodes, but its proposals cannot name an operator's resource.
    return key.kind().equals(EnrollmentKind.OPERATOR.text())
        ? revocation.change(key).isPresent() || revocation.proposal().isEndorsement()
        : key.kind().equals(EnrollmentKind.NODE.text()) || key.kind().equals(NodeCertificate.KIND);
  }

  /** A stolen voter may have shown a replacement of its key that was never committed. */
  private boolean succeedsRevokedKey(ResourceKey key) {
    Origin was = held.origin(key);
    for (Origin link : was == null ? List.<Origin>of() : was.chain()) {
      Proof proof = link.proposal().proof();
      if (proof.by() != Proof.By.NODE || OriginSignatures.isFounding(link)) {
        return false;
      }
      Origin revocation = next.origin(EnrollmentKind.REVOKED.key(proof.subject()));
      if (revocation != null
          && revocation.proposal().proof().by() == Proof.By.OPERATOR
          && !revocation.proposal().isEndorsement()) {
        return true;
      }
    }
    return false;
  }

  /** Watchers get the records in place of the state, so the records must lead to that state. */
  void checkRecords() throws PolicyException {
    List<PolicyRecord> records = next.image().records();
    for (int i = 0; i < records.size(); i++) {
      if (records.get(i).version() != next.version() - (records.size() - 1 - i)) {
        throw denied("the history has a gap at version " + records.get(i).version());
      }
    }
    if (held.version() == 0 || next.image().recordAfter(held.version()).isEmpty()) {
      return; // Readers begin with a snapshot.
    }
    Map<ResourceKey, @Nullable String> written = new HashMap<>();
    for (long version = held.version(); version < next.version(); version++) {
      PolicyRecord record = next.image().recordAfter(version).orElseThrow();
      for (Change change : record.changes()) {
        if (!PolicySnapshot.isMark(change.key())) {
          requireSigned(record, change);
          written.put(change.key(), change.body());
        }
      }
    }
    SortedSet<ResourceKey> keys = ChangedKeys.between(held.image(), next.image());
    keys.removeIf(PolicySnapshot::isMark);
    keys.addAll(written.keySet());
    for (ResourceKey key : keys) {
      String expected = written.containsKey(key) ? written.get(key) : held.body(key);
      if (!held.omits(key) && !next.omits(key) && !Objects.equals(expected, next.body(key))) {
        throw denied(key + ": it is not what the history says");
      }
    }
  }

  private void requireSigned(PolicyRecord record, Change change) throws PolicyException {
    Origin origin = record.origin();
    if (origin == null || !origin.proposal().changes().contains(change)) {
      throw denied(
          "%s: nobody has signed its change in version %d"
              .formatted(change.key(), record.version()));
    }
    signatures.require(origin);
  }

  private static PolicyException conflict(String why) {
    return new PolicyException(Code.CONFLICT, why);
  }
}
