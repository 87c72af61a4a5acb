// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.members.EnrollmentView;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.store.Digest;
import java.security.PublicKey;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mesh's members at one policy version. A leaf that {@linkplain PolicySnapshot#lacksFarNodes
 * lacks far nodes} has only those of them that it has learned. Immutable.
 */
public final class Enrollments implements EnrollmentView {
  /** No members. */
  public static final Enrollments NONE = new Enrollments(PolicySnapshot.EMPTY, List.of(), 0);

  private static final Logger log = LoggerFactory.getLogger(Enrollments.class);

  private final PolicySnapshot policy;

  /** The enrollments that were learned from peers, whether they count now or not. */
  private final List<Resource> learned;

  /** The learned enrollments that count: policy lacks them, and has not revoked them. */
  private final Map<ResourceKey, Resource> far = new HashMap<>();

  /** The changes that came without a new version of policy. */
  private final long amendments;

  private final SortedMap<NodeId, Roster.Entry> nodes = new TreeMap<>();
  private final SortedMap<NodeId, Roster.Entry> operators = new TreeMap<>();

  /** The nodes that may not serve some tenant or model. */
  private final Map<NodeId, Roster.Entry> limited = new LinkedHashMap<>();

  /** Null until it is first asked for. Each chat needs it, to hash its prompt. */
  private volatile @Nullable Bytes meshKey;

  private Enrollments(PolicySnapshot policy, List<Resource> learned, long amendments) {
    this.learned = learned;
    this.amendments = amendments;
    this.policy = policy;
  }

  /** Reads the members from that policy. */
  public static Enrollments of(PolicySnapshot policy) {
    return NONE.after(policy);
  }

  /** Reads the members from a later policy; only changed resources are read. */
  public Enrollments after(PolicySnapshot next) {
    SortedMap<ResourceKey, Resource> kept = new TreeMap<>(next.resources());
    kept.keySet()
        .removeIf(key ->
            !key.equals(PolicySnapshot.FLEET)
                && (EnrollmentKind.of(key.kind()).isEmpty() || PolicyExcerpt.mayLack(key.kind())));
    return derive(new PolicySnapshot(next.version(), kept), learned);
  }

  /** Returns these members with other learned enrollments. */
  Enrollments withLearned(List<Resource> enrollments) {
    return derive(policy, List.copyOf(enrollments));
  }

  private Enrollments derive(PolicySnapshot next, List<Resource> enrollments) {
    boolean sameVersion = next.version() > 0 && next.version() == policy.version();
    Enrollments made = new Enrollments(next, enrollments, amendments + (sameVersion ? 1 : 0));
    SortedMap<ResourceKey, Resource> all = new TreeMap<>(next.resources());
    for (Resource enrollment : next.lacksFarNodes() ? enrollments : List.<Resource>of()) {
      ResourceKey key = enrollment.key();
      if (!all.containsKey(EnrollmentKind.REVOKED.key(key.name()))
          && all.putIfAbsent(key, enrollment) == null) {
        made.far.put(key, enrollment);
      }
    }
    all.forEach((key, resource) -> {
      try {
        made.add(key, resource, this);
      } catch (IllegalArgumentException e) {
        // Another release wrote this resource. The remaining ones are still valid.
        log.warn("ignoring an unreadable policy resource: {}", e.getMessage());
      }
    });
    return made;
  }

  private void add(ResourceKey key, Resource resource, Enrollments before) {
    if (key.kind().equals(EnrollmentKind.NODE.text())) {
      Roster.Entry node = entry(key, resource, before, before.nodes);
      nodes.put(node.id(), node);
      if (node.rights().limitsRequests()) {
        limited.put(node.id(), node);
      }
    } else if (key.kind().equals(EnrollmentKind.OPERATOR.text())) {
      operators.put(NodeId.parse(key.name()), entry(key, resource, before, before.operators));
    }
  }

  private static Roster.Entry entry(
      ResourceKey key,
      Resource resource,
      Enrollments before,
      SortedMap<NodeId, Roster.Entry> known) {
    Resource old = before.policy.resources().getOrDefault(key, before.far.get(key));
    Roster.Entry same = known.get(NodeId.parse(key.name()));
    return same != null && old != null && old.body().equals(resource.body())
        ? same
        : EntryBody.parse(key, resource.body());
  }

  /** Returns a copy with one node's key replaced. */
  public Enrollments withSuccessor(NodeId old, PublicKey key) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(policy.resources());
    Resource replaced = resources.remove(EnrollmentKind.NODE.key(old));
    Roster.Entry entry = nodes.get(old);
    if (replaced == null || entry == null) {
      return this;
    }
    Roster.Entry next = SuccessionRules.successor(entry, key);
    ResourceKey nextKey = EnrollmentKind.NODE.key(next.id());
    resources.put(
        nextKey,
        new Resource(
            nextKey,
            replaced.version(),
            EntryBody.of(next),
            replaced.author(),
            replaced.stampMillis()));
    return of(new PolicySnapshot(policy.version(), resources));
  }

  /** Returns whether these members differ from earlier ones in nothing but further nodes. */
  public boolean onlyAddsNodesTo(Enrollments earlier) {
    SortedMap<ResourceKey, Resource> before = earlier.policy.resources();
    return policy.resources().entrySet().containsAll(before.entrySet())
        && policy.resources().keySet().stream()
            .allMatch(
                key -> key.kind().equals(EnrollmentKind.NODE.text()) || before.containsKey(key));
  }

  /** Returns a snapshot with only the enrollment resources, without join tokens. */
  public PolicySnapshot policy() {
    return policy;
  }

  /** A number that grows with each change of the members, also if policy has not committed it. */
  @Override
  public long revision() {
    return policy.version() + amendments;
  }

  /**
   * Returns a version that the saved copy of policy has reached. A leaf saves no blank versions.
   */
  public long leastPolicyVersion() {
    return policy.lacksFarNodes()
        ? policy.resources().values().stream()
            .filter(resource -> !PolicySnapshot.isMark(resource.key()))
            .mapToLong(Resource::version)
            .filter(
                version -> version <= policy.version()) // A later one is an uncommitted revocation.
            .max()
            .orElse(0)
        : policy.version();
  }

  /**
   * Returns an excerpt with the learned enrollments, so that {@code Site} patterns meet their
   * sites.
   */
  public PolicySnapshot addFarNodesTo(PolicySnapshot excerpt) {
    if (far.isEmpty()) {
      return excerpt;
    }
    SortedMap<ResourceKey, Resource> all = new TreeMap<>(far);
    all.putAll(excerpt.resources());
    return new PolicySnapshot(excerpt.version(), all);
  }

  /** Returns whether a node counts only because this leaf has learned its enrollment. */
  public boolean isLearned(NodeId id) {
    return !far.isEmpty() && far.containsKey(EnrollmentKind.NODE.key(id));
  }

  /** Returns whether a key that is no {@linkplain #isNode node} here may be one at another leaf. */
  public boolean mayBeFarNode(NodeId id) {
    return policy.lacksFarNodes() && !isNode(id) && revoked(id).isEmpty();
  }

  /** The mesh that proposals must name; empty if none was founded yet. */
  public Optional<String> mesh() {
    return founding().map(FoundingBody::mesh);
  }

  /** Returns whether every node of the mesh verifies policy. */
  public boolean isProtected() {
    return policy.isProtected();
  }

  /**
   * Returns whether the mesh has given up release 0.6. The first policy that a roster implies does
   * not count, because the mesh may have been founded from it long ago.
   */
  public boolean isUpgradeFinished() {
    return policy.version() > 0 && policy.isUpgradeFinished();
  }

  /** The node that was the first voter. */
  public Optional<NodeId> founder() {
    return founding().map(FoundingBody::founder);
  }

  private Optional<FoundingBody> founding() {
    ResourceKey key = EnrollmentKind.FOUNDING.only();
    return policy
        .get(key.kind(), key.name())
        .map(resource -> FoundingBody.parse(key, resource.body()));
  }

  /** The secret of all members, 32 bytes. It seals the gossip of nodes without pair keys. */
  public Optional<Bytes> meshKey() {
    if (meshKey == null) {
      ResourceKey key = EnrollmentKind.MESH_KEY.only();
      meshKey =
          policy
              .get(key.kind(), key.name())
              .map(resource -> MeshKeyBody.parse(key, resource.body()))
              .orElse(null);
    }
    return Optional.ofNullable(meshKey);
  }

  /** The policy version that last changed the mesh key. */
  public long meshKeyVersion() {
    Resource key = policy.resources().get(EnrollmentKind.MESH_KEY.only());
    return key == null ? 0 : key.version();
  }

  /** The enrolled nodes, ordered by id. */
  @Override
  public Collection<Roster.Entry> nodes() {
    return Collections.unmodifiableCollection(nodes.values());
  }

  /** The enrolled operators, ordered by id. */
  @Override
  public Collection<Roster.Entry> operators() {
    return Collections.unmodifiableCollection(operators.values());
  }

  @Override
  public boolean isNode(NodeId id) {
    return nodes.containsKey(id);
  }

  /** The record of a key's revocation; empty if it was not revoked. */
  public Optional<RevokedBody> revoked(NodeId id) {
    ResourceKey key = EnrollmentKind.REVOKED.key(id);
    return Optional.ofNullable(policy.resources().get(key))
        .map(resource -> RevokedBody.parse(key, resource.body()));
  }

  /** The message for a node whose key was revoked; empty if it was not. */
  public Optional<String> revocation(NodeId id) {
    return revoked(id)
        .map(revoked ->
            "node %s (%s) was revoked%s"
                .formatted(
                    revoked.name(),
                    id.shortName(),
                    revoked.reason().isEmpty() ? "" : ": " + revoked.reason()));
  }

  @Override
  public boolean isOperator(NodeId id) {
    return operators.containsKey(id);
  }

  @Override
  public Optional<String> name(NodeId node) {
    return Optional.ofNullable(nodes.get(node)).map(Roster.Entry::name);
  }

  @Override
  public Optional<PublicKey> publicKey(NodeId node) {
    return Optional.ofNullable(nodes.get(node)).map(Roster.Entry::key);
  }

  @Override
  public SortedMap<String, String> labels(NodeId node) {
    Roster.Entry entry = nodes.get(node);
    return entry == null ? Collections.emptySortedMap() : entry.labels();
  }

  @Override
  public NodeRights rights(NodeId node) {
    Roster.Entry entry = nodes.get(node);
    return entry == null ? NodeRights.ALL : entry.rights();
  }

  /** Returns whether any node may not serve some tenant or model. Allocates nothing. */
  public boolean limitsRequests() {
    return !limited.isEmpty();
  }

  /** Returns a node's entry if it may not serve some tenant or model, and otherwise null. */
  @Override
  public Roster.@Nullable Entry limited(NodeId node) {
    return limited.isEmpty() ? null : limited.get(node);
  }

  /** The nodes that may not serve some tenant or model, ordered by id. */
  public Collection<Roster.Entry> limited() {
    return Collections.unmodifiableCollection(limited.values());
  }

  @Override
  public boolean verify(NodeId signer, byte[] message, byte[] signature) {
    Roster.Entry entry = nodes.getOrDefault(signer, operators.get(signer));
    return entry != null && PublicKeys.verify(entry.key(), message, signature);
  }

  /** The rule for the signatures of these members' operators. */
  public OperatorTrust trust() {
    return OperatorTrust.of(policy);
  }

  @Override
  public boolean trusts(NodeId signer, Digest subject, byte[] message, byte[] signature) {
    return trust().accepts(signer, subject, message, signature);
  }
}
