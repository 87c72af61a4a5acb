// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.SiteDetails;
import java.util.Comparator;
import java.util.List;

/** Sums up what gossip says of the nodes of one site. */
final class SiteSummary {
  /** Keeps the answer for thousands of sites within a message. */
  private static final int MAX_NAMES = 8;

  private static final List<String> PRESENT = List.of("ALIVE", "SUSPECT");

  private SiteSummary() {}

  static boolean isPresent(NodeInfo node) {
    return PRESENT.contains(node.getStatus());
  }

  /** Describes a site by its present nodes, or by their last state if all are away. */
  static SiteDetails.Builder of(List<NodeInfo> nodes) {
    List<NodeInfo> present = nodes.stream().filter(SiteSummary::isPresent).toList();
    List<NodeInfo> shown = present.isEmpty() ? nodes : present;
    List<String> models =
        shown.stream()
            .flatMap(node -> node.getModelsList().stream())
            .filter(held -> !held.getState().equals("STORED"))
            .sorted(
                Comparator.comparing(ModelHeld::getName).thenComparingLong(ModelHeld::getVersion))
            .map(held ->
                held.getOwnName().isEmpty()
                    ? held.getName() + " v" + held.getVersion()
                    : held.getOwnName())
            .distinct()
            .toList();
    // A node that was never seen has no release.
    List<String> releases =
        shown.stream()
            .map(node -> node.getLabelsOrDefault(NodeAdvertisement.VERSION_LABEL, ""))
            .filter(release -> !release.isEmpty())
            .distinct()
            .sorted()
            .limit(MAX_NAMES)
            .toList();
    return SiteDetails.newBuilder()
        .setPresent(present.size())
        .setLastSeenMillis(shown.stream().mapToLong(NodeInfo::getLastSeenMillis).max().orElse(0))
        .addAllReleases(releases)
        .addAllModels(models.subList(0, Math.min(MAX_NAMES, models.size())))
        .setModelVersions(models.size());
  }
}
