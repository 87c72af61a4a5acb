// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.rollup;

import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.history.FeedSource;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.protocol.reports.KeyReports;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.Report;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Merges the reports of a site's nodes into the site's report of that minute. The result lists its
 * nodes, so a late report is added and a repeated one is not.
 */
final class SiteMinutes {
  private final History history;
  private final String site;

  /** The first minute of each node that has told it. A node is not missing before that. */
  private final Map<Long, Long> firstMinutes = new HashMap<>();

  SiteMinutes(History history, String site) {
    this.history = history;
    this.site = site;
  }

  void setFirstMinute(ReportingNode node, long minute) {
    firstMinutes.put(node.id().prefix(), minute);
  }

  /**
   * Returns the stored report of a minute with further nodes; empty if none of them is new.
   *
   * @param reports by the id prefix of their node
   * @param onNew receives each report that the stored one lacked
   */
  Optional<HistoryRecord> merge(
      long minute, Map<Long, Report> reports, ReportOwners owners, Consumer<Report> onNew) {
    HistoryRecord stored =
        history
            .report(new FeedSource.OfSite(site), minute)
            .orElse(HistoryRecord.getDefaultInstance());
    // A copy from before this node moved to the site lacks the list, and cannot be added to.
    if (stored.getNodesCount() != stored.getReport().getNodeMinutes()) {
      return Optional.empty();
    }
    Set<Long> nodes = new LinkedHashSet<>(stored.getNodesList());
    ReportSum sum = new ReportSum().add(stored.getReport());
    reports.forEach((node, report) -> {
      if (report.getSite().equals(site) && nodes.add(node)) {
        sum.add(report);
        onNew.accept(report);
      }
    });
    if (nodes.size() == stored.getNodesCount()) {
      return Optional.empty();
    }
    List<String> missing =
        owners.nodesAt(site).stream()
            .filter(node -> !nodes.contains(node.id().prefix()))
            .filter(node -> firstMinutes.getOrDefault(node.id().prefix(), minute) <= minute)
            .map(ReportingNode::name)
            .sorted()
            .toList();
    Report.Builder merged =
        KeyReports.fit(sum.toReport(site), KeyReports.MINUTE_BYTES)
            .setMinute(minute)
            .setMinutes(1)
            .setNodeMinutes(nodes.size())
            .setExpectedNodeMinutes(nodes.size() + missing.size())
            .clearMissingNodes()
            .addAllMissingNodes(missing.stream().limit(ReportSum.MAX_MISSING_NODES).toList());
    return Optional.of(HistoryRecord.newBuilder().setReport(merged).addAllNodes(nodes).build());
  }
}
