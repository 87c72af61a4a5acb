// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity.origins;

import com.google.common.base.Suppliers;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.core.identity.enrollment.ExcerptIndex;
import io.rhizome.node.core.resources.SitePatterns;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Decides which admissions an excerpt may lack. It reads the signed {@code Site} documents, so no
 * voter can take away an admission of the node's own site or of a site that is no leaf.
 *
 * @param leaves gives the test for the sites that are leaves
 */
public record FarNodeRule(NodeId self, Function<PolicySnapshot, Predicate<String>> leaves) {
  /** For a node that takes no excerpt without far nodes. */
  public static final FarNodeRule NONE =
      new FarNodeRule(NodeId.of(new byte[NodeId.BYTES]), policy -> site -> false);

  /** Tests for the admissions that the held state may have left out, although they existed. */
  Predicate<ResourceKey> lackedBy(PolicyImage held, PolicyImage next) {
    if (!held.snapshot().lacksFarNodes()) {
      return key -> false;
    }
    Supplier<Predicate<ResourceKey>> far =
        Suppliers.memoize(() -> findFar(held, held, withPredecessors(next)));
    return key -> isAdmission(key) && far.get().test(key);
  }

  /**
   * Tests for the admissions that the next state may leave out. One that an operator has changed
   * must stay, or the node could show the earlier one.
   */
  Predicate<ResourceKey> droppedBy(PolicyImage held, PolicyImage next) {
    if (!next.snapshot().lacksFarNodes()) {
      return key -> false;
    }
    Supplier<Predicate<ResourceKey>> far =
        Suppliers.memoize(() -> findFar(held, next, held.snapshot().resources()));
    return key -> isAdmission(key) && !ExcerptIndex.isAmended(held, key) && far.get().test(key);
  }

  private static boolean isAdmission(ResourceKey key) {
    return key.kind().equals(EnrollmentKind.NODE.text());
  }

  /** A replaced key is judged by the admission on which its successor rests. */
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

  /** Judges the admissions among {@code others} by the documents of one state. */
  private Predicate<ResourceKey> findFar(
      PolicyImage held, PolicyImage documents, Map<ResourceKey, Resource> others) {
    SortedMap<ResourceKey, Resource> all = new TreeMap<>(others);
    all.keySet().removeIf(key -> !isAdmission(key));
    documents.snapshot().resources().forEach((key, resource) -> all.putIfAbsent(key, resource));
    Predicate<String> isLeaf =
        leaves.apply(new PolicySnapshot(documents.snapshot().version(), all));
    Resource own = held.snapshot().resources().get(EnrollmentKind.NODE.key(self));
    String ownSite = own == null ? "" : SitePatterns.siteIn(own.body());
    return key -> {
      Resource admission = all.get(key);
      if (admission == null) {
        return true; // Neither state has it.
      }
      String site = SitePatterns.siteIn(admission.body());
      return isLeaf.test(site) && !site.equals(ownSite);
    };
  }
}
