// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Generates the list of misses: each figure that misses a threshold or is behind a rival, and each
 * such figure that has no current measurement.
 */
final class MissTable {
  private MissTable() {}

  /**
   * Returns the list in Markdown.
   *
   * @param results all benchmarks by name; {@link ResultFile#NONE} for one without a result
   */
  static String render(SortedMap<String, ResultFile> results, List<UnpublishedMiss> unpublished) {
    List<String> missed = new ArrayList<>();
    List<String> skipped = new ArrayList<>();
    List<String> withoutRun = new ArrayList<>();
    for (Map.Entry<String, ResultFile> result : results.entrySet()) {
      String benchmark = link(result.getKey());
      List<Figure> figures = result.getValue().figures();
      for (Figure figure : figures) {
        figure
            .shortfall()
            .map(
                words ->
                    row(
                        benchmark,
                        code(figure.name()),
                        figure.text(),
                        figure.thresholdText(),
                        words))
            .ifPresent(missed::add);
      }
      List<String> names =
          figures.stream()
              .filter(figure -> figure.isJudged() && figure.form() == Figure.Form.SKIPPED)
              .map(figure -> code(figure.name()))
              .toList();
      if (!names.isEmpty()) {
        skipped.add(row(benchmark, String.join(", ", names)));
      }
      if (figures.isEmpty()) {
        withoutRun.add(benchmark);
      }
    }
    List<String> known =
        unpublished.stream()
            .map(miss -> row(link(miss.benchmark()), code(miss.figure()), miss.note()))
            .toList();
    return (missed.isEmpty()
            ? "No published figure misses a threshold or is behind a rival.\n"
            : "")
        + table("", missed, "benchmark", "figure", "measured", "required", "verdict")
        + table(
            "\nThese figures fell short in their last run, which is not published:\n\n",
            known,
            "benchmark",
            "figure",
            "that run")
        + table("\nThe published runs skipped these figures:\n\n", skipped, "benchmark", "figures")
        + (withoutRun.isEmpty()
            ? ""
            : "\nNo current run is published of " + String.join(", ", withoutRun) + ".\n");
  }

  private static String table(String introduction, List<String> rows, String... columns) {
    return rows.isEmpty()
        ? ""
        : introduction
            + row(columns)
            + "|---".repeat(columns.length)
            + "|\n"
            + String.join("", rows);
  }

  private static String row(String... cells) {
    return "| " + String.join(" | ", cells) + " |\n";
  }

  private static String link(String benchmark) {
    return "[" + code(benchmark) + "](#" + benchmark + ")";
  }

  private static String code(String name) {
    return "`" + name + "`";
  }
}
