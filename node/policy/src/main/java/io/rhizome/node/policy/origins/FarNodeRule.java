// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import com.google.common.base.Suppliers;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.resources.SitePatterns;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which enrollments an excerpt may lack. No voter can take away one of the node's own site,
 * or of a site that the signed {@code Site} documents cannot make a leaf. Whether there are enough
 * sites for a fleet is the voter's word, because the node may have missed their joins.
 *
 * @param leaves gives the test for the sites that are leaves
 */
public record FarNodeRule(NodeId self, Function<PolicySnapshot, Predicate<String>> leaves) {
  /** For a node that takes no excerpt without far nodes. */
  public static final FarNodeRule NONE =
      new FarNodeRule(NodeId.of(new byte[NodeId.BYTES]), policy -> site -> false);

  /**
   * Tests for the enrollments that the held state may have left out, although they existed. Its
   * documents cannot tell, because a site stops being a leaf before its enrollments arrive. Every
   * excerpt has those of its own site.
   */
  Predicate<ResourceKey> lackedBy(PolicyImage held, PolicyImage next) {
    if (!held.snapshot().lacksFarNodes()) {
      return key -> false;
    }
    String ownSite = ownSite(held);
    Supplier<Map<ResourceKey, Resource>> all = Suppliers.memoize(() -> withPredecessors(next));
    return key ->
        isEnrollment(key) && isAbsentOrAt(all.get().get(key), site -> !site.equals(ownSite));
  }

  /** Tests for the enrollments that the next state may leave out. */
  Predicate<ResourceKey> droppedBy(PolicyImage held, PolicyImage next) {
    if (!next.snapshot().lacksFarNodes()) {
      return key -> false;
    }
    Map<ResourceKey, Resource> before = held.snapshot().resources();
    Supplier<Predicate<String>> far = Suppliers.memoize(() -> findFarSites(held, next, before));
    return key ->
        isEnrollment(key)
            && isAbsentOrAt(
                before.getOrDefault(key, next.snapshot().resources().get(key)),
                site -> far.get().test(site));
  }

  private static boolean isAbsentOrAt(@Nullable Resource enrollment, Predicate<String> sites) {
    return enrollment == null || sites.test(SitePatterns.siteIn(enrollment.body()));
  }

  private String ownSite(PolicyImage held) {
    Resource own = held.snapshot().resources().get(EnrollmentKind.NODE.key(self));
    return own == null ? "" : SitePatterns.siteIn(own.body());
  }

  private static boolean isEnrollment(ResourceKey key) {
    return key.kind().equals(EnrollmentKind.NODE.text());
  }

  /** A replaced key is judged by the enrollment on which its successor rests. */
  private static Map<ResourceKey, Resource> withPredecessors(PolicyImage policy) {
    Map<ResourceKey, Resource> all = new HashMap<>(policy.snapshot().resources());
    for (Origin origin : policy.origins().values()) {
      Origin grant = origin.grant();
      if (grant != null && origin.proposal().proof().by() == Proof.By.NODE) {
        ResourceKey signer = OriginSignatures.signerKey(origin.proposal().proof());
        grant
            .change(signer)
            .map(Change::body)
            .ifPresent(body -> all.putIfAbsent(signer, new Resource(signer, 0, body, "", 0)));
      }
    }
    return all;
  }

  /** Tests for other leaves, by the documents of one state and further enrollments. */
  Predicate<String> findFarSites(
      PolicyImage held, PolicyImage documents, Map<ResourceKey, Resource> others) {
    SortedMap<ResourceKey, Resource> all = new TreeMap<>(others);
    all.keySet().removeIf(key -> !isEnrollment(key));
    documents.snapshot().resources().forEach((key, resource) -> all.putIfAbsent(key, resource));
    Predicate<String> isLeaf =
        leaves.apply(new PolicySnapshot(documents.snapshot().version(), all));
    String ownSite = ownSite(held);
    return site -> isLeaf.test(site) && !site.equals(ownSite);
  }
}
