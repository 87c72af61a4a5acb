// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.origins.OriginSignatures;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.node.policy.time.ExpiryClock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The revocations that one node has, in the order in which it took them. Each ends at least one
 * {@linkplain RevokedCredentials credential} that no earlier one has ended. A set that has left
 * this package never changes, and is thread-safe.
 */
public final class RevocationSet {
  public static final RevocationSet EMPTY = new RevocationSet();

  /** The bound of {@link #bytes} for API keys, tokens, departures and all that sign-ins sign. */
  public static final int MAX_BYTES = 12 << 20;

  /** Further room for what an operator's own key revokes, so that no sign-in can use it all. */
  private static final int RESERVED_BYTES = 4 << 20;

  /**
   * Each replacement of a node's key repeats all earlier ones, so a stolen node could fill the set.
   * Further ones are only in policy.
   */
  private static final int MAX_REPLACED_KEYS = 16;

  /** Holds the longest chain of operators, and still fits into one message. */
  private static final int MAX_ORIGIN_BYTES = 256 << 10;

  /** The memory that is counted for each credential. */
  private static final int CREDENTIAL_BYTES = 200;

  private static final String RETIRED_SUFFIX = "\"reason\":\"" + RevokedBody.RETIRED + "\"}";

  private final List<Origin> origins;
  private final Map<ResourceKey, Origin> credentials;

  /** The successors of revoked nodes, each with the revocation of its predecessor. */
  private final Map<String, Origin> successors;

  private long bytes;

  /** The size of the retirements of nodes, which have {@link #MAX_BYTES} of their own. */
  private long retiredBytes;

  RevocationSet() {
    origins = new ArrayList<>();
    credentials = new HashMap<>();

    successors = new HashMap<>();
  }

  RevocationSet copy() {
    RevocationSet copy = new RevocationSet();
    copy.origins.addAll(origins);
    copy.credentials.putAll(credentials);
    copy.retiredBytes = retiredBytes;
    copy.successors.putAll(successors);
    copy.bytes = bytes;
    return copy;
  }

  /** Returns whether an origin revokes something that this set does not. */
  public boolean lacks(Origin origin) {
    return !credentials.keySet().containsAll(RevokedCredentials.of(origin.proposal()));
  }

  /** Adds a verified origin. Returns false if it is nothing new, or has no room. */
  boolean add(Origin origin) {
    if (!lacks(origin) || predecessors(origin).size() > MAX_REPLACED_KEYS) {
      return false;
    }
    Proposal proposal = origin.proposal();
    Set<ResourceKey> revoked = RevokedCredentials.of(proposal);
    int encoded = PolicyCodec.encode(origin).length;
    boolean retires = isRetirement(origin);
    long after =
        (retires ? retiredBytes : bytes) + encoded + (long) CREDENTIAL_BYTES * revoked.size();
    boolean mayUseReserve =
        proposal.proof().by() == Proof.By.OPERATOR
            && OriginSignatures.signers(proposal).size() == 1
            && revoked.stream().noneMatch(RevokedCredentials::endsByDeletion);
    if (encoded > MAX_ORIGIN_BYTES || after > MAX_BYTES + (mayUseReserve ? RESERVED_BYTES : 0)) {
      return false;
    }
    if (retires) {
      retiredBytes = after;
    } else {
      bytes = after;
    }
    origins.add(origin);
    revoked.forEach(credential -> credentials.putIfAbsent(credential, origin));

    return true;
  }

  /**
   * Returns the enrolled nodes that are not known to be revoked yet, but have got their key from a
   * node that an operator revoked. Each comes with that revocation.
   */
  Map<String, Origin> newSuccessors(PolicyImage policy) {
    Map<String, Origin> found = new TreeMap<>();
    policy
        .origins()
        .forEach((key, origin) -> {
          if (origin.proposal().proof().by() == Proof.By.NODE
              && key.kind().equals(EnrollmentKind.NODE.text())
              && !isRevoked(key.name())) {
            predecessors(origin).stream()
                .map(credentials::get)
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(revocation -> found.put(key.name(), revocation));
          }
        });
    return found;
  }

  /** Returns the resources of the former keys of the node that an origin enrolls. */
  static List<ResourceKey> predecessors(Origin enrollment) {
    return enrollment.chain().stream()
        .takeWhile(link -> link.proposal().proof().by() == Proof.By.NODE && link.grant() != null)
        .map(link -> EnrollmentKind.NODE.key(link.proposal().proof().subject()))
        .toList();
  }

  void addSuccessors(Map<String, Origin> found) {
    successors.putAll(found);
  }

  /** The revocations, the oldest first. */
  public List<Origin> origins() {
    return Collections.unmodifiableList(origins);
  }

  public Set<ResourceKey> credentials() {
    return Collections.unmodifiableSet(credentials.keySet());
  }

  /** The size that counts against {@link #MAX_BYTES}. */
  public long bytes() {
    return bytes;
  }

  boolean has(ResourceKey credential) {
    return credentials.containsKey(credential);
  }

  /** Returns whether this very proposal is one of the revocations. */
  boolean has(Proposal proposal) {
    return RevokedCredentials.of(proposal).stream()
        .map(credentials::get)
        .anyMatch(origin -> origin != null && origin.proposal().equals(proposal));
  }

  static boolean endsOperator(Origin origin) {
    return RevokedCredentials.of(origin.proposal()).stream()
        .anyMatch(key -> key.kind().equals(EnrollmentKind.OPERATOR.text()));
  }

  private static boolean isRetirement(Origin origin) {
    return !endsOperator(origin)
        && origin.proposal().changes().stream()
            .filter(RevokedCredentials::putsRevoked)
            .anyMatch(change -> String.valueOf(change.body()).endsWith(RETIRED_SUFFIX));
  }

  /**
   * Applies the replacements of operators that a policy lacks. Whoever has revoked an operator is
   * learned in the same step, so that a node is never left without one.
   */
  public PolicyImage replaceOperators(PolicyImage policy) {
    OperatorTrust trust = new OperatorTrust(policy);
    for (Origin origin : origins) {
      if (OperatorTrust.changesOfOperators(origin).stream()
          .filter(change -> change.body() == null)
          .map(change -> change.key().name())
          .anyMatch(Predicate.not(trust::isRevoked))) {
        trust = trust.after(origin);
      }
    }
    return trust.policy();
  }

  /** Returns whether a key is revoked as a node and as a sign-in. */
  boolean isRevoked(String id) {
    return revocationOf(id).isPresent();
  }

  Optional<Origin> revocationOf(String id) {
    return Optional.ofNullable(
        credentials.getOrDefault(EnrollmentKind.REVOKED.key(id), successors.get(id)));
  }

  /** Returns the former names of the voters that a policy or this set revokes. */
  public Map<NodeId, String> revokedAmong(List<NodeId> voters, PolicySnapshot policy) {
    Map<NodeId, String> names = new TreeMap<>();
    for (NodeId voter : voters) {
      ResourceKey key = EnrollmentKind.REVOKED.key(voter);
      policy
          .get(key.kind(), key.name())
          .map(Resource::body)
          .or(() -> revocationOf(key.name()).map(origin -> bodyOf(key, origin)))
          .ifPresent(body -> names.put(voter, RevokedBody.parse(key, body).name()));
    }
    return names;
  }

  /** Returns the credentials with which a proposal was signed. */
  public static List<ResourceKey> signersOf(Proposal proposal) {
    List<String> ids = OriginSignatures.signers(proposal);
    EnrollmentKind role =
        switch (proposal.proof().by()) {
          case OPERATOR -> EnrollmentKind.OPERATOR;
          case NODE -> EnrollmentKind.REVOKED;
          case TOKEN -> EnrollmentKind.TOKEN;
        };
    return Stream.concat(
            Stream.of(role.key(ids.get(0))), ids.stream().skip(1).map(EnrollmentKind.REVOKED::key))
        .toList();
  }

  /** Returns whether a credential, or the one that a resource enrolls, is revoked. */
  boolean ends(ResourceKey key) {
    return (key.kind().equals(EnrollmentKind.NODE.text())
            || key.kind().equals(EnrollmentKind.REVOKED.text()))
        ? isRevoked(key.name())
        : has(key);
  }

  /** Returns the revocations that a policy does not have in full, the oldest first. */
  public List<Origin> missingFrom(PolicySnapshot policy) {
    Set<Origin> missing = Collections.newSetFromMap(new IdentityHashMap<>());
    missing.addAll(differences(policy).values());
    return origins.stream().filter(missing::contains).toList();
  }

  /** Returns the resources that a policy must gain or lose, each with its revocation. */
  private Map<ResourceKey, Origin> differences(PolicySnapshot policy) {
    Map<ResourceKey, Resource> resources = policy.resources();
    Map<ResourceKey, Origin> differences = new HashMap<>();
    BiConsumer<String, Origin> revokeKey =
        (id, origin) -> {
          ResourceKey revoked = EnrollmentKind.REVOKED.key(id);
          ResourceKey node = EnrollmentKind.NODE.key(id);
          ResourceKey operator = EnrollmentKind.OPERATOR.key(id);
          if (!resources.containsKey(revoked)
              && (!resources.containsKey(operator) || has(operator))) {
            differences.put(revoked, credentials.getOrDefault(operator, origin));
          }
          if (resources.containsKey(node)) {
            differences.put(node, origin);
          }
        };
    successors.forEach(revokeKey);
    credentials.forEach((key, origin) -> {
      if (key.kind().equals(EnrollmentKind.REVOKED.text())) {
        revokeKey.accept(key.name(), origin);
      } else if (resources.containsKey(key)) {
        differences.put(key, origin);
      }
    });
    return differences;
  }

  /** Returns a policy as it would be with all these revocations; the same one if it has them. */
  public PolicySnapshot applyTo(PolicySnapshot committed) {
    PolicySnapshot policy = replaceOperators(new PolicyImage(committed, List.of())).snapshot();
    Map<ResourceKey, Origin> differences = differences(policy);
    if (differences.isEmpty()) {
      return policy;
    }
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(policy.resources());
    long stampMillis = ExpiryClock.stampMillis(policy);
    differences.forEach((key, origin) -> {
      if (resources.remove(key) == null) {
        String author = origin.proposal().proof().author();
        resources.put(
            key, new Resource(key, policy.version() + 1, bodyOf(key, origin), author, stampMillis));
      }
    });
    return new PolicySnapshot(policy.version(), resources);
  }

  /** A successor takes the name and the reason of its predecessor's revocation. */
  private static String bodyOf(ResourceKey revoked, Origin origin) {
    return origin
        .change(revoked)
        .or(() ->
            origin.proposal().changes().stream()
                .filter(RevokedCredentials::putsRevoked)
                .findFirst())
        .map(Change::body)
        .orElseThrow();
  }
}
