// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.LatencyBuckets;
import io.rhizome.v1.LinkReport;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Renders the last five minutes of all sites for Prometheus. The figures are gauges, because a sum
 * over a changing set of reports could fall, which a counter must not. Thread-safe; does not block.
 */
final class MeshMetrics {
  /** Reports change once a minute, so scrapes in between need not ask the regions again. */
  private static final long REUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final String DURATION = "The durations of successful requests";

  private final MeshReports reports;
  private final Executor blocking;
  private final LongSupplier nanoClock;
  private @Nullable CompletableFuture<ReportAnswer> answer;
  private long askedNanos;

  MeshMetrics(MeshReports reports, Executor blocking, LongSupplier nanoClock) {
    this.reports = reports;
    this.blocking = blocking;
    this.nanoClock = nanoClock;
  }

  synchronized CompletableFuture<String> scrape() {
    long now = nanoClock.getAsLong();
    if (answer == null
        || answer.isCompletedExceptionally()
        || (answer.isDone() && now - askedNanos >= REUSE_NANOS)) {
      answer = reports.read(ReportQuery.newBuilder().setBySite(true).build());
      askedNanos = now;
    }
    return answer.thenApplyAsync(sites -> render(sites, reports.owners()), blocking);
  }

  static String render(ReportAnswer answer, ReportOwners owners) {
    Gauges gauges = new Gauges();
    Map<String, Report> sites = new HashMap<>();
    Map<String, ReportSum> regions = new HashMap<>();
    for (Report site : answer.getReportsList()) {
      sites.put(site.getSite(), site);
      regions.computeIfAbsent(site.getRegion(), first -> new ReportSum()).add(site);
      gauges.addSite(site);
    }
    for (String site : owners.sites()) {
      gauges.addPresence(site, owners, sites.getOrDefault(site, Report.getDefaultInstance()));
    }
    regions.forEach((region, sum) ->
        gauges.addDurations(
            "region", Tags.of("region", region), ReportSum.withQuantiles(sum.toReport(""))));
    gauges.addDurations("mesh", Tags.empty(), answer.getTotal());
    return gauges.scrape();
  }

  /** The figures of one scrape. Values with equal labels add up. */
  private static final class Gauges {
    private final Map<Series, Double> values = new HashMap<>();

    private record Series(String name, String help, Tags tags) {}

    void addPresence(String site, ReportOwners owners, Report report) {
      Tags tags = Tags.of("region", owners.regionOf(site), "site", site);
      long present = owners.nodesAt(site).stream().filter(ReportingNode::present).count();
      String help = "The enrolled nodes, as the scraped node sees them";
      add("site_nodes", help, tags.and("state", "present"), present);
      add("site_nodes", help, tags.and("state", "absent"), owners.nodesAt(site).size() - present);
      add(
          "site_reported_ratio",
          "The share of the nodes' reports that the figures contain",
          tags,
          (double) report.getNodeMinutes() / Math.max(1, report.getExpectedNodeMinutes()));
    }

    void addSite(Report site) {
      Tags tags = Tags.of("region", site.getRegion(), "site", site.getSite());
      double seconds = (double) TimeUnit.MINUTES.toSeconds(Math.max(1, site.getReportedMinutes()));
      site.getModelsList()
          .forEach(model -> addModel(tags.and("model", labelOf(model)), model, seconds));
      addDurations("site", tags, site);
      for (DriftStatus drift : site.getDriftScoresList()) {
        DriftSubject subject = drift.getSubject();
        add(
            "site_drift_score",
            "The drift of a model's inputs or outputs; above 1 is drift",
            tags.and(
                "model",
                subject.getModel(),
                "version",
                Long.toString(subject.getVersion()),
                "of",
                subject.getOutput() ? "output" : "input"),
            drift.getScore());
      }
      for (LinkReport link : site.getLinksList()) {
        Tags ends = tags.and("to", link.getTo());
        add(
            "site_link_attempts_per_second",
            "Attempts sent to another site",
            ends,
            link.getAttempts() / seconds);
        add(
            "site_link_failures_per_second",
            "Attempts that another site did not answer",
            ends,
            link.getFailed() / seconds);
        addQuantiles(
            "site_link_round_trip_seconds",
            "The round trip to another site",
            ends,
            link.getRoundTrip());
      }
      if (site.getGpuMemoryTotalBytes() > 0) {
        add(
            "site_gpu_memory_used_bytes",
            "The GPU memory in use",
            tags,
            site.getGpuMemoryUsedBytes());
        add(
            "site_gpu_memory_total_bytes",
            "The memory of all GPUs",
            tags,
            site.getGpuMemoryTotalBytes());
      }
    }

    /** Clients choose the names of unknown models, so those must not become series. */
    private static String labelOf(ModelReport model) {
      boolean unknown =
          model.getSucceeded() == 0
              && model.getFailedMap().keySet().equals(Set.of("unknown_model"));
      return unknown ? OpenMinute.UNKNOWN_MODEL : model.getModel();
    }

    private void addModel(Tags tags, ModelReport model, double seconds) {
      Map<String, Long> outcomes = new HashMap<>(model.getFailedMap());
      outcomes.put("ok", model.getSucceeded());
      outcomes.forEach((outcome, count) ->
          add(
              "site_requests_per_second",
              "Requests that entered at the site",
              tags.and("outcome", outcome),
              count / seconds));
      if (model.getInputTokens() + model.getOutputTokens() > 0) {
        String help = "Tokens of language models";
        add(
            "site_tokens_per_second",
            help,
            tags.and("direction", "in"),
            model.getInputTokens() / seconds);
        add(
            "site_tokens_per_second",
            help,
            tags.and("direction", "out"),
            model.getOutputTokens() / seconds);
      }
    }

    void addDurations(String scope, Tags tags, Report report) {
      for (ModelReport model : report.getModelsList()) {
        Tags named = tags.and("model", model.getModel());
        addQuantiles(scope + "_request_duration_seconds", DURATION, named, model.getLatency());
        addQuantiles(
            scope + "_first_token_seconds",
            "The time to the first token",
            named,
            model.getFirstToken());
      }
    }

    private void addQuantiles(String name, String help, Tags tags, LatencyBuckets buckets) {
      if (buckets.getCountsCount() > 0) {
        add(name, help, tags.and("percentile", "50"), buckets.getP50Micros() / 1e6);
        add(name, help, tags.and("percentile", "90"), buckets.getP90Micros() / 1e6);
        add(name, help, tags.and("percentile", "99"), buckets.getP99Micros() / 1e6);
      }
    }

    private void add(String name, String help, Tags tags, Number value) {
      values.merge(new Series("rhizome_" + name, help, tags), value.doubleValue(), Double::sum);
    }

    String scrape() {
      PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
      values.forEach((series, value) ->
          Gauge.builder(series.name(), () -> value)
              .description(series.help())
              .tags(series.tags())
              .register(registry));
      String text = registry.scrape();
      registry.close();
      return text;
    }
  }
}
