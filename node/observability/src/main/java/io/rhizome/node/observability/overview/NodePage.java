// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.base.text.SiteStates;
import io.rhizome.v1.MeshTotals;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeQuery;
import io.rhizome.v1.SiteTotals;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A page of the mesh's nodes, the worst first.
 *
 * @param total the nodes that match the filter
 */
public record NodePage(List<NodeInfo> nodes, int total) {
  private static final List<String> WORST_FIRST =
      List.of("DEAD", "ABSENT", "SUSPECT", "LEFT", "ALIVE");

  private static final Comparator<NodeInfo> ORDER =
      Comparator.comparingInt((NodeInfo node) -> WORST_FIRST.indexOf(node.getStatus()))
          .thenComparing(node -> !node.containsLabels("paused") && !node.containsLabels("drained"))
          .thenComparingInt(node -> site(node).length())
          .thenComparing(NodePage::site)
          .thenComparing(node -> node.getLabelsOrDefault("name", ""))
          .thenComparing(NodeInfo::getNodeId);

  public static NodePage of(List<NodeInfo> all, NodeQuery query) {
    String filter = query.getFilter().toLowerCase(Locale.ROOT);
    List<NodeInfo> matching =
        all.stream().filter(node -> matches(node, filter)).sorted(ORDER).toList();
    return new NodePage(
        matching.stream()
            .skip(Integer.toUnsignedLong(query.getOffset()))
            .limit(query.getLimit() == 0 ? all.size() : Integer.toUnsignedLong(query.getLimit()))
            .toList(),
        matching.size());
  }

  /** A filter such as site=ship-1 matches that label exactly, and so not ship-10. */
  private static boolean matches(NodeInfo node, String filter) {
    String[] label = filter.split("=", 2);
    if (label.length == 2) {
      return node.getLabelsOrDefault(label[0], "").equalsIgnoreCase(label[1]);
    }
    return Stream.of(
            Stream.of(node.getStatus()),
            node.getLabelsMap().values().stream(),
            node.getModelsList().stream().map(ModelHeld::getName))
        .flatMap(texts -> texts)
        .anyMatch(text -> text.toLowerCase(Locale.ROOT).contains(filter));
  }

  static String site(NodeInfo node) {
    return node.getLabelsOrDefault("site", "");
  }

  /** Counts the nodes of each site, and names the models. */
  MeshTotals totals(List<NodeInfo> all) {
    Map<String, SiteTotals.Builder> sites = new TreeMap<>();
    SortedSet<String> models = new TreeSet<>();
    for (NodeInfo node : all) {
      SiteTotals.Builder site =
          sites.computeIfAbsent(site(node), name -> SiteTotals.newBuilder().setSite(name));
      site.setNodes(site.getNodes() + 1)
          .setAlive(site.getAlive() + (node.getStatus().equals("ALIVE") ? 1 : 0));
      node.getModelsList().forEach(held -> models.add(held.getName()));
    }
    MeshTotals.Builder totals = MeshTotals.newBuilder().setMatching(total).addAllModels(models);
    Map<String, Long> present =
        all.stream()
            .filter(SiteSummary::isPresent)
            .collect(Collectors.groupingBy(NodePage::site, Collectors.counting()));
    sites.forEach((name, site) ->
        totals.addSites(
            site.setState(SiteStates.of(present.getOrDefault(name, 0L), site.getNodes()))));
    return totals.build();
  }
}
