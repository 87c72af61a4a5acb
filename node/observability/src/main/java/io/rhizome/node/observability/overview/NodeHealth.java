// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeOverview;
import io.rhizome.v1.StatusResponse;
import java.util.List;
import java.util.Locale;

/** Names the health of a node in one or two words. */
final class NodeHealth {
  private NodeHealth() {}

  /** Adds the health and the node's own warnings, from its gossip and its report. */
  static NodeOverview.Builder addTo(NodeOverview.Builder node) {
    node.addAllWarnings(ownWarnings(node.getReport().getStatus()));
    return node.setHealth(healthOf(node));
  }

  /** Every node reports the absent nodes and their models, which are no fault of its own. */
  private static List<String> ownWarnings(StatusResponse status) {
    List<Problem> ofOthers =
        status.getProblemsList().stream()
            .map(Problem::fromMessage)
            .filter(Problem::isSeenByAll)
            .toList();
    return status.getWarningsList().stream()
        .filter(text -> ofOthers.stream().noneMatch(problem -> text.contains(problem.summary())))
        .toList();
  }

  private static String healthOf(NodeOverview.Builder node) {
    NodeInfo info = node.getInfo();
    if (info.getOutOfReach()) {
      return "out of reach";
    }
    if (!info.getStatus().equals("ALIVE")) {
      return info.getStatus().toLowerCase(Locale.ROOT);
    }
    for (String label : List.of("paused", "drained")) {
      if (info.containsLabels(label)) {
        return label;
      }
    }
    if (!node.getReportError().isEmpty()) {
      return "no report";
    }
    return node.getWarningsCount() > 0 ? "warning" : "healthy";
  }
}
