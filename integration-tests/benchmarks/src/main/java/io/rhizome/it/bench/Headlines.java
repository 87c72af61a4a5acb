// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Generates the README's table of figures from the result files. Each row shows one figure beside
 * its threshold. It appears if that figure was measured, whether it is good or not.
 */
final class Headlines {
  private static final String HEADER = "| figure | measured | aim |\n|---|---|---|\n";
  private static final Pattern DECIMAL = Pattern.compile("\\d+\\.\\d+");

  private static final List<Headline> ALL =
      List.of(
          new Headline(
              "faults",
              "gap_kill_ms",
              "Longest pause in answers",
              "when one of a model's two nodes is killed under load",
              " ms"),
          new Headline(
              "swarm",
              "torrent_ratio",
              "Time to copy a model of 32 MB",
              "to five nodes at three emulated sites, relative to BitTorrent",
              "×"),
          new Headline(
              "stream",
              "rival_rps_ratio",
              "Chats a second",
              "through a warm node to a mock engine, relative to the better of SMG and vllm-router",
              "×"),
          new Headline(
              "stream",
              "rival_token_cpu_ratio",
              "CPU time for a token",
              "in that node, relative to the better of SMG and vllm-router",
              "×"),
          new Headline(
              "hop",
              "p50_added_ratio",
              "Median latency that a second node adds",
              "to a small request, relative to a plain gRPC proxy",
              "×"),
          new Headline(
              "jobs",
              "lost",
              "Results that batch jobs lose",
              "under the benchmark's crashes, partitions and full disks",
              ""),
          new Headline(
              "start",
              "rss_mb",
              "Memory of a node",
              "that has just started, without a model",
              " MiB"));

  private Headlines() {}

  /**
   * A row of the table.
   *
   * @param subject what the figure measures, as the text of the link to its benchmark
   * @param conditions the scenario, and the rival if there is one
   * @param unit follows both the value and the threshold
   */
  private record Headline(
      String benchmark, String figure, String subject, String conditions, String unit) {
    Optional<String> render(Map<String, ResultFile> results) {
      return results.getOrDefault(benchmark, ResultFile.NONE).measured(figure).map(this::row);
    }

    private String row(Figure measured) {
      String verdict = measured.meetsThresholds() ? measured.shortfall().orElse("") : "missed";
      return "| [%s](%s#%s) %s | %s | %s%s |\n"
          .formatted(
              subject,
              GeneratedFiles.PAGE,
              benchmark,
              conditions,
              withoutTrailingZeros(measured.text()) + unit,
              withoutTrailingZeros(measured.thresholdText()) + unit,
              verdict.isEmpty() ? "" : ": **" + verdict + "**");
    }
  }

  /** Returns the headlines as a Markdown table, or nothing if none was measured. */
  static String render(Map<String, ResultFile> results) {
    String rows =
        ALL.stream().flatMap(each -> each.render(results).stream()).collect(Collectors.joining());
    return rows.isEmpty() ? "" : HEADER + rows;
  }

  /** Shortens numbers without rounding, which could make a miss look like its threshold. */
  private static String withoutTrailingZeros(String text) {
    return DECIMAL
        .matcher(text)
        .replaceAll(number -> new BigDecimal(number.group()).stripTrailingZeros().toPlainString());
  }
}
