// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Fills the tables of the manual from the result files.
 *
 * <p>On the pages of benchmarks, a block is named after a benchmark. Its table is written by hand,
 * with a line for each figure that matters to readers, and only the last column is generated. Two
 * more blocks list the {@link Shortfalls} of all figures, so the choice of lines cannot hide one.
 *
 * <p>On the page of studies, a block is named after a benchmark and one of its rows.
 */
final class FigureTables {
  private static final String NO_RUN = "No current run is published.\n";
  private static final String CURVES = "reach growth";
  private static final List<Integer> FLEET_SIZES = List.of(32, 64, 128, 256);

  /** A line of a benchmark's table. The groups are the figure's name and its meaning. */
  private static final Pattern LINE = Pattern.compile("(?m)^\\| `(\\w+)` \\| ([^|\\n]+) \\|");

  private FigureTables() {}

  /**
   * Returns the manual's page of benchmarks with the present values.
   *
   * @param further the page with the blocks that the manual leaves out
   * @throws IOException if both pages lack the block of a result
   */
  static String update(String text, String further, Map<String, ResultFile> results)
      throws IOException {
    List<String> elsewhere = benchmarksOf(further);
    SortedMap<String, ResultFile> all = new TreeMap<>(results);
    benchmarksOf(text + further).forEach(name -> all.putIfAbsent(name, ResultFile.NONE));
    List<String> own = all.keySet().stream().filter(name -> !elsewhere.contains(name)).toList();
    Shortfalls shortfalls = new Shortfalls(all, elsewhere);
    return fill(text, own, results)
        .with("failed gates", shortfalls.failedGates())
        .with("all rivals", shortfalls.behindRivals())
        .text();
  }

  /** Returns the page of further benchmarks with the present values. */
  static String updateFurther(String text, Map<String, ResultFile> results) throws IOException {
    return fill(text, benchmarksOf(text), results).text();
  }

  private static List<String> benchmarksOf(String text) {
    return new MarkedPage(text).blocks().stream().filter(block -> !block.contains(" ")).toList();
  }

  private static MarkedPage fill(
      String text, List<String> benchmarks, Map<String, ResultFile> results) throws IOException {
    MarkedPage page = new MarkedPage(text);
    for (String benchmark : benchmarks) {
      ResultFile result = results.getOrDefault(benchmark, ResultFile.NONE);
      page = page.with(benchmark, render(benchmark, result, page.content(benchmark)));
    }
    if (page.blocks().contains(CURVES)) {
      Map<String, Double> readings =
          results.getOrDefault("reach", ResultFile.NONE).readings("growth");
      page = page.with(CURVES, renderCurves(readings, page.content(CURVES)));
    }
    return page;
  }

  /** Returns the page of studies with regenerated tables. */
  static String updateStudies(String text, Map<String, ResultFile> results) throws IOException {
    MarkedPage page = new MarkedPage(text);
    for (String block : page.blocks()) {
      String[] words = block.split(" ", 2);
      ResultFile result = results.getOrDefault(words[0], ResultFile.NONE);
      page = page.with(block, renderStudy(result.readings(words[1])));
    }
    return page.text();
  }

  /** Shows the readings {@code VARIANT: MEASURE}, each with the half of its interval. */
  private static String renderStudy(Map<String, Double> readings) {
    Map<String, StringBuilder> lines = new LinkedHashMap<>();
    Set<String> measures = new LinkedHashSet<>();
    for (Map.Entry<String, Double> reading : readings.entrySet()) {
      String[] parts = reading.getKey().split(": ", 2);
      Double half = readings.get(reading.getKey() + "_half");
      if (parts.length == 2 && half != null) {
        double mean = reading.getValue();
        measures.add("`" + parts[1] + "`");
        lines
            .computeIfAbsent(parts[0], variant -> new StringBuilder("| `" + variant + "` |"))
            .append(
                String.format(
                    Locale.ROOT, mean < 20 ? " %.2f ± %.2f |" : " %.0f ± %.0f |", mean, half));
      }
    }
    return lines.isEmpty()
        ? NO_RUN
        : "| variant | %s |\n|---|%s\n%s\n"
            .formatted(
                String.join(" | ", measures),
                "---|".repeat(measures.size()),
                String.join("\n", lines.values()));
  }

  private static String render(String benchmark, ResultFile result, String oldTable) {
    StringBuilder table = new StringBuilder("| figure | meaning | measured |\n|---|---|---|\n");
    for (MatchResult line : LINE.matcher(oldTable).results().toList()) {
      String measured =
          result.figures().stream()
              .filter(figure -> figure.name().equals(line.group(1)))
              .map(FigureTables::describe)
              .findFirst()
              .orElse("no current run");
      table.append("| `%s` | %s | %s |\n".formatted(line.group(1), line.group(2), measured));
    }
    return table + "\n" + (result.figures().isEmpty() ? NO_RUN : caption(benchmark, result));
  }

  /** Shows the readings {@code NAME_at_NODES}, with a column for each size of the fleet. */
  private static String renderCurves(Map<String, Double> readings, String oldTable) {
    StringBuilder table = new StringBuilder("| reading | meaning |");
    FLEET_SIZES.forEach(nodes -> table.append(" " + nodes + " nodes |"));
    table.append("\n|---|---|" + "---|".repeat(FLEET_SIZES.size()));
    for (MatchResult line : LINE.matcher(oldTable).results().toList()) {
      table.append("\n" + line.group());
      for (int nodes : FLEET_SIZES) {
        Double value = readings.get(line.group(1) + "_at_" + nodes);
        table.append(value == null ? " not run |" : " " + RowBenchmark.text(value) + " |");
      }
    }
    return table + "\n";
  }

  private static String describe(Figure figure) {
    String text = figure.text() + (figure.isBehind() ? ", behind" : "");
    return figure.passes() ? text : text + ", **fails its gate**";
  }

  /** Links to the result file. Names the machine, and each row that ran on another processor. */
  static String caption(String benchmark, ResultFile result) {
    List<String> elsewhere =
        result.keptRows().entrySet().stream()
            .filter(row -> !row.getValue().cpu().equals(result.origin().cpu()))
            .map(row -> "; `%s` on %s".formatted(row.getKey(), row.getValue().cpu()))
            .toList();
    return "[Result](../../integration-tests/results/%s.json) on %s%s.\n"
        .formatted(benchmark, result.machine(), String.join("", elsewhere));
  }
}
