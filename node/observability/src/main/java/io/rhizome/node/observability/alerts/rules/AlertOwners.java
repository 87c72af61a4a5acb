// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.AlertInfo;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Names the owners of each alert. They are the owners of its region's reports. The owners of the
 * largest region in reach also own the alerts of the whole mesh, and of regions out of reach.
 */
public final class AlertOwners {
  /** The number of nodes that raise an alert. Other nodes have this rank or a higher one. */
  static final int OWNERS = 2;

  private final ReportOwners reports;
  private final List<ReportingNode> ofMesh;

  /** The order of the next largest region in reach, which owns the mesh if the largest is gone. */
  private final List<ReportingNode> ofNextRegion;

  public AlertOwners(ReportOwners reports) {
    this.reports = reports;
    Comparator<String> bySize =
        Comparator.comparingInt(region ->
            reports.sitesIn(region).stream().mapToInt(site -> reports.nodesAt(site).size()).sum());
    List<List<ReportingNode>> largest =
        reports.regions().stream()
            .sorted(bySize.reversed())
            .map(reports::regionOrder)
            .filter(order -> !order.isEmpty())
            .limit(2)
            .toList();
    ofMesh = largest.isEmpty() ? List.of() : largest.get(0);
    ofNextRegion = largest.size() < 2 ? List.of() : largest.get(1);
  }

  private List<ReportingNode> order(AlertInfo alert) {
    List<ReportingNode> ofRegion =
        alert.hasRegion() ? reports.regionOrder(alert.getRegion()) : List.of();
    return ofRegion.isEmpty() ? ofMesh : ofRegion;
  }

  /** Returns 0 for the first owner, 1 for the second, and a higher rank for other nodes. */
  int rank(NodeId node, AlertInfo alert) {
    int index = ids(order(alert), 0).toList().indexOf(node);
    return index >= 0
        ? index
        : OWNERS + (int) formerOwners(alert).takeWhile(other -> !other.equals(node)).count();
  }

  /** The nodes that have owned an alert if its region was out of reach, or its owners were. */
  private Stream<NodeId> formerOwners(AlertInfo alert) {
    return Stream.concat(ids(ofMesh, 0), ids(order(alert), OWNERS));
  }

  /** The nodes that may have sent an alert. An owner asks only those of the alert's region. */
  public Stream<NodeId> senders(NodeId asking, AlertInfo alert) {
    Stream<NodeId> others =
        rank(asking, alert) < OWNERS ? ids(order(alert), OWNERS) : formerOwners(alert);
    return Stream.concat(ids(order(alert), 0), others);
  }

  /** The nodes that own an alert, and those that would if these or their region were gone. */
  public Stream<NodeId> heirs(AlertInfo alert) {
    List<NodeId> heirs =
        Stream.concat(ids(order(alert), 0), formerOwners(alert)).distinct().toList();
    // The last node of the largest region would otherwise tell nobody what it has sent.
    return heirs.size() > 1
        ? heirs.stream()
        : Stream.concat(heirs.stream(), ids(ofNextRegion, 0)).distinct();
  }

  /**
   * The nodes that get an alert's resolution. The next region may have been an heir when the alert
   * fired, and would then take its next firing notice for a repetition.
   */
  public Stream<NodeId> heirsOfResolution(AlertInfo alert) {
    return order(alert).equals(ofMesh)
        ? Stream.concat(heirs(alert), ids(ofNextRegion, 0)).distinct()
        : heirs(alert);
  }

  /**
   * The other heirs of the alerts of a node's region and of those that it helps; none unless the
   * node is one too.
   */
  public Stream<NodeId> otherHeirs(NodeId node) {
    return reports.node(node).stream()
        .flatMap(found ->
            Stream.concat(
                Stream.of(reports.regionOf(found.site())),
                reports.regionsHelpedBy(found, 2 * OWNERS).stream()))
        .map(region -> AlertInfo.newBuilder().setRegion(region).build())
        .filter(alert -> heirs(alert).anyMatch(node::equals))
        .flatMap(this::heirs)
        .filter(heir -> !heir.equals(node))
        .distinct();
  }

  /** True if a node is enrolled and in reach. */
  public boolean isPresent(NodeId node) {
    return reports.node(node).filter(ReportingNode::present).isPresent();
  }

  private static Stream<NodeId> ids(List<ReportingNode> order, int skipped) {
    return order.stream().skip(skipped).limit(OWNERS).map(ReportingNode::id);
  }

  /** True if the node owns the alerts of the whole mesh. */
  public boolean ownsMesh(NodeId node) {
    return ids(ofMesh, 0).anyMatch(node::equals);
  }
}
