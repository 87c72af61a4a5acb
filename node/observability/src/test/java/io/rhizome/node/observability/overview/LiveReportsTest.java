// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LiveNode;
import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.node.base.runtime.TestRuntimes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.Report;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LiveReportsTest implements LiveReports.Source {
  private final List<ReportingNode> nodes = new ArrayList<>();
  private final Map<String, CompletableFuture<LiveReport>> calls = new HashMap<>();
  private long nanos;
  private final LiveReports live =
      new LiveReports(
          "here",
          () -> new ReportOwners(nodes, (site, other) -> other.equals("ship")),
          this,
          TestRuntimes.withNanos(() -> nanos));

  @Override
  public CompletableFuture<LiveReport> ofNode(ReportingNode node) {
    return call(node.name());
  }

  @Override
  public CompletableFuture<LiveReport> ofSite(ReportingNode owner, boolean waitForAll) {
    return call(owner.site());
  }

  private CompletableFuture<LiveReport> call(String name) {
    assertThat(calls).doesNotContainKey(name);
    return calls.computeIfAbsent(name, same -> new CompletableFuture<>());
  }

  private void add(String site, int count) {
    for (int i = 1; i <= count; i++) {
      String name = site + "-" + i;
      nodes.add(
          new ReportingNode(
              NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8)),
              name,
              site,
              "",
              true,
              false));
    }
  }

  private void answerAll() {
    LiveReport answer =
        LiveCalls.withActivity(
                nodes.get(0).id(), NodeActivity.newBuilder().setWindowMillis(7).build())
            .addReports(Report.newBuilder().setMinute(5).setNodeMinutes(1))
            .build();
    List<CompletableFuture<LiveReport>> open = List.copyOf(calls.values());
    calls.clear();
    open.forEach(call -> call.complete(answer));
  }

  private void refreshAfter(long pauseNanos, boolean all) {
    nanos += pauseNanos;
    var _ = live.refresh(all, site -> true, site -> false);
  }

  @Test
  void asksOneOwnerOfEachOtherSite() {
    add("here", 2);
    add("rome", 5);

    refreshAfter(0, false);
    assertThat(calls).containsOnlyKeys("here-1", "here-2", "rome");
    answerAll();

    assertThat(live.latest(site -> true).getReports(0).getNodeMinutes()).isEqualTo(2);
  }

  /**
   * Threat model: an enrolled node cannot "add events or live reports to its feeds in another
   * site's name".
   */
  @Test
  void aSiteAnswersOnlyForItselfAndItsNodes() {
    add("rome", 1);
    add("oslo", 1);
    refreshAfter(0, false);
    LiveReport.Builder answer = LiveReport.newBuilder();
    for (ReportingNode node : nodes) {
      answer.addAllNodes(
          LiveCalls.withActivity(node.id(), NodeActivity.getDefaultInstance()).getNodesList());
      answer.addReportsBuilder().setSite(node.site());
    }
    Objects.requireNonNull(calls.remove("rome")).complete(answer.build());

    LiveReport latest = live.latest(site -> true);
    assertThat(latest.getNodesList())
        .extracting(LiveNode::getId)
        .containsExactly(answer.getNodes(0).getId());
    assertThat(latest.getReportsList()).extracting(Report::getSite).containsExactly("rome");
  }

  @Test
  void asksTheNodesOfASiteWhoseOwnerFails() {
    add("rome", 2);
    refreshAfter(0, false);

    Objects.requireNonNull(calls.remove("rome"))
        .completeExceptionally(Status.UNAVAILABLE.asException());

    assertThat(calls).containsOnlyKeys("rome-1", "rome-2");
  }

  @Test
  void asksSitesBehindMeteredLinksRarelyUnlessAllAreWanted() {
    add("ship", 2);
    refreshAfter(0, false);
    answerAll();

    refreshAfter(LiveReports.INTERVAL_NANOS, false);
    assertThat(calls).isEmpty();
    refreshAfter(0, true);
    assertThat(calls).containsOnlyKeys("ship");
    answerAll();
    refreshAfter(LiveReports.METERED_INTERVAL_NANOS, false);
    assertThat(calls).containsOnlyKeys("ship");
  }

  @Test
  void viewersShareARunningOrRecentCall() {
    add("here", 1);
    CompletableFuture<Void> first = live.refresh(false, site -> true, site -> false);
    nanos += LiveReports.INTERVAL_NANOS / 2;
    CompletableFuture<Void> second = live.refresh(false, site -> true, site -> false);
    assertThat(second).isNotDone();

    answerAll();

    assertThat(List.of(first, second, live.refresh(false, site -> true, site -> false)))
        .allMatch(CompletableFuture::isDone);
    assertThat(calls).isEmpty();
  }

  @Test
  void asksALargeSiteInBoundedRounds() {
    add("here", RecentResponses.MAX_CALLS_IN_FLIGHT + 10);
    refreshAfter(0, false);
    assertThat(calls).hasSize(RecentResponses.MAX_CALLS_IN_FLIGHT);
    answerAll();

    refreshAfter(LiveReports.INTERVAL_NANOS, false);
    answerAll();

    assertThat(live.latest(site -> true).getNodesList())
        .hasSameSizeAs(nodes)
        .allMatch(LiveNode::hasActivity);
  }

  @Test
  void keepsTheLastReportAfterAFailureUntilTheNodeIsDead() {
    add("here", 1);
    refreshAfter(0, false);
    answerAll();

    refreshAfter(TimeUnit.SECONDS.toNanos(3), false);
    Objects.requireNonNull(calls.remove("here-1"))
        .completeExceptionally(Status.DEADLINE_EXCEEDED.asException());

    LiveNode node = live.latest(site -> true).getNodes(0);
    assertThat(node.getActivity().getWindowMillis()).isEqualTo(7);
    assertThat(node.getAgeMillis()).isEqualTo(3_000);
    assertThat(node.getError()).isEqualTo("the node did not answer in time");
    nodes.set(0, new ReportingNode(nodes.get(0).id(), "here-1", "here", "", false, false));
    assertThat(live.latest(site -> true).getNodesList()).isEmpty();
  }
}
