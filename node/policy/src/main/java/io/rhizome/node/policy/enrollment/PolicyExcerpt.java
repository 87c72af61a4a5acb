// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Selects the policy that a node at a leaf gets: all but the join tokens, the {@link
 * CertifiedHosts} and the certificates of other nodes. Every version keeps its record, which may be
 * empty. The body of {@link PolicySnapshot#EXCERPT} names the CA of the newest certificate that was
 * left out.
 *
 * <p>All enrollments stay, unless the mesh is protected; see {@link ExcerptIndex}.
 */
public record PolicyExcerpt(NodeId node) {
  /** Returns whether an excerpt may lack resources of a kind. */
  public static boolean mayLack(String kind) {
    return kind.equals(NodeCertificate.KIND)
        || kind.equals(CertifiedHosts.KIND)
        || kind.equals(EnrollmentKind.TOKEN.text());
  }

  /** Returns whether this node's excerpt leaves out a key. */
  public boolean lacks(ResourceKey key) {
    return mayLack(key.kind()) && !key.equals(NodeCertificate.key(node));
  }

  /** Returns the excerpt of the whole policy. */
  public PolicyImage of(PolicyImage whole) {
    SortedMap<ResourceKey, Resource> kept = new TreeMap<>(whole.snapshot().resources());
    kept.keySet().removeIf(this::lacks);
    kept.put(
        PolicySnapshot.EXCERPT,
        whole.snapshot().list(NodeCertificate.KIND).values().stream()
            .filter(issued -> lacks(issued.key()))
            .max(Comparator.comparingLong(Resource::version))
            .map(newest -> mark(newest.version(), NodeCertificate.authorityBody(newest.body())))
            .orElseGet(() -> mark(Change.ABSENT, "{}")));
    return new PolicyImage(
        new PolicySnapshot(whole.snapshot().version(), kept),
        whole.records().stream().map(this::of).toList(),
        whole.select(key -> !lacks(key)).origins());
  }

  /** Returns the record that takes an excerpt to the version of this one. */
  public PolicyRecord of(PolicyRecord record) {
    List<Change> kept = new ArrayList<>();
    String certificate = null;
    for (Change change : record.changes()) {
      if (!lacks(change.key())) {
        kept.add(change);
      } else if (certificate == null && change.key().kind().equals(NodeCertificate.KIND)) {
        certificate = change.body();
      }
    }
    Origin origin = record.origin();
    boolean needsOrigin =
        origin != null
            && origin.proposal().changes().stream()
                .anyMatch(
                    change -> !lacks(change.key()) && !change.key().equals(Origin.ENDORSEMENT));
    if (certificate != null) {
      kept.add(
          Change.put(
              PolicySnapshot.EXCERPT, NodeCertificate.authorityBody(certificate), Change.ANY));
    }
    return new PolicyRecord(
        record.version(),
        record.id(),
        record.author(),
        record.stampMillis(),
        kept,
        needsOrigin ? origin : null);
  }

  /** Takes the certificates of other nodes out of an excerpt that was cut for a whole site. */
  PolicyImage narrow(PolicyImage ofSite) {
    PolicyImage kept = ofSite.select(key -> !lacks(key));
    return new PolicyImage(
        kept.snapshot(), ofSite.records().stream().map(this::narrow).toList(), kept.origins());
  }

  private PolicyRecord narrow(PolicyRecord record) {
    List<Change> kept = record.changes().stream().filter(change -> !lacks(change.key())).toList();
    return kept.isEmpty() && !record.changes().isEmpty()
        ? PolicyRecord.blank(record.version())
        : new PolicyRecord(
            record.version(),
            record.id(),
            record.author(),
            record.stampMillis(),
            kept,
            record.origin());
  }

  /**
   * Cuts an excerpt again before a recovery, and leaves a whole policy as it is. An older voter may
   * have sent a token whose deletion a newer one has withheld.
   */
  public PolicyImage withoutStrays(PolicyImage held) {
    return held.snapshot().isExcerpt() ? of(held) : held;
  }

  private static Resource mark(long version, String body) {
    return new Resource(PolicySnapshot.EXCERPT, version, body, "", 0);
  }
}
