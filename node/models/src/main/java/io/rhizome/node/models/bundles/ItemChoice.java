// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.identity.Signing;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides which items of a bundle this node wants, by the newer of its own policy and the bundle's.
 *
 * <p>A bundle is <i>late</i> if its policy is older than the node's, or if the node has taken one
 * that was written no earlier. Its items count only if they still help. Example: the site has
 * version 3 of a model. A late bundle's version 2 is ignored unless a document names it, and its
 * version 4 is taken.
 */
final class ItemChoice {
  private final OwnSite site;
  private final Ledger ledger;
  private final VersionDocuments documents;
  private final Signers signers;
  private final PolicyRouting routing;
  private final Map<String, String> labels;
  private final boolean followsAnother;
  private final boolean late;

  ItemChoice(
      PolicySnapshot own,
      Revocations revocations,
      PolicyRouting current,
      long nowMillis,
      OwnSite site,
      Ledger ledger,
      OpenedBundle bundle) {
    this.site = site;
    this.ledger = ledger;

    PolicySnapshot policy =
        bundle.notNewer() == null ? revocations.current().applyTo(bundle.policy().snapshot()) : own;
    Enrollments members =
        bundle.notNewer() == null ? Enrollments.of(policy) : site.enrolled().current();
    documents = new VersionDocuments(policy);
    signers = Signing.ofManifests(members);
    routing = current.under(policy);
    labels = site.labels();
    followsAnother =
        ledger.hasSeen(bundle.head().id())
            || bundle.writtenMillis() <= ledger.latestMillis(nowMillis);
    late = followsAnother || bundle.version() < own.version();
  }

  /** Returns why this node ignores an item; empty if it wants it. */
  Optional<String> denialReason(Item item) {
    if (!trusts(item.manifest())) {
      return Optional.of("no operator of this mesh signed it, or its signer has been revoked");
    }
    if (item.isRelease()) {
      return Optional.of("policy names another release")
          .filter(why -> !documents.releases().containsValue(item.id()));
    }
    String kept = routing.checkHolder(item.model(), site.self(), labels);
    if (kept != null) {
      return Optional.of("policy keeps it from this node: " + kept);
    }
    if (!late || documents.names(item.model(), item.version())) {
      return Optional.empty();
    }
    long newest =
        site.copies(item.model(), false).stream().mapToLong(Residency::version).max().orElse(0);
    if (newest > item.version()) {
      return Optional.of("the site has the newer version " + newest);
    }
    boolean removed = followsAnother && ledger.hasBrought(item.id()) && !isAtSite(item);
    return removed
        ? Optional.of(
            "it was removed from the site after a bundle had brought it; a new bundle brings it back")
        : documents.whyUnused(item.model(), item.version());
  }

  /** Returns whether requests will go to an item, since no document keeps them from it. */
  boolean isUnhindered(Item item) {
    return documents.whyUnused(item.model(), item.version()).isEmpty();
  }

  boolean trusts(SignedManifest manifest) {
    return manifest.trustedBy(signers);
  }

  boolean isAtSite(Item item) {
    return site.holds(item.model(), item.id(), false);
  }

  /** Says what follows once an item is stored. */
  String outlook(Item item) {
    if (item.isRelease()) {
      return documents.isUpgradeComplete()
          ? "stored, and the site will switch to it"
          : "stored; the site switches when its wave begins and a voter is in reach";
    }
    OptionalLong oldestServed =
        site.copies(item.model(), true).stream()
            .filter(held -> held.state().isServed())
            .mapToLong(Residency::version)
            .min();
    if (oldestServed.isEmpty() && !documents.excludes(item.model(), item.version())) {
      return "stored, and this node will load it";
    }
    Optional<String> unused = documents.whyUnused(item.model(), item.version());
    if (unused.isPresent()) {
      return "stored, but " + unused.get();
    }
    return oldestServed.orElse(0) > item.version() && !documents.names(item.model(), item.version())
        ? "stored, but the site serves the newer version " + oldestServed.getAsLong()
        : "stored, and the site will load it";
  }
}
