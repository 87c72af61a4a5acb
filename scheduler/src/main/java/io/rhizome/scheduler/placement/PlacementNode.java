// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.Place;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A living node as the planner sees it.
 *
 * @param reporting false if only gossip tells of the node, because it is unreachable or reports to
 *     another owner; such a node gets no moves
 */
public record PlacementNode(
    NodeId id, Map<String, String> labels, Place place, boolean reporting, NodeReport report) {
  /**
   * Joins membership and reports. A suspected member without a report counts as lost, so its copies
   * are replaced before it is declared dead.
   *
   * @param models selects the models to plan for
   */
  public static List<PlacementNode> of(
      PlacementView view, Map<NodeId, NodeReport> reports, Predicate<String> models) {
    List<PlacementNode> nodes = new ArrayList<>();
    for (Member member : view.membership().members().values()) {
      NodeReport report = reports.get(member.id());
      if (report == null ? member.status() == Member.Status.ALIVE : member.status().usable()) {
        Place place = view.place(member);
        NodeReport known = report == null ? advertised(view, member) : report;
        nodes.add(
            new PlacementNode(
                member.id(),
                labels(member.state().labels(), place),
                place,
                report != null,
                known.only(models)));
      }
    }
    return nodes;
  }

  /** The labels that selectors see: a node's own, with the tier and region of its site. */
  public static Map<String, String> labels(Map<String, String> own, Place place) {
    Map<String, String> labels = new LinkedHashMap<>(own);
    if (!place.tier().isEmpty()) {
      labels.put("tier", place.tier());
    }
    if (!place.region().isEmpty()) {
      labels.put("region", place.region());
    }
    return labels;
  }

  private static NodeReport advertised(PlacementView view, Member member) {
    List<Replica> replicas = new ArrayList<>();
    for (Residency held : member.state().models()) {
      if (view.hasFiles(held)) {
        VersionKey key = new VersionKey(held.model(), held.version());
        replicas.add(Replica.idle(key, Replica.State.of(held.state()), true, ModelProfile.UNKNOWN));
      }
    }
    return NodeReport.of(NodeResources.NONE, false, replicas, Collections.emptyMap());
  }
}
