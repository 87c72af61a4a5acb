// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.cli.output.Table;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.text.table.CsvWriter;
import io.rhizome.v1.KeyReport;
import io.rhizome.v1.LatencyBuckets;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Prints the use of tenants and keys, from an answer to a query by key. */
record UseTable(Set<Column> by) {
  /** A column by which rows are kept apart. A key also shows its tenant. */
  enum Column {
    TENANT,
    KEY,
    MODEL
  }

  private record Row(List<String> names, ModelReport use) {}

  /** Prints the sums of the span, or one group of rows for each step. */
  void print(ReportAnswer answer, boolean steps, ZoneId zone, PrintWriter out) {
    List<String> header = new ArrayList<>(steps ? List.of("TIME") : List.of());
    header.addAll(names("TENANT", "KEY", "ID", "MODEL"));
    header.addAll(
        List.of("REQUESTS", "P50", "P99", "TOKENS IN", "OUT", "FIRST TOKEN P99", "FAILED"));
    Table table = new Table(header.toArray(String[]::new));
    for (Report report : steps ? answer.getReportsList() : List.of(answer.getTotal())) {
      List<String> time =
          steps ? List.of(ReportText.minute(millis(report.getMinute()), zone)) : List.of();
      for (Row row : rows(report)) {
        table.row(
            Stream.of(time, row.names(), cells(row.use()))
                .flatMap(List::stream)
                .toArray(String[]::new));
      }
    }
    out.println();
    table.print(out);
  }

  private static List<String> cells(ModelReport use) {
    boolean tokens = use.getInputTokens() + use.getOutputTokens() > 0;
    return List.of(
        Long.toString(ReportText.requests(use)),
        ReportText.p50(use.getLatency()),
        ReportText.p99(use.getLatency()),
        tokens ? Long.toString(use.getInputTokens()) : "",
        tokens ? Long.toString(use.getOutputTokens()) : "",
        ReportText.p99(use.getFirstToken()),
        ReportText.reasons(use.getFailedMap()));
  }

  /** Prints one group of rows for each report of the answer, with times in UTC. */
  void printCsv(ReportAnswer answer, PrintWriter out) {
    printCsvRow(
        out,
        List.of("from", "to"),
        names("tenant", "key", "key_id", "model"),
        List.of(
            "requests",
            "failed",
            "input_tokens",
            "output_tokens",
            "p50_ms",
            "p90_ms",
            "p99_ms",
            "first_token_p50_ms",
            "first_token_p99_ms",
            "failures"));
    for (Report report : answer.getReportsList()) {
      long toMillis =
          Math.min(answer.getToMillis(), millis(report.getMinute() + report.getMinutes()));
      List<String> span = List.of(utc(millis(report.getMinute())), utc(toMillis));
      rows(report).forEach(row -> printCsvRow(out, span, row.names(), csvCells(row.use())));
    }
  }

  private static List<String> csvCells(ModelReport use) {
    LatencyBuckets latency = use.getLatency();
    LatencyBuckets first = use.getFirstToken();
    return List.of(
        Long.toString(ReportText.requests(use)),
        Long.toString(ReportSum.failures(use)),
        Long.toString(use.getInputTokens()),
        Long.toString(use.getOutputTokens()),
        quantile(latency, latency.getP50Micros()),
        quantile(latency, latency.getP90Micros()),
        quantile(latency, latency.getP99Micros()),
        quantile(first, first.getP50Micros()),
        quantile(first, first.getP99Micros()),
        ReportText.reasons(use.getFailedMap()));
  }

  private static void printCsvRow(
      PrintWriter out, List<String> span, List<String> names, List<String> figures) {
    CsvWriter.row(
        out, Stream.of(span, names, figures).flatMap(List::stream).map(CsvWriter::text).toList());
  }

  private static String quantile(LatencyBuckets buckets, long micros) {
    return buckets.getCountsCount() == 0 ? "" : String.format(Locale.ROOT, "%.3f", micros / 1e3);
  }

  private static long millis(long minute) {
    return TimeUnit.MINUTES.toMillis(minute);
  }

  private static String utc(long millis) {
    return Instant.ofEpochSecond(millis / 1_000).toString();
  }

  /** Sums a report's keys by the chosen columns, the busiest row first. */
  private List<Row> rows(Report report) {
    Map<List<String>, List<ModelReport>> groups = new LinkedHashMap<>();
    for (KeyReport key : report.getKeysList()) {
      for (ModelReport model : key.getModelsList()) {
        groups
            .computeIfAbsent(
                names(key.getTenant(), key.getName(), key.getId(), model.getModel()),
                first -> new ArrayList<>())
            .add(model);
      }
    }
    return groups.entrySet().stream()
        .map(group -> new Row(group.getKey(), ReportSum.sumOf(group.getValue())))
        .sorted(Comparator.comparingLong(row -> -ReportText.requests(row.use())))
        .toList();
  }

  private List<String> names(String tenant, String key, String id, String model) {
    List<String> names = new ArrayList<>();
    if (by.contains(Column.TENANT) || by.contains(Column.KEY)) {
      names.add(tenant);
    }
    if (by.contains(Column.KEY)) {
      names.addAll(List.of(key, id));
    }
    if (by.contains(Column.MODEL)) {
      names.add(model);
    }
    return names;
  }
}
