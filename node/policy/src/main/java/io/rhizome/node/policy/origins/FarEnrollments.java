// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ListAdmissionsResponse;
import io.rhizome.mesh.v1.WitnessedEnrollment;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.resources.EnrollmentVersions;
import io.rhizome.node.policy.resources.FleetSummary;
import io.rhizome.node.policy.resources.SitePatterns;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The enrollments of far nodes that a leaf has learned, because its excerpt lacks them. They are
 * kept in memory, and count in {@link PolicyEnrolledMembers} until policy revokes or replaces them.
 *
 * <p>An enrollment must pass the checks of policy, and be at another leaf. It also needs a
 * <em>witness</em>: a node that is no leaf, and has it in its policy. The origin alone would not
 * do, because whoever has seen a token can sign a join that was never committed, even after the
 * token is used up. The witness must have seen the version that the excerpt's {@link
 * EnrollmentVersions} ask for, or a node could show the rights that it had before an operator
 * changed them.
 *
 * <p>Thread-safe. The methods that sign or verify take milliseconds for each enrollment.
 */
public final class FarEnrollments {
  /** The witnessed enrollments that are kept. */
  public static final int MAX_KEPT = 512;

  /** The enrollments in one answer to a peer. */
  public static final int MAX_PASSED = 64;

  private static final int PAGE = 256;
  private static final byte[] DOMAIN = "rhizome-admission-v1\0".getBytes(StandardCharsets.US_ASCII);
  private static final Logger log = LoggerFactory.getLogger(FarEnrollments.class);

  private final Identity self;
  private final PolicyEnrolledMembers enrolled;
  private final Supplier<PolicyImage> policy;
  private final MeshVerifier verifier;
  private final Predicate<NodeId> atLeaf;
  private final Predicate<NodeId> inUse;
  private final int maxKept;

  /** The least recently learned comes first. */
  private final Map<NodeId, Learned> kept = new LinkedHashMap<>();

  /** All far nodes, while an operator lists them. They are not passed on. */
  private final Map<NodeId, Learned> listed = new HashMap<>();

  private List<Resource> published = List.of();
  private volatile @Nullable Learned own;
  private volatile Summary summary = new Summary(null, EnrollmentVersions.NONE);
  private volatile Predicate<ResourceKey> revokedByOperator = key -> false;

  /** The amendments that were last read, with the mark that had them. */
  private record Summary(@Nullable Resource mark, EnrollmentVersions amendments) {}

  /**
   * A verified enrollment.
   *
   * @param seenAt the witness's version of policy
   */
  private record Learned(Resource resource, Origin origin, long seenAt, WitnessedEnrollment shown) {
    NodeId id() {
      return NodeId.parse(resource.key().name());
    }

    Optional<NodeId> witness() {
      return Optional.of(shown.getWitness())
          .filter(id -> !id.isEmpty())
          .map(id -> NodeId.of(id.toByteArray()));
    }
  }

  /**
   * Creates an empty set.
   *
   * @param atLeaf tests whether a node's site is a leaf
   * @param inUse tests for the nodes whose enrollments are dropped last
   */
  public FarEnrollments(
      Identity self,
      PolicyEnrolledMembers enrolled,
      Supplier<PolicyImage> policy,
      MeshVerifier verifier,
      Predicate<NodeId> atLeaf,
      Predicate<NodeId> inUse) {
    this(self, enrolled, policy, verifier, atLeaf, inUse, MAX_KEPT);
  }

  FarEnrollments(
      Identity self,
      PolicyEnrolledMembers enrolled,
      Supplier<PolicyImage> policy,
      MeshVerifier verifier,
      Predicate<NodeId> atLeaf,
      Predicate<NodeId> inUse,
      int maxKept) {
    this.maxKept = maxKept;
    this.self = self;
    this.enrolled = enrolled;
    this.policy = policy;
    this.verifier = verifier;
    this.atLeaf = atLeaf;
    this.inUse = inUse;
  }

  /**
   * Refuses the nodes that have their key from, or as their witness, one that an operator has
   * revoked, committed or not.
   */
  public void refuseSuccessorsOf(Predicate<ResourceKey> revoked) {
    revokedByOperator = revoked;
  }

  /** Signs as a witness. Empty if the node is not enrolled, or every excerpt has its enrollment. */
  public Optional<WitnessedEnrollment> witness(NodeId node) {
    PolicyImage now = policy.get();
    ResourceKey key = EnrollmentKind.NODE.key(node);
    if (!ExcerptIndex.canBeShown(now, key)) {
      return Optional.empty();
    }
    byte[] image =
        PolicyCodec.encode(
            imageOf(
                now.snapshot().version(),
                List.of(read(now, key, WitnessedEnrollment.getDefaultInstance()))));
    return Optional.of(
        WitnessedEnrollment.newBuilder()
            .setImage(ByteString.copyFrom(image))
            .setWitness(ByteString.copyFrom(self.nodeId().bytes()))
            .setSignature(ByteString.copyFrom(self.sign(signedBytes(image))))
            .build());
  }

  /** Returns the enrollments that follow a version, for a leaf's {@link #addPage}. */
  public ListAdmissionsResponse pageAfter(long version) {
    PolicyImage now = policy.get();
    List<Resource> later =
        now.snapshot().list(EnrollmentKind.NODE.text()).values().stream()
            .filter(node -> node.version() > version && ExcerptIndex.canBeShown(now, node.key()))
            .sorted(Comparator.comparingLong(Resource::version))
            .toList();
    // A page ends with a whole version, because the next begins after it.
    long last = later.size() > PAGE ? later.get(PAGE - 1).version() : Long.MAX_VALUE;
    List<Learned> next =
        later.stream()
            .takeWhile(node -> node.version() <= last)
            .map(node -> read(now, node.key(), WitnessedEnrollment.getDefaultInstance()))
            .toList();
    return ListAdmissionsResponse.newBuilder()
        .setImage(ByteString.copyFrom(PolicyCodec.encode(imageOf(now.snapshot().version(), next))))
        .setMore(next.size() < later.size())
        .build();
  }

  /** Keeps the valid ones of a peer's enrollments. Returns whether any node was unknown. */
  public boolean learn(List<WitnessedEnrollment> offered) {
    return keep(
        verify(
            offered.stream()
                .limit(MAX_KEPT)
                .flatMap(each -> readWitnessed(each).stream())
                .toList()));
  }

  /** Keeps the enrollment that a caller shows, if it is valid and the caller's own. */
  public void learnCaller(NodeId caller, WitnessedEnrollment shown) {
    keep(verify(readWitnessed(shown).filter(each -> each.id().equals(caller)).stream().toList()));
  }

  private boolean keep(List<Learned> valid) {
    if (valid.isEmpty()) {
      return false;
    }
    synchronized (this) {
      boolean unknown = false;
      for (Learned next : valid) {
        if (next.id().equals(self.nodeId())) {
          own = own != null && isSuperseded(next) ? own : next;
          continue;
        }
        Learned before = kept.remove(next.id());
        unknown |= before == null;
        kept.put(next.id(), before == null || isOutdated(before) ? next : newer(before, next));
        if (kept.size() > maxKept) {
          dropOne(next.id());
        }
      }
      publish();
      return unknown;
    }
  }

  private void dropOne(NodeId spared) {
    kept.remove(
        kept.keySet().stream()
            .filter(node -> !node.equals(spared) && !inUse.test(node))
            .findFirst()
            .orElseGet(() -> kept.keySet().iterator().next()));
  }

  /**
   * Keeps a page until {@link #dropPages}. The caller got it from a node that is no leaf, so that
   * is its witness.
   *
   * @return the version of its last enrollment; 0 if it is empty
   */
  public long addPage(ListAdmissionsResponse page) {
    PolicyImage image = PolicyCodec.image(page.getImage().toByteArray());
    List<Learned> offered =
        image.snapshot().resources().keySet().stream()
            .limit(PAGE + PolicyLimits.MAX_CHANGES)
            .map(key -> read(image, key, WitnessedEnrollment.getDefaultInstance()))
            .toList();
    List<Learned> valid = verify(offered);
    synchronized (this) {
      if (!valid.isEmpty() && listed.size() < PolicyLimits.MAX_RESOURCES) {
        valid.forEach(next -> listed.merge(next.id(), next, FarEnrollments::newer));
        publish();
      }
    }
    return offered.stream().mapToLong(each -> each.resource().version()).max().orElse(0);
  }

  public synchronized void dropPages() {
    if (!listed.isEmpty()) {
      listed.clear();
      publish();
    }
  }

  /**
   * Forgets revoked nodes, and all that a recovery may have expelled or an operator may have
   * changed. Call it every few seconds.
   */
  public synchronized void dropOutdated() {
    boolean dropped = kept.values().removeIf(this::isOutdated);
    if (listed.values().removeIf(this::isOutdated) || dropped) {
      publish();
    }
  }

  /** Returns what this node's excerpt says of the enrollments that operators have written. */
  public EnrollmentVersions amendments() {
    PolicySnapshot now = policy.get().snapshot();
    Resource mark = now.resources().get(PolicySnapshot.FLEET);
    Summary known = summary;
    if (!Objects.equals(mark, known.mark())) {
      known = new Summary(mark, FleetSummary.in(now).amendments());
      summary = known;
    }
    return known.amendments();
  }

  /**
   * Returns the most recently learned nodes that an operator may have changed since. {@link
   * #dropOutdated} forgets them unless they are learned again.
   */
  public synchronized List<NodeId> findSuperseded() {
    List<NodeId> all = kept.values().stream().filter(this::isSuperseded).map(Learned::id).toList();
    return all.subList(Math.max(0, all.size() - MAX_PASSED), all.size());
  }

  private boolean isSuperseded(Learned enrollment) {
    return amendments().mayHaveChanged(enrollment.id(), enrollment.seenAt());
  }

  /**
   * This node keeps its own superseded enrollment, because leaves that are cut off still take it.
   */
  private boolean isOutdated(Learned enrollment) {
    Enrollments now = enrolled.current();
    return now.revoked(enrollment.id()).isPresent()
        || (isSuperseded(enrollment) && !enrollment.id().equals(self.nodeId()))
        || enrollment.witness().map(EnrollmentKind.NODE::key).filter(revokedByOperator).isPresent()
        || enrollment.origin().chain().stream()
            .map(link -> link.proposal().proof())
            .anyMatch(proof ->
                proof.by() == Proof.By.NODE
                    && revokedByOperator.test(OriginSignatures.signerKey(proof)))
        || enrollment.seenAt() / EpochStatement.VERSIONS
            < now.policy().version() / EpochStatement.VERSIONS;
  }

  /** Returns this node's enrollment; empty if it has none that other leaves would accept. */
  public Optional<WitnessedEnrollment> own() {
    return Optional.ofNullable(own).filter(this::canBePassedOn).map(Learned::shown);
  }

  /**
   * Returns whether other leaves may lack this node's enrollment, and it has no current one to
   * show.
   */
  public boolean needsOwn() {
    return Optional.ofNullable(own)
            .filter(held -> canBePassedOn(held) && !isSuperseded(held))
            .isEmpty()
        && ExcerptIndex.canBeShown(policy.get(), EnrollmentKind.NODE.key(self.nodeId()));
  }

  /** Returns the nodes whose witnessed enrollments are kept. */
  public synchronized Set<NodeId> keptNodes() {
    return new TreeSet<>(kept.keySet());
  }

  /** Returns some enrollments for a peer, this node's first. */
  public synchronized List<WitnessedEnrollment> passOn(Predicate<NodeId> wanted) {
    return Stream.concat(Stream.ofNullable(own), kept.values().stream())
        .filter(each -> wanted.test(each.id()) && canBePassedOn(each))
        .limit(MAX_PASSED)
        .map(Learned::shown)
        .toList();
  }

  private boolean canBePassedOn(Learned enrollment) {
    return !isOutdated(enrollment) && enrollment.witness().filter(this::isWitness).isPresent();
  }

  /** Returns an excerpt with the enrollments that it lacks and that were learned. */
  public synchronized PolicyImage addTo(PolicyImage excerpt) {
    if (!excerpt.snapshot().lacksFarNodes()) {
      return excerpt;
    }
    List<Learned> valid =
        all().stream()
            .filter(each ->
                !isOutdated(each)
                    && !excerpt
                        .snapshot()
                        .resources()
                        .containsKey(EnrollmentKind.REVOKED.key(each.id())))
            .toList();
    return excerpt.withMissing(imageOf(0, valid));
  }

  private Collection<Learned> all() {
    Map<NodeId, Learned> all = new TreeMap<>(listed);
    kept.forEach((node, next) -> all.merge(node, next, FarEnrollments::newer));
    return all.values();
  }

  private void publish() {
    List<Resource> next = all().stream().map(Learned::resource).toList();
    if (!next.equals(published)) {
      published = next;
      enrolled.setLearned(next);
    }
  }

  private static Learned newer(Learned held, Learned next) {
    boolean seenLater = held.origin().equals(next.origin()) && held.seenAt() > next.seenAt();
    return seenLater || OriginAge.of(held.origin()).isAfter(OriginAge.of(next.origin()))
        ? held
        : next;
  }

  /** A learned node is no witness, or one thief could vouch for further keys. */
  private boolean isWitness(NodeId node) {
    return enrolled.current().policy().resources().containsKey(EnrollmentKind.NODE.key(node))
        && !atLeaf.test(node);
  }

  private Optional<Learned> readWitnessed(WitnessedEnrollment offered) {
    try {
      NodeId witness = NodeId.of(offered.getWitness().toByteArray());
      byte[] encoded = offered.getImage().toByteArray();
      if (!isWitness(witness)
          || !enrolled.verify(
              witness, signedBytes(encoded), offered.getSignature().toByteArray())) {
        throw new IllegalArgumentException("no node that is no leaf has signed it");
      }
      PolicyImage image = PolicyCodec.image(encoded);
      if (image.snapshot().resources().size() != 1) {
        throw new IllegalArgumentException("it is not one resource");
      }
      return Optional.of(read(image, image.snapshot().resources().firstKey(), offered));
    } catch (IllegalArgumentException e) {
      log.debug("ignoring an admission that a peer has shown: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private static Learned read(PolicyImage image, ResourceKey key, WitnessedEnrollment shown) {
    Resource resource = image.snapshot().resources().get(key);
    Origin origin = image.origins().get(key);
    if (resource == null
        || origin == null
        || !key.kind().equals(EnrollmentKind.NODE.text())
        || !ExcerptIndex.canBeShown(image, key)) {
      throw new IllegalArgumentException(key + " is no admission that a peer may show");
    }
    var _ = EntryBody.parse(key, resource.body());
    return new Learned(resource, origin, image.snapshot().version(), shown);
  }

  /** Returns those that policy would accept. They are checked one by one only if any fails. */
  private List<Learned> verify(List<Learned> offered) {
    PolicyImage held = policy.get();
    if (offered.isEmpty() || !held.snapshot().isProtected()) {
      return List.of();
    }
    Predicate<String> isFar = verifier.findFarSites(held, imageOf(0, offered));
    List<Learned> current =
        offered.stream()
            .filter(each ->
                each.id().equals(self.nodeId())
                    || isFar.test(SitePatterns.siteIn(each.resource().body())))
            .filter(each -> !isOutdated(each))
            .toList();
    return passes(held, current)
        ? current
        : current.stream().filter(each -> passes(held, List.of(each))).toList();
  }

  private boolean passes(PolicyImage held, List<Learned> offered) {
    try {
      OriginSignatures signatures =
          verifier
              .signatures()
              .orElseThrow(() -> OriginSignatures.denied("the mesh is not protected"));
      for (Learned each : offered) {
        signatures.require(each.origin());
      }
      verifier.checkReceived(held, held.withMissing(imageOf(0, offered)));
      // The check above has skipped those that policy has, and that it may drop later.
      return offered.stream().allMatch(FarEnrollments::isAsSigned)
          && offered.stream().map(Learned::id).distinct().count() == offered.size();
    } catch (PolicyException e) {
      log.debug("ignoring an admission that a peer has shown: {}", e.getMessage());
      return false;
    }
  }

  private static boolean isAsSigned(Learned enrollment) {
    Resource resource = enrollment.resource();
    return enrollment
        .origin()
        .change(resource.key())
        .map(Change::body)
        .equals(Optional.of(resource.body()));
  }

  private static PolicyImage imageOf(long version, List<Learned> enrollments) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    SortedMap<ResourceKey, Origin> origins = new TreeMap<>();
    for (Learned each : enrollments) {
      resources.put(each.resource().key(), each.resource());
      origins.put(each.resource().key(), each.origin());
    }
    return new PolicyImage(new PolicySnapshot(version, resources), List.of(), origins);
  }

  private static byte[] signedBytes(byte[] image) {
    return ByteString.copyFrom(DOMAIN).concat(ByteString.copyFrom(image)).toByteArray();
  }
}
