// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.LatencyBuckets;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.ReportGap;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the figures and times of reports. */
final class ReportText {
  /** Reports count time in minutes since the epoch. */
  static final long MINUTE_MILLIS = 60_000;

  private static final DateTimeFormatter MINUTE =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm", Locale.ROOT);
  private static final int DATE_CHARS = "yyyy-MM-dd ".length();

  private ReportText() {}

  static String minute(long epochMillis, ZoneId zone) {
    return MINUTE.format(Instant.ofEpochMilli(epochMillis).atZone(zone));
  }

  /** Returns a span such as {@code 2026-03-01 03:02 to 03:07}. */
  static String span(long fromMillis, long toMillis, ZoneId zone) {
    String from = minute(fromMillis, zone);
    String to = minute(toMillis, zone);
    return from
        + " to "
        + (from.regionMatches(0, to, 0, DATE_CHARS) ? to.substring(DATE_CHARS) : to);
  }

  /** Returns a duration of a histogram; empty if the histogram is. */
  static String duration(LatencyBuckets buckets, long micros) {
    if (buckets.getCountsCount() == 0) {
      return "";
    }
    return micros < 1_000_000
        ? String.format(Locale.ROOT, micros < 10_000 ? "%.2f ms" : "%.1f ms", micros / 1e3)
        : String.format(Locale.ROOT, "%.2f s", micros / 1e6);
  }

  static String p50(LatencyBuckets buckets) {
    return duration(buckets, buckets.getP50Micros());
  }

  static String p99(LatencyBuckets buckets) {
    return duration(buckets, buckets.getP99Micros());
  }

  static long requests(ModelReport model) {
    return model.getSucceeded() + ReportSum.failures(model);
  }

  /** Returns counts such as {@code 12 unavailable, 1 overloaded}. */
  static String reasons(Map<String, Long> failed) {
    return failed.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .map(reason -> reason.getValue() + " " + reason.getKey())
        .collect(Collectors.joining(", "));
  }

  /** Returns the reason of a gap, with its nodes. */
  static String why(ReportGap gap) {
    List<String> nodes = gap.getNodesList();
    return gap.getReason() + (nodes.isEmpty() ? "" : " (" + String.join(", ", nodes) + ")");
  }
}
