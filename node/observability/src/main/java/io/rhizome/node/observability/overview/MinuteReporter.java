// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.Latencies;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.v1.LinkReport;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.Report;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes this node's report of each minute. Thread-safe; blocks while it reads the GPUs. */
public final class MinuteReporter {
  private static final Logger log = LoggerFactory.getLogger(MinuteReporter.class);

  /**
   * Links without requests report their round trip too, but only so many, to keep idle sites cheap.
   */
  private static final int MAX_IDLE_LINKS = 8;

  private final RequestCounters counters;
  private final LocalExecutor executor;
  private final LinkProfiles links;
  private final Supplier<List<Problem>> ownProblems;
  private final Supplier<ReportOwners> owners;
  private final List<Consumer<Report.Builder>> contributors = new CopyOnWriteArrayList<>();
  private long openMinute;
  private @Nullable Report lastClosed;

  public MinuteReporter(
      Supplier<ReportOwners> owners,
      RequestCounters counters,
      LocalExecutor executor,
      LinkProfiles links,
      Supplier<List<Problem>> ownProblems,
      NodeRuntime runtime) {
    this.counters = counters;
    this.executor = executor;
    this.links = links;
    this.ownProblems = ownProblems;
    this.owners = owners;
    openMinute = Minutes.of(runtime.wallMillis());
  }

  void addContributor(Consumer<Report.Builder> contributor) {
    contributors.add(contributor);
  }

  /** Counts for the next minute, if an earlier run of the node has closed the current one. */
  synchronized void resume(LongPredicate isClosed) {
    if (isClosed.test(openMinute)) {
      openMinute++;
    }
  }

  /** Returns the report of the open minute once that has ended, or the clock was set back. */
  synchronized List<Report> closeIfDue(long nowMinute) {
    if (nowMinute == openMinute || nowMinute == openMinute - 1) {
      return List.of();
    }
    Report closed = close();
    openMinute = nowMinute;
    return List.of(closed);
  }

  /** Closes the open minute, whether or not it has ended. */
  synchronized Report close() {
    Report.Builder report = counters.minute().take(links.traffic()::siteOf);
    for (Consumer<Report.Builder> contributor : contributors) {
      try {
        contributor.accept(report);
      } catch (RuntimeException e) {
        log.error("a feature failed to add to the report of the minute", e);
      }
    }
    lastClosed = complete(report, openMinute++);
    // The samples stay out of the last report, which live queries from any site get.
    return lastClosed.toBuilder().addAllDriftSamples(report.getDriftSamplesList()).build();
  }

  /** The reports of the last closed minute, and of those since. */
  synchronized List<Report> recent(long nowMinute) {
    List<ProblemInfo> problems =
        ownProblems.get().stream()
            .filter(problem -> !problem.isSeenByAll())
            .map(Problem::toMessage)
            .toList();
    List<Report> reports = new ArrayList<>(Stream.ofNullable(lastClosed).toList());
    reports.add(
        complete(
            counters.minute().peek(links.traffic()::siteOf).addAllProblems(problems), openMinute));
    if (nowMinute > openMinute) {
      reports.add(complete(Report.newBuilder().addAllProblems(problems), nowMinute));
    }
    return reports;
  }

  private Report complete(Report.Builder report, long minute) {
    String site = links.traffic().site();
    List<LinkReport> used =
        report.getLinksList().stream().filter(link -> isLink(site, link.getTo())).toList();
    report.clearLinks().addAllLinks(used).addAllLinks(roundTrips(site, used));
    executor
        .gpus()
        .forEach(gpu ->
            report
                .setGpuMemoryUsedBytes(
                    report.getGpuMemoryUsedBytes() + Math.max(0, gpu.usedBytes()))
                .setGpuMemoryTotalBytes(
                    report.getGpuMemoryTotalBytes() + Math.max(0, gpu.totalBytes())));
    report.setSite(site).setNodeMinutes(1).setExpectedNodeMinutes(1).setReportedMinutes(1);
    return new ReportSum()
        .add(report.build())
        .toReport(site)
        .setMinute(minute)
        .setMinutes(1)
        .build();
  }

  private static boolean isLink(String site, String other) {
    return !site.isEmpty() && !other.isEmpty() && !site.equals(other);
  }

  /** All nodes of a site pick the same idle links, those within the region first. */
  private List<LinkReport> roundTrips(String site, List<LinkReport> used) {
    ReportOwners now = owners.get();
    Set<String> busy = used.stream().map(LinkReport::getTo).collect(Collectors.toSet());
    Stream<String> idle =
        now.sites().stream()
            .filter(other -> isLink(site, other))
            .sorted(Comparator.comparing(other -> !now.regionOf(other).equals(now.regionOf(site))))
            .limit(MAX_IDLE_LINKS);
    return Stream.concat(busy.stream(), idle)
        .distinct()
        .flatMap(other -> roundTrip(other, now))
        .toList();
  }

  private Stream<LinkReport> roundTrip(String other, ReportOwners now) {
    return now.nodesAt(other).stream()
        .filter(ReportingNode::present)
        .map(peer -> links.to(peer.id()).rttNanos())
        .filter(nanos -> nanos > 0)
        .min(Comparator.naturalOrder())
        .stream()
        .map(nanos -> {
          Latencies sample = new Latencies();
          sample.add(nanos);
          return LinkReport.newBuilder().setTo(other).setRoundTrip(sample.toBuckets()).build();
        });
  }
}
