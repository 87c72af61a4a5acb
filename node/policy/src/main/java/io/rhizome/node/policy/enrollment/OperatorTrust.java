// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.store.Digest;
import java.security.PublicKey;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The one rule for the signatures of operators, on policy, revocations, recoveries, models,
 * releases and bundles. It needs no clock and does no IO. Immutable.
 *
 * <ol>
 *   <li>A key is an operator if policy has it, or if a signature that counts has enrolled it, and
 *       it is not revoked.
 *   <li>An operator's signature counts.
 *   <li>A revoked key's signature counts only for what its {@link SignatureHandover} keeps, and
 *       only if the heir's signature counts for the same thing.
 * </ol>
 *
 * <p>Example: a signs a model, and b replaces a and keeps it. If b leaks, and c replaces b without
 * keeping that model, a's signature stops counting too, because a thief could have vouched for it.
 *
 * <p>The caller must have verified the signatures of every {@link Origin} that it passes.
 *
 * @param policy a policy, with what has been learned beyond it at the next version
 */
public record OperatorTrust(PolicyImage policy) {
  /**
   * Whether the heir signed a handover. A node asks for each chunk of a model that it passes on.
   */
  private static final Cache<SignatureHandover, Boolean> SIGNED =
      CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(64).build();

  public static OperatorTrust of(PolicySnapshot policy) {
    return new OperatorTrust(new PolicyImage(policy, List.of()));
  }

  private Optional<Resource> find(EnrollmentKind kind, String id) {
    return policy.snapshot().get(kind.text(), id);
  }

  /** Returns whether a key may sign anything. */
  public boolean isOperator(String id) {
    return find(EnrollmentKind.OPERATOR, id).isPresent();
  }

  public boolean isRevoked(String id) {
    return find(EnrollmentKind.REVOKED, id).isPresent();
  }

  /** Returns the handover of a revoked operator, unverified. */
  public Optional<SignatureHandover> handoverOf(NodeId id) {
    return find(EnrollmentKind.REVOKED, id.toString())
        .map(revoked -> RevokedBody.parse(revoked.key(), revoked.body()).handover())
        .filter(handover -> handover.revoked().equals(id));
  }

  /** Returns the public key of a present or former operator. */
  public Optional<PublicKey> keyOf(NodeId id) {
    return find(EnrollmentKind.OPERATOR, id.toString())
        .map(entry -> EntryBody.parse(entry.key(), entry.body()).key())
        .or(() -> handoverOf(id).map(SignatureHandover::key));
  }

  /** Returns whether a key's signature of a subject would count. */
  public boolean counts(NodeId signer, Digest subject) {
    Set<NodeId> visited = new HashSet<>();
    NodeId next = signer;
    while (!isOperator(next.toString())) {
      Optional<SignatureHandover> handover =
          handoverOf(next).filter(each -> each.kept().contains(subject)).filter(this::isSigned);
      if (handover.isEmpty() || !visited.add(next)) {
        return false;
      }
      next = handover.get().heir();
    }
    return true;
  }

  private boolean isSigned(SignatureHandover handover) {
    return keyOf(handover.heir())
        .filter(key ->
            SIGNED
                .asMap()
                .computeIfAbsent(
                    handover,
                    each -> PublicKeys.verify(key, each.signedBytes(), each.signature().toArray())))
        .isPresent();
  }

  /** Returns whether a signature is valid, and counts for the subject of its message. */
  public boolean accepts(NodeId signer, Digest subject, byte[] message, byte[] signature) {
    return counts(signer, subject)
        && keyOf(signer).filter(key -> PublicKeys.verify(key, message, signature)).isPresent();
  }

  /** Returns whether the signature of a recovery is valid, and counts. */
  public boolean accepts(EpochStatement epoch) {
    return accepts(
        epoch.operator(),
        SignatureHandover.subjectOf(epoch),
        epoch.signedBytes().toArray(),
        epoch.signature().toArray());
  }

  /** Returns whether an operator signed a proposal, who may be known only by its grants. */
  public boolean accepts(Origin origin) {
    Proof proof = origin.proposal().proof();
    return proof.by() == Proof.By.OPERATOR
        && withEnrollments(origin.grant()).isOperator(proof.subject());
  }

  /**
   * Learns the operators that an origin and its grants enroll, as far as their signatures count.
   */
  public OperatorTrust withEnrollments(@Nullable Origin origin) {
    if (origin == null || origin.proposal().proof().by() != Proof.By.OPERATOR) {
      return this;
    }
    OperatorTrust trust = withEnrollments(origin.grant());
    NodeId signer = NodeId.parse(origin.proposal().proof().subject());
    for (Change change : changesOfOperators(origin)) {
      String id = change.key().name();
      if (!trust.isOperator(id)
          && !trust.isRevoked(id)
          && isEnrollment(change)
          && trust.counts(signer, SignatureHandover.subjectOf(NodeId.parse(id)))) {
        trust = trust.with(change.key(), change.body(), origin);
      }
    }
    return trust;
  }

  /** No leader may have seen the proposal, so its body may be anything. */
  private static boolean isEnrollment(Change change) {
    try {
      return change.body() != null
          && EnrollmentJson.isName(EntryBody.parse(change.key(), change.body()).name());
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  /** Learns an origin's enrollments, and then its revocations of operators if its signer is one. */
  public OperatorTrust after(Origin origin) {
    OperatorTrust trust = withEnrollments(origin);
    if (!trust.accepts(origin)) {
      return trust;
    }
    for (Change change : changesOfOperators(origin)) {
      String id = change.key().name();
      Change revoked = origin.change(EnrollmentKind.REVOKED.key(id)).orElse(null);
      if (change.body() == null
          && revoked != null
          && revoked.body() != null
          && !trust.isRevoked(id)) {
        trust =
            trust
                .with(change.key(), null, origin)
                .with(revoked.key(), revoked.body(), origin)
                .withoutStrangers(NodeId.parse(id), origin);
      }
    }
    return trust;
  }

  /**
   * Forgets the learned operators that a revocation does not know: a thief may have enrolled them.
   */
  private OperatorTrust withoutStrangers(NodeId revoked, Origin revocation) {
    Set<Digest> kept =
        handoverOf(revoked).<Set<Digest>>map(SignatureHandover::kept).orElse(Set.of());
    OperatorTrust trust = this;
    for (Resource entry : policy.snapshot().list(EnrollmentKind.OPERATOR.text()).values()) {
      if (entry.version() > policy.snapshot().version()
          && !kept.contains(SignatureHandover.subjectOf(NodeId.parse(entry.key().name())))
          && revocation.chain().stream().allMatch(link -> link.change(entry.key()).isEmpty())) {
        trust = trust.with(entry.key(), null, null);
      }
    }
    return trust;
  }

  /** Returns the enrollments and deletions of operators in an origin's own proposal. */
  public static List<Change> changesOfOperators(Origin origin) {
    return origin.proposal().changes().stream()
        .filter(change -> change.key().kind().equals(EnrollmentKind.OPERATOR.text()))
        .toList();
  }

  private OperatorTrust with(ResourceKey key, @Nullable String body, @Nullable Origin origin) {
    PolicySnapshot held = policy.snapshot();
    Resource resource =
        body == null || origin == null
            ? null
            : new Resource(
                key,
                held.version() + 1,
                body,
                origin.proposal().proof().author(),
                ExpiryClock.stampMillis(held));
    SortedMap<ResourceKey, Origin> origins = new TreeMap<>(policy.origins());
    origins.compute(key, (same, old) -> origin);
    return new OperatorTrust(new PolicyImage(held.with(key, resource), List.of(), origins));
  }
}
