// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.cli.output.Table;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.LinkReport;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.io.PrintWriter;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Prints the reports of a site, a region or the mesh. Tables without rows are left out. */
record ReportTables(PrintWriter out, ZoneId zone) {
  /** The failures of one model at one site in consecutive steps. */
  private static final class FailureRun {
    final Map<String, Long> reasons = new TreeMap<>();
    final String site;
    final String model;
    final long fromMinute;
    long toMinute;

    FailureRun(String site, String model, long fromMinute) {
      this.site = site;
      this.model = model;
      this.fromMinute = fromMinute;
    }
  }

  /** Prints the span of an answer and the number of its requests, which its models or keys have. */
  void printTitle(String title, ReportAnswer answer) {
    List<ModelReport> models = new ArrayList<>(answer.getTotal().getModelsList());
    answer.getTotal().getKeysList().forEach(key -> models.addAll(key.getModelsList()));
    ModelReport all = ReportSum.sumOf(models);
    out.printf(
        Locale.ROOT,
        "%s, %s (%s): %d requests, %d failed%s%n",
        title,
        ReportText.span(answer.getFromMillis(), answer.getToMillis(), zone),
        zone.getId(),
        ReportText.requests(all),
        ReportSum.failures(all),
        answer.getMissingCount() == 0 ? "" : "; some reports are missing");
  }

  /** Prints an answer that has one report for each site. */
  void printSums(String title, ReportAnswer answer) {
    printTitle(title, answer);
    print(
        answer.getReportsList().stream().map(site -> siteRow(site, answer)).toList(),
        "SITE",
        "REGION",
        "REQUESTS",
        "A SECOND",
        "FAILED",
        "P50",
        "P99",
        "GPU MEMORY");
    print(
        answer.getTotal().getModelsList().stream().map(ReportTables::modelRow).toList(),
        "MODEL",
        "REQUESTS",
        "FAILED",
        "P50",
        "P99",
        "TOKENS IN",
        "OUT",
        "FIRST TOKEN P99");
    print(
        answer.getTotal().getModelsList().stream()
            .flatMap(model ->
                new TreeMap<>(model.getInPlaceOfMap())
                    .entrySet().stream()
                        .map(asked ->
                            List.of(asked.getKey(), model.getModel(), asked.getValue().toString())))
            .toList(),
        "ASKED FOR",
        "FELL BACK TO",
        "REQUESTS");
    print(
        answer.getTotal().getLinksList().stream()
            .filter(link ->
                link.getAttempts() + link.getFailed() > 0 || !answer.getTotal().getSite().isEmpty())
            .map(link -> linkRow(answer.getTotal(), link))
            .toList(),
        "LINK",
        "ATTEMPTS",
        "LOST",
        "ROUND TRIP");
  }

  private static List<String> siteRow(Report site, ReportAnswer answer) {
    ModelReport all = ReportSum.allModels(site);
    // The last minute of a live answer has not ended.
    long restMillis = Math.floorMod(-answer.getToMillis(), ReportText.MINUTE_MILLIS);
    double seconds =
        Math.max(1_000, site.getReportedMinutes() * ReportText.MINUTE_MILLIS - restMillis) / 1e3;
    return List.of(
        site.getSite(),
        site.getRegion(),
        Long.toString(ReportText.requests(all)),
        String.format(Locale.ROOT, "%.1f", ReportText.requests(all) / seconds),
        Long.toString(ReportSum.failures(all)),
        ReportText.p50(all.getLatency()),
        ReportText.p99(all.getLatency()),
        site.getGpuMemoryTotalBytes() == 0
            ? ""
            : "%d of %d MiB"
                .formatted(
                    site.getGpuMemoryUsedBytes() >> 20, site.getGpuMemoryTotalBytes() >> 20));
  }

  private static List<String> modelRow(ModelReport model) {
    boolean tokens = model.getInputTokens() + model.getOutputTokens() > 0;
    return List.of(
        model.getModel(),
        Long.toString(ReportText.requests(model)),
        Long.toString(ReportSum.failures(model)),
        ReportText.p50(model.getLatency()),
        ReportText.p99(model.getLatency()),
        tokens ? Long.toString(model.getInputTokens()) : "",
        tokens ? Long.toString(model.getOutputTokens()) : "",
        ReportText.p99(model.getFirstToken()));
  }

  private static List<String> linkRow(Report total, LinkReport link) {
    return List.of(
        (link.getFrom().isEmpty() ? total.getSite() : link.getFrom()) + " -> " + link.getTo(),
        Long.toString(link.getAttempts()),
        Long.toString(link.getFailed()),
        ReportText.p50(link.getRoundTrip()));
  }

  /** Prints one line for each step of an answer. */
  void printSteps(ReportAnswer answer) {
    print(
        answer.getReportsList().stream().map(this::stepRow).toList(),
        "TIME",
        "REQUESTS",
        "P50",
        "P99",
        "REPORTED",
        "FAILED");
  }

  private List<String> stepRow(Report step) {
    ModelReport all = ReportSum.allModels(step);
    return List.of(
        ReportText.minute(step.getMinute() * ReportText.MINUTE_MILLIS, zone),
        Long.toString(ReportText.requests(all)),
        ReportText.p50(all.getLatency()),
        ReportText.p99(all.getLatency()),
        100L * step.getNodeMinutes() / Math.max(1, step.getExpectedNodeMinutes()) + "%",
        ReportText.reasons(all.getFailedMap()));
  }

  /** Prints when requests failed, from an answer with steps for each site. */
  void printFailures(ReportAnswer answer) {
    List<FailureRun> runs = new ArrayList<>();
    Map<List<String>, FailureRun> latest = new HashMap<>();
    for (Report step : answer.getReportsList()) {
      for (ModelReport model : step.getModelsList()) {
        if (model.getFailedCount() > 0) {
          FailureRun before = latest.get(List.of(step.getSite(), model.getModel()));
          FailureRun run =
              before != null && before.toMinute == step.getMinute()
                  ? before
                  : new FailureRun(step.getSite(), model.getModel(), step.getMinute());
          if (run.reasons.isEmpty()) {
            runs.add(run);
            latest.put(List.of(run.site, run.model), run);
          }
          run.toMinute = step.getMinute() + step.getMinutes();
          model
              .getFailedMap()
              .forEach((reason, count) -> run.reasons.merge(reason, count, Long::sum));
        }
      }
    }
    print(
        runs.stream().map(this::failureRow).toList(),
        "FAILED REQUESTS",
        "ENTERED AT",
        "MODEL",
        "REASONS");
  }

  private List<String> failureRow(FailureRun run) {
    return List.of(
        ReportText.span(
            run.fromMinute * ReportText.MINUTE_MILLIS,
            run.toMinute * ReportText.MINUTE_MILLIS,
            zone),
        run.site,
        run.model,
        ReportText.reasons(run.reasons));
  }

  void printGaps(ReportAnswer answer) {
    print(
        answer.getMissingList().stream()
            .map(gap ->
                List.of(
                    ReportText.span(gap.getFromMillis(), gap.getToMillis(), zone),
                    gap.getSite(),
                    ReportText.why(gap)))
            .toList(),
        "MISSING REPORTS",
        "SITE",
        "WHY");
  }

  private void print(List<List<String>> rows, String... header) {
    if (!rows.isEmpty()) {
      Table table = new Table(header);
      rows.forEach(row -> table.row(row.toArray(String[]::new)));
      out.println();
      table.print(out);
    }
  }
}
