// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.LiveNode;
import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.observability.overview.RecentResponses.Answer;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.Report;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Collects the open minute and the activity of nodes while somebody watches, along the path that
 * closed minutes take: a site's owner asks its nodes, and a viewer asks one owner of each site. The
 * viewer asks the nodes itself at its own site, and at a site whose owner does not answer.
 * Thread-safe; does not block.
 */
final class LiveReports {
  /** Slightly below a second, so that a client that polls every second always gets news. */
  static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

  /** Keeps an open console within the budget of a metered link: 6 kB cost 10 bytes a second. */
  static final long METERED_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

  /**
   * The interval across a metered link for a site that the viewer looks at, or that has not
   * answered.
   */
  static final long FOCUSED_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** An owner answers for slower nodes with their last reports, before its viewer stops waiting. */
  private static final Duration SITE_WAIT = Duration.ofMillis(200);

  /** A viewer gets each site's report every second, so it has only the busiest models and links. */
  private static final int MAX_ROWS = 8;

  private final NodeRuntime runtime;
  private final String ownSite;
  private final Supplier<ReportOwners> owners;
  private final Source source;
  private final RecentResponses<ReportingNode, LiveReport> nodes;
  private final RecentResponses<String, LiveReport> sites;

  /** Makes the calls, which do not block or throw, and end in time. */
  interface Source {
    CompletableFuture<LiveReport> ofNode(ReportingNode node);

    CompletableFuture<LiveReport> ofSite(ReportingNode owner, boolean waitForAll);
  }

  LiveReports(String ownSite, Supplier<ReportOwners> owners, Source source, NodeRuntime runtime) {
    this.runtime = runtime;
    this.ownSite = ownSite;
    this.owners = owners;
    this.source = source;
    this.nodes = new RecentResponses<>(runtime::nanos);
    this.sites = new RecentResponses<>(runtime::nanos);
  }

  /**
   * Asks the sites that were not asked lately, and completes when they have answered or failed.
   *
   * @param all true to ask the sites behind metered links as often as the others
   * @param shown tests whether the viewer wants a site's reports
   * @param focused tests whether the viewer looks at a site in particular
   */
  CompletableFuture<Void> refresh(boolean all, Predicate<String> shown, Predicate<String> focused) {
    ReportOwners now = owners.get();
    List<String> others =
        now.sites().stream()
            .filter(site -> !site.equals(ownSite) && !presentAt(site, now).isEmpty())
            .toList();
    sites.retain(Set.copyOf(others)::contains);
    return CompletableFuture.allOf(
        refreshNodes(ownSite, now),
        sites.refresh(
            others.stream().filter(shown).toList(),
            site ->
                !all && now.isMetered(ownSite, site)
                    ? meteredInterval(site, focused)
                    : INTERVAL_NANOS,
            site -> askSite(site, now, all)));
  }

  private long meteredInterval(String site, Predicate<String> focused) {
    LiveReport last = sites.last(site).value();
    boolean answered = last != null && last.getNodesList().stream().anyMatch(LiveNode::hasActivity);
    return answered && !focused.test(site) ? METERED_INTERVAL_NANOS : FOCUSED_INTERVAL_NANOS;
  }

  boolean isMetered(String site) {
    return owners.get().isMetered(ownSite, site);
  }

  private CompletableFuture<LiveReport> askSite(String site, ReportOwners now, boolean all) {
    return now.ofSite(site).stream()
        .findFirst()
        .map(owner ->
            source.ofSite(owner, all).exceptionallyCompose(ownerFailed -> collect(site, all)))
        .orElseGet(() -> collect(site, all));
  }

  /** Asks the nodes of a site, and returns their activity and their merged reports. */
  CompletableFuture<LiveReport> collect(String site, boolean waitForAll) {
    ReportOwners now = owners.get();
    CompletableFuture<Void> asked = refreshNodes(site, now);
    // Nodes at another site cannot answer within the wait of a LAN.
    boolean waits = waitForAll || !site.equals(ownSite);
    return (waits ? asked : runtime.completeOnTimeout(asked, null, SITE_WAIT))
        .thenApply(done -> fromNodes(site, now));
  }

  /** Asks the nodes of this site, and returns their reports by minute and id prefix. */
  CompletableFuture<Map<Long, Map<Long, Report>>> recentMinutes() {
    ReportOwners now = owners.get();
    return refreshNodes(ownSite, now).thenApply(done -> byMinute(ownSite, now));
  }

  private CompletableFuture<Void> refreshNodes(String site, ReportOwners now) {
    nodes.retain(node -> now.node(node.id()).filter(node::equals).isPresent());
    return nodes.refresh(presentAt(site, now), node -> INTERVAL_NANOS, source::ofNode);
  }

  private static List<ReportingNode> presentAt(String site, ReportOwners now) {
    return now.nodesAt(site).stream().filter(ReportingNode::present).toList();
  }

  private SortedMap<Long, Map<Long, Report>> byMinute(String site, ReportOwners now) {
    SortedMap<Long, Map<Long, Report>> minutes = new TreeMap<>();
    for (ReportingNode node : presentAt(site, now)) {
      LiveReport last = nodes.last(node).value();
      for (Report report : last == null ? List.<Report>of() : last.getReportsList()) {
        minutes
            .computeIfAbsent(report.getMinute(), first -> new HashMap<>())
            .put(node.id().prefix(), report);
      }
    }
    return minutes;
  }

  private LiveReport fromNodes(String site, ReportOwners now) {
    LiveReport.Builder live = LiveReport.newBuilder();
    for (ReportingNode node : presentAt(site, now)) {
      Answer<LiveReport> last = nodes.last(node);
      LiveNode.Builder described =
          live.addNodesBuilder()
              .setId(ByteString.copyFrom(node.id().bytes()))
              .setError(last.error());
      LiveReport answer = last.value();
      if (answer != null && answer.getNodesCount() > 0) {
        described.setActivity(answer.getNodes(0).getActivity()).setAgeMillis(last.ageMillis());
      }
    }
    SortedMap<Long, Map<Long, Report>> minutes = byMinute(site, now);
    if (!minutes.isEmpty()) {
      SortedMap<Long, Map<Long, Report>> lastTwo = minutes.tailMap(minutes.lastKey() - 1);
      ReportSum both = new ReportSum();
      for (Map<Long, Report> reports : lastTwo.values()) {
        ReportSum minute = new ReportSum();
        reports.values().forEach(minute::add);
        both.addLater(minute.toReport(site).build());
      }
      live.addReports(
          both.toReport(site, MAX_ROWS)
              .clearKeys()
              .setRegion(now.regionOf(site))
              .setMinute(lastTwo.firstKey())
              .setMinutes(lastTwo.size())
              .setExpectedNodeMinutes(lastTwo.size() * now.nodesAt(site).size()));
    }
    return live.build();
  }

  /**
   * The last answers of this site and the shown ones, with the ages of their nodes' reports as of
   * now. A site's answer counts only for that site and its nodes.
   */
  LiveReport latest(Predicate<String> shown) {
    ReportOwners now = owners.get();
    LiveReport.Builder mesh = fromNodes(ownSite, now).toBuilder();
    for (String site : now.sites()) {
      Answer<LiveReport> last = sites.last(site);
      LiveReport answer = last.value();
      if (answer != null && shown.test(site)) {
        Set<ByteString> ids =
            now.nodesAt(site).stream()
                .map(node -> ByteString.copyFrom(node.id().bytes()))
                .collect(Collectors.toSet());
        answer.getReportsList().stream()
            .filter(report -> report.getSite().equals(site))
            .forEach(mesh::addReports);
        answer.getNodesList().stream()
            .filter(node -> ids.contains(node.getId()))
            .forEach(node ->
                mesh.addNodes(
                    node.toBuilder().setAgeMillis(node.getAgeMillis() + last.ageMillis())));
      }
    }
    return mesh.build();
  }
}
