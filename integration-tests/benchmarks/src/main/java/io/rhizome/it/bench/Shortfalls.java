// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Generates the lists of failed gates and of figures that are behind a rival, in Markdown.
 *
 * @param results all benchmarks by name; {@link ResultFile#NONE} for one without a result
 * @param elsewhere the benchmarks whose tables are on the page {@link GeneratedFiles#FURTHER}
 */
record Shortfalls(SortedMap<String, ResultFile> results, List<String> elsewhere) {
  /** Lists the failed gates, and what has no current measurement. */
  String failedGates() {
    List<String> failed = rows(figure -> !figure.passes(), Figure::thresholdText);
    List<String> skipped =
        rows(
            figure -> figure.isGate() && figure.form() == Figure.Form.SKIPPED,
            Figure::thresholdText);
    List<String> withoutRun =
        results.entrySet().stream()
            .filter(result -> result.getValue().figures().isEmpty())
            .map(result -> link(result.getKey()))
            .toList();
    String[] columns = {"benchmark", "gate", "measured", "limit"};
    return (failed.isEmpty() ? "No published gate fails.\n" : table("", failed, columns))
        + table("\nThe published runs skipped these gates:\n\n", skipped, columns)
        + (withoutRun.isEmpty()
            ? ""
            : "\nNo current run is published of " + String.join(", ", withoutRun) + ".\n");
  }

  /** Lists the figures in which a rival did better. */
  String behindRivals() {
    List<String> behind = rows(Figure::isBehind, Figure::rivalName);
    return behind.isEmpty()
        ? "No published figure is behind a rival.\n"
        : table("", behind, "benchmark", "figure", "measured", "behind");
  }

  private List<String> rows(Predicate<Figure> listed, Function<Figure, String> lastCell) {
    List<String> rows = new ArrayList<>();
    for (Map.Entry<String, ResultFile> result : results.entrySet()) {
      for (Figure figure : result.getValue().figures()) {
        if (listed.test(figure)) {
          rows.add(
              row(
                  link(result.getKey()),
                  code(figure.name()),
                  figure.text(),
                  lastCell.apply(figure)));
        }
      }
    }
    return rows;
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

  private String link(String benchmark) {
    String page = elsewhere.contains(benchmark) ? "../../" + GeneratedFiles.FURTHER : "";
    return "[%s](%s#%s)".formatted(code(benchmark), page, benchmark);
  }

  private static String code(String name) {
    return "`" + name + "`";
  }
}
