// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.KeyReports;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportGap;
import io.rhizome.v1.ReportQuery;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Answers one query for a site, a region or the mesh. Asks one holder for each part, and the next
 * if that one fails or is slow. The parts have no site in common, so nothing counts twice. Does not
 * block.
 *
 * @param self the asking node
 * @param merging merges the answers
 */
public record ReportReader(
    NodeId self, ReportOwners owners, Holders holders, long nowMillis, Executor merging) {
  /** Bounds an answer to a few megabytes: the models of all its reports together. */
  private static final int MAX_ROWS = 8_000;

  /** A live query for more sites than this gets what their regions have. */
  private static final int MAX_LIVE_SITES = 32;

  private static final int MAX_NAMES_IN_ERROR = 20;
  private static final String NO_ANSWER = "no node that keeps these reports answered";

  /** Asks a node, which may be this one. Calls do not block or throw, and end in time. */
  public interface Holders {
    CompletableFuture<ReportAnswer> reports(NodeId holder, HistoryQuery query);

    CompletableFuture<EventAnswer> events(NodeId holder, EventQuery query);

    /** Completes when a call that never fails has ended, or has taken unusually long. */
    CompletableFuture<?> whenDoneOrSlow(CompletableFuture<?> call);
  }

  /**
   * Reads reports.
   *
   * @throws IllegalArgumentException for a bad span, or an unknown site or region
   */
  public CompletableFuture<ReportAnswer> read(ReportQuery query) {
    List<String> sites =
        sitesOf(query.hasSite(), query.getSite(), query.hasRegion(), query.getRegion());
    int series = query.getBySite() ? sites.size() : 1;
    ReportSpan span = ReportSpan.of(query, series, nowMillis);
    HistoryQuery part =
        HistoryQuery.newBuilder()
            .setFromMinute(span.fromMinute())
            .setToMinute(span.toMinute())
            .setStepMinutes(span.stepMinutes())
            .setBySite(query.getBySite())
            .setModel(query.getModel())
            .setByKey(isByKey(query))
            .setTenant(query.getTenant())
            .setLive(span.live())
            .setMaxRows(Math.max(1, MAX_ROWS / Math.max(1, series * span.steps())))
            .build();
    Stream<CompletableFuture<ReportAnswer>> parts =
        (span.live() && sites.size() <= MAX_LIVE_SITES) || query.hasSite()
            ? sites.stream().map(site -> ask(holdersOf(site, span.live()), part, List.of(site)))
            : sites.stream()
                .map(owners::regionOf)
                .distinct()
                .map(region ->
                    ask(nearestFirst(owners.keepersOf(region)), part, owners.sitesIn(region)));
    return all(parts.toList())
        .thenApplyAsync(answers -> merge(query, span, part.getMaxRows(), answers), merging);
  }

  private static boolean isByKey(ReportQuery query) {
    return query.getByKey() || !query.getTenant().isEmpty();
  }

  private List<String> sitesOf(boolean hasSite, String site, boolean hasRegion, String region) {
    if (hasSite && hasRegion) {
      throw new IllegalArgumentException("the query names a site and a region; give only one");
    }
    if (hasSite) {
      return List.of(known("site", site, owners.sites()));
    }
    return hasRegion
        ? owners.sitesIn(known("region", region, owners.regions()))
        : List.copyOf(owners.sites());
  }

  private static String known(String what, String name, Set<String> names) {
    if (names.contains(name)) {
      return name;
    }
    List<String> named =
        names.stream().filter(each -> !each.isEmpty()).limit(MAX_NAMES_IN_ERROR).toList();
    throw new IllegalArgumentException(
        "no node is in %s '%.64s'; %s"
            .formatted(
                what,
                name,
                named.isEmpty()
                    ? "the mesh has no " + what + "s, so ask for the whole mesh"
                    : "the mesh has " + String.join(", ", named)));
  }

  /** Only the site knows its current minute. For the past, a keeper may be nearer. */
  private List<ReportingNode> holdersOf(String site, boolean live) {
    List<ReportingNode> own = nearestFirst(owners.ofSite(site));
    List<ReportingNode> keepers = nearestFirst(owners.keepersOf(owners.regionOf(site)));
    List<ReportingNode> both = Stream.concat(own.stream(), keepers.stream()).distinct().toList();
    return live ? both : nearestFirst(both);
  }

  private List<ReportingNode> nearestFirst(List<ReportingNode> nodes) {
    return nodes.stream()
        .sorted(
            Comparator.comparing((ReportingNode node) -> !node.id().equals(self))
                .thenComparing(this::isMetered))
        .toList();
  }

  private boolean isMetered(ReportingNode node) {
    return owners.isMetered(owners.node(self).map(ReportingNode::site).orElse(""), node.site());
  }

  private CompletableFuture<ReportAnswer> ask(
      List<ReportingNode> nodes, HistoryQuery part, List<String> sites) {
    HistoryQuery query = part.toBuilder().addAllSites(sites).build();
    return firstAnswer(nodes, node -> holders.reports(node, query))
        .thenApply(answer -> answer.orElseGet(() -> unanswered(query)));
  }

  private ReportAnswer unanswered(HistoryQuery query) {
    ReportAnswer.Builder answer = ReportAnswer.newBuilder();
    long nodes = 0;
    for (String site : query.getSitesList()) {
      nodes += owners.nodesAt(site).size();
      answer.addMissing(
          SiteGaps.gap(site, owners, SiteGaps.whySilent(site, owners, NO_ANSWER))
              .setFromMillis(query.getFromMinute() * Minutes.MILLIS)
              .setToMillis(query.getToMinute() * Minutes.MILLIS));
    }
    long minutes = query.getToMinute() - query.getFromMinute();
    return answer
        .setTotal(Report.newBuilder().setExpectedNodeMinutes((int) (nodes * minutes)))
        .build();
  }

  /**
   * Returns the first answer of any holder, or nothing if all fail. A call through relays may take
   * many times its time-out, so the next holder is asked too if one is slow. A slow holder behind a
   * metered link is waited for, because a second answer would cost as much again.
   */
  private <T> CompletableFuture<Optional<T>> firstAnswer(
      List<ReportingNode> nodes, Function<NodeId, CompletableFuture<T>> call) {
    if (nodes.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    ReportingNode node = nodes.get(0);
    CompletableFuture<Optional<T>> first =
        call.apply(node.id()).handle((answer, failure) -> Optional.ofNullable(answer));
    CompletableFuture<?> turn = isMetered(node) ? first : holders.whenDoneOrSlow(first);
    return turn.thenCompose(over ->
        first.getNow(Optional.empty()).isPresent()
            ? first
            : either(first, firstAnswer(nodes.subList(1, nodes.size()), call)));
  }

  private static <T> CompletableFuture<Optional<T>> either(
      CompletableFuture<Optional<T>> one, CompletableFuture<Optional<T>> other) {
    return one.thenCompose(answer -> answer.isPresent() ? one : other)
        .applyToEither(
            other.thenCompose(answer -> answer.isPresent() ? other : one), Function.identity());
  }

  private static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> parts.stream().map(CompletableFuture::join).toList());
  }

  private ReportAnswer merge(
      ReportQuery query, ReportSpan span, int maxRows, List<ReportAnswer> parts) {
    ReportAnswer.Builder answer =
        ReportAnswer.newBuilder()
            .setFromMillis(span.fromMinute() * Minutes.MILLIS)
            .setToMillis(span.live() ? nowMillis : span.toMinute() * Minutes.MILLIS)
            .setStepMinutes(span.stepMinutes());
    Map<Report, List<Report>> steps =
        new TreeMap<>(Comparator.comparingLong(Report::getMinute).thenComparing(Report::getSite));
    for (ReportAnswer part : parts) {
      answer.addAllMissing(part.getMissingList());
      part.getReportsList()
          .forEach(report -> steps.computeIfAbsent(report, first -> new ArrayList<>()).add(report));
    }
    steps.forEach((first, reports) -> {
      String site = query.getBySite() ? first.getSite() : query.getSite();
      Report.Builder step = sum(reports, site, maxRows, query, query.getBySite());
      if (step.getNodeMinutes() > 0) {
        answer.addReports(
            ReportSum.withQuantiles(
                step.setMinute(first.getMinute()).setMinutes(first.getMinutes())));
      }
    });
    List<Report> totals = parts.stream().map(ReportAnswer::getTotal).toList();
    Report.Builder total =
        sum(totals, query.getSite(), ReportSum.MAX_ROWS, query, false)
            .setMinute(span.fromMinute())
            .setMinutes((int) (span.toMinute() - span.fromMinute()));
    return answer.setTotal(ReportSum.withQuantiles(total)).build();
  }

  private Report.Builder sum(
      Collection<Report> reports, String site, int maxRows, ReportQuery query, boolean ofSite) {
    ReportSum sum = new ReportSum();
    // A holder of release 0.6 answers a query for keys with models.
    reports.forEach(report -> sum.add(isByKey(query) ? KeyReports.select(report, "", "") : report));
    return sum.toReport(site, Math.min(maxRows, ReportSum.MAX_ROWS))
        .setRegion(ofSite || query.hasSite() ? owners.regionOf(site) : query.getRegion());
  }

  /**
   * Reads events. Asks every region, since a site's absence is recorded by the others.
   *
   * @throws IllegalArgumentException for a bad span, or an unknown site or region
   */
  public CompletableFuture<EventAnswer> events(EventQuery asked) {
    var _ = sitesOf(asked.hasSite(), asked.getSite(), asked.hasRegion(), asked.getRegion());
    ReportSpan.requireValid(asked.getFromMillis(), asked.getToMillis(), nowMillis);
    // The end leaves room for clocks that are a little ahead.
    long latest = nowMillis + Minutes.MILLIS;
    long to = asked.getToMillis() == 0 ? latest : Math.min(latest, asked.getToMillis());
    long limit = Integer.toUnsignedLong(asked.getLimit());
    EventQuery query =
        asked.toBuilder()
            .setFromMillis(
                asked.getFromMillis() == 0 ? to - TimeUnit.DAYS.toMillis(1) : asked.getFromMillis())
            .setToMillis(to)
            .setLimit(
                limit == 0 ? EventMerge.DEFAULT_LIMIT : (int) Math.min(limit, EventMerge.MAX_LIMIT))
            .build();
    List<CompletableFuture<EventAnswer>> parts = new ArrayList<>();
    // The newest local events have not reached a keeper yet.
    parts.add(
        holders
            .events(self, query)
            .exceptionally(keepersAnswer -> EventAnswer.getDefaultInstance()));
    for (String region : owners.regions()) {
      ReportGap gap =
          ReportGap.newBuilder()
              .setRegion(region)
              .setFromMillis(query.getFromMillis())
              .setToMillis(Math.min(to, nowMillis))
              .setReason("no node that keeps the region's events answered")
              .build();
      parts.add(
          firstAnswer(nearestFirst(owners.keepersOf(region)), node -> holders.events(node, query))
              .thenApply(
                  answer -> answer.orElse(EventAnswer.newBuilder().addMissing(gap).build())));
    }
    return all(parts).thenApplyAsync(answers -> mergeEvents(answers, query.getLimit()), merging);
  }

  private static EventAnswer mergeEvents(List<EventAnswer> parts, int limit) {
    List<MeshEvent> records =
        parts.stream().flatMap(part -> part.getEventsList().stream()).toList();
    EventAnswer.Builder answer = EventMerge.newest(records, limit);
    for (EventAnswer part : parts) {
      answer
          .addAllMissing(part.getMissingList())
          .setTruncated(answer.getTruncated() || part.getTruncated());
    }
    return answer.build();
  }
}
