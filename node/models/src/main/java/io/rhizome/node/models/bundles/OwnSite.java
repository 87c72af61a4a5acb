// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import java.util.List;
import java.util.Map;

/** The nodes of this node's site, and what they hold. Thread-safe; does not block. */
record OwnSite(NodeId self, PolicyEnrolledMembers enrolled, KnownMembers members) {
  /** The site of an enrollment; empty if it has none. */
  static String of(Map<String, String> labels) {
    return labels.getOrDefault("site", "");
  }

  String name() {
    return of(enrolled.labels(self));
  }

  /** This node's labels, as its peers see them. */
  Map<String, String> labels() {
    return members.all().stream()
        .filter(member -> member.id().equals(self))
        .findAny()
        .map(KnownMember::labels)
        .orElseGet(() -> enrolled.labels(self));
  }

  boolean contains(NodeId node) {
    return of(enrolled.labels(node)).equals(name());
  }

  /** The copies of a model on the site's nodes. Those of absent nodes are as last seen. */
  List<Residency> copies(String model, boolean onlyPresent) {
    return members.all().stream()
        .filter(member -> contains(member.id()) && (member.present() || !onlyPresent))
        .flatMap(member -> member.models().stream())
        .filter(held -> held.model().equals(model))
        .toList();
  }

  boolean holds(String model, String manifest, boolean onlyPresent) {
    return copies(model, onlyPresent).stream().anyMatch(held -> held.manifest().equals(manifest));
  }
}
