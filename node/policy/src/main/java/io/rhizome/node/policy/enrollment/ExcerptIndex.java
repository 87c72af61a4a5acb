// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.resources.EnrollmentVersions;
import io.rhizome.node.policy.resources.FleetSummary;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * An index of one version of a protected policy, from which excerpts are cut. Each is a {@link
 * PolicyExcerpt} without the enrollments of <em>far nodes</em>, which are those at other leaves.
 * Versions that change nothing in an excerpt are {@linkplain PolicyRecord#blank blank}. Immutable.
 *
 * <p>Every excerpt keeps the enrollments that a peer cannot safely show:
 *
 * <ul>
 *   <li>those whose origin is large, or has a mesh key, as the founding does;
 *   <li>those that an operator wrote in one proposal with other kinds, which may be secret.
 * </ul>
 */
public final class ExcerptIndex {
  /** Leaves room in the 16 KiB that a stranger may send. */
  private static final int MAX_SHOWN_CHARS = 6_000;

  private static final int CHARS_PER_LINK = 800;

  /** Leaves the other half of what can be shown for the signatures, and the signer's enrollment. */
  private static final int MAX_CHARS_AT_ONCE = MAX_SHOWN_CHARS / 2;

  private final PolicyImage whole;
  private final Map<ResourceKey, String> sites = new HashMap<>();
  private final Map<String, List<ResourceKey>> bySite = new HashMap<>();
  private final Set<ResourceKey> shared = new HashSet<>();

  /** One instance, so that each follower compares it at no cost while nothing changes. */
  private final Set<ResourceKey> sharedView = Collections.unmodifiableSet(shared);

  private final Set<String> servedSites = new HashSet<>();

  /** What every excerpt has. */
  private final PolicyImage common;

  /** Reads all enrollments. */
  ExcerptIndex(PolicyImage whole, FleetExcerpts.Rules rules, List<NodeId> voters) {
    this.whole = whole;
    PolicySnapshot policy = whole.snapshot();
    policy
        .list(EnrollmentKind.NODE.text())
        .forEach((key, node) -> {
          String site = SitePatterns.siteIn(node.body());
          sites.put(key, site);
          bySite.computeIfAbsent(site, first -> new ArrayList<>()).add(key);
        });
    Predicate<String> inFleet = rules.leaves().apply(policy);
    Set<String> leaves = new HashSet<>(bySite.keySet());
    leaves.removeIf(inFleet.negate());
    String summary =
        new FleetSummary(sample(leaves), rules.waveEnds().apply(policy), findAmendments(whole))
            .text();
    voters.forEach(voter -> leaves.remove(siteOf(voter)));
    sites.forEach((key, site) -> {
      if (!leaves.contains(site) || !canBeShown(whole, key)) {
        shared.add(key);
      }
    });
    boolean fits = summary.length() <= PolicyLimits.MAX_BODY_BYTES;
    if (fits) {
      servedSites.addAll(leaves);
    }
    PolicyImage kept = whole.select(key -> !PolicyExcerpt.mayLack(key.kind()) && !isFar(key));
    common = kept.withMissing(marks(policy, fits ? summary : "{}"));
  }

  /** Returns whether a node can prove its enrollment to a leaf that lacks it. */
  public static boolean canBeShown(PolicyImage policy, ResourceKey node) {
    Origin origin = policy.origins().get(node);
    if (origin == null || !policy.snapshot().resources().containsKey(node)) {
      return false;
    }
    int chars = 0;
    for (Origin link : origin.chain()) {
      chars += CHARS_PER_LINK;
      for (Change change : link.proposal().changes()) {
        if (change.key().equals(EnrollmentKind.MESH_KEY.only())) {
          return false;
        }
        chars += countChars(change);
      }
    }
    return chars <= MAX_SHOWN_CHARS && origin.chain().stream().noneMatch(ExcerptIndex::mixesKinds);
  }

  private static boolean mixesKinds(Origin link) {
    List<Change> changes = link.proposal().changes();
    return link.proposal().proof().by() == Proof.By.OPERATOR
        && changes.stream().anyMatch(ExcerptIndex::putsEnrollment)
        && !changes.stream()
            .allMatch(change -> putsEnrollment(change) || change.key().equals(Origin.ENDORSEMENT));
  }

  /** Returns whether a change writes the enrollment of a node. */
  public static boolean putsEnrollment(Change change) {
    return change.body() != null && change.key().kind().equals(EnrollmentKind.NODE.text());
  }

  private static int countChars(Change change) {
    return change.key().name().length() + Objects.toString(change.body(), "").length();
  }

  /** Splits an operator's changes of enrollments into proposals that {@link #canBeShown}. */
  public static List<List<Change>> splitEnrollments(List<Change> enrollments) {
    List<List<Change>> proposals = new ArrayList<>();
    int chars = 0;
    for (Change change : enrollments) {
      if (proposals.isEmpty() || chars + countChars(change) > MAX_CHARS_AT_ONCE) {
        proposals.add(new ArrayList<>());
        chars = 0;
      }
      proposals.get(proposals.size() - 1).add(change);
      chars += countChars(change);
    }
    return proposals;
  }

  private static EnrollmentVersions findAmendments(PolicyImage policy) {
    return EnrollmentVersions.of(
        policy.snapshot().list(EnrollmentKind.NODE.text()).values().stream()
            .filter(node -> isAmended(policy, node.key()))
            .toList());
  }

  /** Returns whether an operator has written an enrollment, so that an earlier one may exist. */
  private static boolean isAmended(PolicyImage policy, ResourceKey node) {
    Resource enrollment = policy.snapshot().resources().get(node);
    Origin origin = policy.origins().get(node);
    return (enrollment != null && enrollment.author().startsWith("operator:"))
        || (origin != null
            && origin.proposal().proof().by() == Proof.By.OPERATOR
            && !origin.proposal().isEndorsement());
  }

  /** Takes the oldest leaves of each document, so that new ones do not change the summary. */
  private List<String> sample(Set<String> leaves) {
    PolicySnapshot policy = whole.snapshot();
    Map<ResourceKey, Resource> documents = SitePatterns.expand(policy).resources();
    Map<String, Set<String>> byDocument = new TreeMap<>();
    policy.list(EnrollmentKind.NODE.text()).values().stream()
        .sorted(Comparator.comparingLong(Resource::version))
        .map(node -> sites.get(node.key()))
        .filter(leaves::contains)
        .forEach(site -> {
          ResourceKey key = new ResourceKey(Kind.SITE.text(), site);
          Resource document = documents.get(key);
          if (document != null && !document.equals(policy.resources().get(key))) {
            Set<String> taken =
                byDocument.computeIfAbsent(document.body(), first -> new TreeSet<>());
            if (taken.size() < FleetSummary.MIN_LEAVES) {
              taken.add(site);
            }
          }
        });
    return byDocument.values().stream().flatMap(Set::stream).toList();
  }

  /**
   * The marks have the version of the policy, so the first names the CA of the newest certificate.
   */
  private static PolicyImage marks(PolicySnapshot policy, String summary) {
    String authority =
        policy.list(NodeCertificate.KIND).values().stream()
            .max(Comparator.comparingLong(Resource::version))
            .map(newest -> NodeCertificate.authorityBody(newest.body()))
            .orElse("{}");
    return new PolicyImage(
        PolicySnapshot.EMPTY
            .with(
                PolicySnapshot.EXCERPT,
                new Resource(PolicySnapshot.EXCERPT, policy.version(), authority, "", 0))
            .with(
                PolicySnapshot.FLEET,
                new Resource(PolicySnapshot.FLEET, policy.version(), summary, "", 0)),
        List.of());
  }

  private String siteOf(NodeId node) {
    return sites.getOrDefault(EnrollmentKind.NODE.key(node), "");
  }

  private boolean isFar(ResourceKey key) {
    return sites.containsKey(key) && !shared.contains(key);
  }

  /** The policy that this index is of. */
  public PolicyImage whole() {
    return whole;
  }

  /** Returns whether a node can do without the enrollments of far nodes. */
  public boolean serves(NodeId node) {
    return servedSites.contains(siteOf(node));
  }

  /** The enrollments that every excerpt has. If they change, a leaf must compare its digest. */
  public Set<ResourceKey> shared() {
    return sharedView;
  }

  /** Returns {@link PolicySnapshot#hashMarks} of every excerpt. */
  public int hashMarks() {
    return common.snapshot().hashMarks();
  }

  /** Returns a node's excerpt. */
  public PolicyImage excerptFor(NodeId node) {
    return excerptFor(List.of(node));
  }

  /** Returns one excerpt for several nodes of a site. It has the certificates of them all. */
  PolicyImage excerptFor(List<NodeId> nodes) {
    return excerptFor(nodes, whole.records());
  }

  private PolicyImage excerptFor(List<NodeId> nodes, List<PolicyRecord> history) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(common.snapshot().resources());
    SortedMap<ResourceKey, Origin> origins = new TreeMap<>(common.origins());
    List<ResourceKey> own = new ArrayList<>(bySite.getOrDefault(siteOf(nodes.get(0)), List.of()));
    nodes.forEach(node -> own.add(NodeCertificate.key(node)));
    for (ResourceKey key : own) {
      resources.compute(key, (same, none) -> whole.snapshot().resources().get(key));
      origins.compute(key, (same, none) -> whole.origins().get(key));
    }
    return new PolicyImage(
        new PolicySnapshot(whole.snapshot().version(), resources),
        history.stream().map(record -> recordFor(nodes, record)).toList(),
        origins);
  }

  /** Returns a node's excerpt without its history, which grows with the fleet. */
  public PolicyImage stateFor(NodeId node) {
    return excerptFor(List.of(node), List.of());
  }

  /** Returns what a node gets of a record. It never changes the marks; see {@link #withMarks}. */
  public PolicyRecord recordFor(NodeId node, PolicyRecord record) {
    return recordFor(List.of(node), record);
  }

  private PolicyRecord recordFor(List<NodeId> nodes, PolicyRecord record) {
    Origin origin = record.origin();
    if (record.beginsEpoch()) {
      return record;
    }
    Predicate<Change> concerns =
        change ->
            nodes.stream().anyMatch(node -> !new PolicyExcerpt(node).lacks(change.key()))
                && !change.key().equals(Origin.ENDORSEMENT)
                && !enrollsFarNode(nodes.get(0), change);
    return (origin == null ? record.changes() : origin.proposal().changes())
            .stream().anyMatch(concerns)
        ? withChanges(record, record.changes().stream().filter(concerns).toList())
        : PolicyRecord.blank(record.version());
  }

  private boolean enrollsFarNode(NodeId node, Change change) {
    String body = change.body();
    if (body == null || !change.key().kind().equals(EnrollmentKind.NODE.text())) {
      return false;
    }
    // A node that has been revoked since is needed only at its own site.
    String site =
        sites.containsKey(change.key()) ? sites.get(change.key()) : SitePatterns.siteIn(body);
    return !shared.contains(change.key()) && !siteOf(node).equals(site);
  }

  /** Returns a record that also brings the marks up to date. */
  public PolicyRecord withMarks(PolicyRecord record) {
    List<Change> changes = new ArrayList<>(record.changes());
    for (Resource mark : common.snapshot().list(PolicySnapshot.EXCERPT.kind()).values()) {
      changes.add(Change.put(mark.key(), mark.body(), Change.ANY));
    }
    return withChanges(record, changes);
  }

  private static PolicyRecord withChanges(PolicyRecord record, List<Change> changes) {
    return new PolicyRecord(
        record.version(),
        record.id(),
        record.author(),
        record.stampMillis(),
        changes,
        record.origin());
  }
}
