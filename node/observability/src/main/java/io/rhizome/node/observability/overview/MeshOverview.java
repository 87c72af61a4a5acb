// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.mesh.v1.LiveNode;
import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeOverview;
import io.rhizome.v1.Report;
import io.rhizome.v1.SiteDetails;
import io.rhizome.v1.SiteTotals;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the overview that {@code top} and the console show. Thread-safe; does not block. */
public final class MeshOverview {
  private static final long WAIT_MILLIS = 300;
  private static final long WAIT_FOR_ALL_MILLIS = 8_000;
  private static final double MICROS_PER_SECOND = 1e6;

  private final LiveReports live;
  private final BiConsumer<SiteDetails.Builder, String> addUsage;
  private final NodeRuntime runtime;

  MeshOverview(
      LiveReports live, BiConsumer<SiteDetails.Builder, String> addUsage, NodeRuntime runtime) {
    this.addUsage = addUsage;
    this.live = live;
    this.runtime = runtime;
  }

  /** Describes the requested page of the nodes, with their latest reports. */
  public CompletableFuture<GetOverviewResponse> of(
      MembershipView view, GetOverviewRequest request, List<NodeInfo> all) {
    GetOverviewResponse.Builder response = GetOverviewResponse.newBuilder();
    List<NodeInfo> nodes = request.hasPage() ? selectPage(all, request, response) : all;
    Set<String> sites = nodes.stream().map(NodePage::site).collect(Collectors.toSet());
    Set<String> focused =
        nodes.stream()
            .filter(node -> node.getNodeId().equals(request.getFocus()))
            .map(NodePage::site)
            .collect(Collectors.toSet());
    boolean waitForAll = request.getWaitForAll();
    return runtime
        .completeOnTimeout(
            live.refresh(waitForAll, sites::contains, focused::contains),
            null,
            Duration.ofMillis(waitForAll ? WAIT_FOR_ALL_MILLIS : WAIT_MILLIS))
        .thenApply(refreshed -> describe(view, live.latest(sites::contains), nodes, response));
  }

  private List<NodeInfo> selectPage(
      List<NodeInfo> all, GetOverviewRequest request, GetOverviewResponse.Builder response) {
    NodePage page = NodePage.of(all, request.getPage());
    response.setTotals(page.totals(all));
    if (request.getSiteDetails()) {
      Map<String, List<NodeInfo>> bySite =
          all.stream().collect(Collectors.groupingBy(NodePage::site));
      for (SiteTotals.Builder site : response.getTotalsBuilder().getSitesBuilderList()) {
        SiteDetails.Builder details =
            SiteSummary.of(bySite.getOrDefault(site.getSite(), List.of()));
        addUsage.accept(details, site.getSite());
        site.setDetails(details);
      }
    }
    Stream<NodeInfo> always =
        all.stream().filter(node -> node.getSelf() || node.getNodeId().equals(request.getFocus()));
    return Stream.concat(page.nodes().stream(), always).distinct().toList();
  }

  private GetOverviewResponse describe(
      MembershipView view,
      LiveReport latest,
      List<NodeInfo> nodes,
      GetOverviewResponse.Builder response) {
    Map<ByteString, LiveNode> byId = new HashMap<>();
    latest.getNodesList().forEach(node -> byId.put(node.getId(), node));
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
      if (live.isMetered(node.getSite())) {
        node.setMetered(true);
      }
      response.addNodes(NodeHealth.addTo(node));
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
