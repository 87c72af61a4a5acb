// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.history.FeedSource;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.protocol.reports.KeyReports;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Answers queries from one node's history. Reads the disk, on the thread that owns the history.
 *
 * @param firstMinute returns the minute since which a site reports, if it is known
 */
public record HistoryQueries(
    History history, ReportOwners owners, Function<String, OptionalLong> firstMinute) {

  /**
   * Merges the minutes of some sites into steps.
   *
   * @param live reports by minute that replace the stored ones of their site
   * @throws IllegalArgumentException if the query exceeds the bounds that {@link ReportSpan} keeps
   */
  public ReportAnswer reports(HistoryQuery query, Map<Long, Report> live) {
    long end = query.getToMinute();
    long start = Math.max(query.getFromMinute(), end - ReportSpan.MAX_MINUTES);
    int step = Math.max(1, query.getStepMinutes());
    int maxRows = Math.min(query.getMaxRows(), ReportSum.MAX_ROWS);
    List<SiteGaps> sites =
        query.getSitesList().stream()
            .distinct()
            .filter(owners.sites()::contains)
            .map(site ->
                new SiteGaps(site, owners, firstMinute.apply(site), history.horizonMinute()))
            .toList();
    long steps = (end - start + step - 1) / step;
    int series = query.getBySite() ? sites.size() : 1;
    if (end < 0
        || end > Integer.MAX_VALUE
        || (steps > 1 && steps * series > ReportSpan.MAX_REPORTS)) {
      throw new IllegalArgumentException(
          "cannot answer with %d steps of %d reports up to minute %d; give wider steps and a past end"
              .formatted(steps, series, end));
    }
    ReportAnswer.Builder answer = ReportAnswer.newBuilder();
    ReportSum total = new ReportSum();
    for (long from = start; from < end; from += step) {
      int minutes = (int) Math.min(step, end - from);
      ReportSum all = new ReportSum();
      for (SiteGaps site : sites) {
        ReportSum sum = sumOf(site, from, minutes, query, live);
        all.add(sum.toReport(site.name()).build());
        if (query.getBySite()) {
          answer.addReports(sum.toReport(site.name(), maxRows).setMinute(from).setMinutes(minutes));
        }
      }
      total.addLater(all.toReport("").build());
      if (!query.getBySite()) {
        answer.addReports(all.toReport("", maxRows).setMinute(from).setMinutes(minutes));
      }
    }
    sites.forEach(site -> answer.addAllMissing(site.gaps()));
    return answer.setTotal(total.toReport("")).build();
  }

  private ReportSum sumOf(
      SiteGaps site, long from, int minutes, HistoryQuery query, Map<Long, Report> live) {
    ReportSum sum = new ReportSum();
    FeedSource source = new FeedSource.OfSite(site.name());
    for (long minute = from; minute < from + minutes; minute++) {
      Report report = live.get(minute);
      if (report == null || !report.getSite().equals(site.name())) {
        report = history.report(source, minute).map(HistoryRecord::getReport).orElse(null);
      }
      if (report == null) {
        sum.addLater(Report.newBuilder().setExpectedNodeMinutes(site.onNoReport(minute)).build());
      } else {
        site.onReport(report);
        sum.addLater(select(report, query));
      }
    }
    return sum;
  }

  private static Report select(Report report, HistoryQuery query) {
    String model = query.getModel();
    if (query.getByKey()) {
      return KeyReports.select(report, query.getTenant(), model);
    }
    return report.toBuilder()
        .clearKeys()
        .clearModels()
        .addAllModels(
            report.getModelsList().stream()
                .filter(each -> model.isEmpty() || each.getModel().equals(model))
                .toList())
        .build();
  }

  /**
   * Lists the newest events that match a query whose span and limit are set. The list has the
   * records of all observers, which the reader needs to tell a repeated event from a shared one.
   */
  public EventAnswer events(EventQuery query) {
    long newest = Minutes.hourOf(Minutes.of(query.getToMillis()));
    long oldest =
        Math.max(
            Minutes.hourOf(Minutes.of(query.getFromMillis())),
            newest - Minutes.hourOf(ReportSpan.MAX_MINUTES) - 1);
    int limit = Math.min(query.getLimit(), EventMerge.MAX_LIMIT);
    List<MeshEvent> found = new ArrayList<>();
    int distinct = 0;
    for (long hour = newest; hour >= oldest && distinct <= limit; hour--) {
      List<MeshEvent> matching =
          history.events(hour).stream().filter(event -> matches(event, query)).toList();
      found.addAll(matching);
      distinct += EventMerge.distinct(matching).size();
    }
    EventAnswer.Builder newestEvents = EventMerge.newest(found, limit);
    long since =
        newestEvents.getEventsCount() == 0
            ? Long.MAX_VALUE
            : newestEvents.getEvents(0).getTimeMillis();
    return newestEvents
        .clearEvents()
        .addAllEvents(found.stream().filter(event -> event.getTimeMillis() >= since).toList())
        .build();
  }

  private boolean matches(MeshEvent event, EventQuery query) {
    String site = event.getSite();
    return event.getTimeMillis() >= query.getFromMillis()
        && event.getTimeMillis() < query.getToMillis()
        && event.getKind().startsWith(query.getKind())
        && (site.isEmpty() || !query.hasSite() || site.equals(query.getSite()))
        && (site.isEmpty()
            || !query.hasRegion()
            || owners.regionOf(site).equals(query.getRegion()));
  }
}
