// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.overview;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.mesh.v1.LiveNode;
import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.reports.ReportSum;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeOverview;
import io.rhizome.v1.Report;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Makes the overview that {@code top} and the console show. Thread-safe; does not block. */
public final class MeshOverview {
  private static final long WAIT_MILLIS = 300;
  private static final long WAIT_FOR_ALL_MILLIS = 8_000;
  private static final double MICROS_PER_SECOND = 1e6;

  private final LiveReports live;
  private final NodeRuntime runtime;

  MeshOverview(LiveReports live, NodeRuntime runtime) {
    this.live = live;
    this.runtime = runtime;
  }

  /**
   * Describes the given nodes with their latest reports.
   *
   * @param waitForAll true to wait for slow nodes, and to ask those behind metered links
   */
  public CompletableFuture<GetOverviewResponse> of(
      MembershipView view, boolean waitForAll, List<NodeInfo> nodes) {
    return runtime
        .completeOnTimeout(
            live.refresh(waitForAll),
            null,
            Duration.ofMillis(waitForAll ? WAIT_FOR_ALL_MILLIS : WAIT_MILLIS))
        .thenApply(refreshed -> describe(view, live.latest(), nodes));
  }

  private static GetOverviewResponse describe(
      MembershipView view, LiveReport latest, List<NodeInfo> nodes) {
    Map<ByteString, LiveNode> byId = new HashMap<>();
    latest.getNodesList().forEach(node -> byId.put(node.getId(), node));
    GetOverviewResponse.Builder response = GetOverviewResponse.newBuilder();
    for (NodeInfo info : nodes) {
      NodeId id = NodeId.parse(info.getNodeId());
      Member member = view.members().get(id);
      NodeOverview.Builder node = describe(id, info, member == null ? null : member.coordinate());
      LiveNode last = byId.get(ByteString.copyFrom(id.bytes()));
      if (last != null && member != null && member.status().usable()) {
        node.setReportError(last.getError());
        if (last.hasActivity()) {
          node.setReport(last.getActivity()).setReportAgeMillis(last.getAgeMillis());
        }
      }
      response.addNodes(node);
    }
    latest.getReportsList().stream()
        .sorted(Comparator.comparing(Report::getSite))
        .forEach(site -> response.addSites(ReportSum.withQuantiles(site.toBuilder())));
    return response.build();
  }

  private static NodeOverview.Builder describe(
      NodeId id, NodeInfo info, @Nullable Coordinate coordinate) {
    Map<String, String> labels = info.getLabelsMap();
    NodeOverview.Builder node =
        NodeOverview.newBuilder()
            .setInfo(info)
            .setName(labels.getOrDefault("name", id.shortName()))
            .setSite(labels.getOrDefault("site", ""))
            .setReportAgeMillis(-1);

    if (coordinate != null) {
      for (int i = 0; i < Coordinate.DIMENSIONS; i++) {
        node.addCoordinateMicros(Math.round(coordinate.component(i) * MICROS_PER_SECOND));
      }
      node.setHeightMicros(Math.round(coordinate.height() * MICROS_PER_SECOND));
    }
    return node;
  }
}
