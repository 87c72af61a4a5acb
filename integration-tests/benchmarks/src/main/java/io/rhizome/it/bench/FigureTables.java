// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Generates the tables in {@code docs/design/benchmarks.md} from the result files. A block of the
 * page is named after a benchmark, or after a benchmark and one of its rows. Two more blocks list
 * the {@link Shortfalls} of all.
 *
 * <p>A benchmark has a table of figures and one of gates. A figure without a rival appears only if
 * the text of its section names it. Counts that must be zero, and are, share one line.
 */
final class FigureTables {
  private static final String NO_RUN = "No current run is published.\n";

  private FigureTables() {}

  /**
   * Returns the page with regenerated tables.
   *
   * @throws IOException if the page lacks the block of a result
   */
  static String update(String text, Map<String, ResultFile> results) throws IOException {
    MarkedPage page = new MarkedPage(text);
    for (String benchmark : results.keySet()) {
      page = page.with(benchmark, "");
    }
    SortedMap<String, ResultFile> all = new TreeMap<>();
    for (String block : page.blocks()) {
      String[] words = block.split(" ", 2);
      ResultFile result = results.getOrDefault(words[0], ResultFile.NONE);
      if (words.length == 1) {
        all.put(block, result);
        page = page.with(block, render(result, page.textBefore(block)));
      } else {
        page = page.with(block, renderStudy(result.readings(words[1])));
      }
    }
    return page.with("failed gates", Shortfalls.failedGates(all))
        .with("all rivals", Shortfalls.behindRivals(all))
        .text();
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

  private static String render(ResultFile result, String sectionText) {
    if (result.figures().isEmpty()) {
      return NO_RUN;
    }
    StringBuilder figures = new StringBuilder();
    StringBuilder gates = new StringBuilder();
    List<String> zeros = new ArrayList<>();
    for (Figure figure : result.figures()) {
      String name = "`" + figure.name() + "`";
      if (figure.text().equals("0") && Double.valueOf(0).equals(figure.atMost())) {
        zeros.add(name);
      } else if (figure.isGate()) {
        String limit = figure.thresholdText() + (figure.passes() ? "" : ": **failed**");
        gates.append("| %s | %s | %s |\n".formatted(name, figure.text(), limit));
      } else if (figure.rival() != null || sectionText.contains(name)) {
        String rival = (figure.isBehind() ? "behind " : "") + figure.rivalName();
        figures.append("| %s | %s | %s |\n".formatted(name, figure.text(), rival));
      }
    }
    if (!zeros.isEmpty()) {
      gates.append("| %s | 0 | 0 |\n".formatted(String.join(", ", zeros)));
    }
    return caption(result)
        + (figures.isEmpty() ? "" : "\n| figure | measured | rival |\n|---|---|---|\n" + figures)
        + (gates.isEmpty() ? "" : "\n| gate | measured | limit |\n|---|---|---|\n" + gates);
  }

  /** Names the machine and the commit of a run, and those of each row that differs from it. */
  static String caption(ResultFile result) {
    Map<Origin, List<String>> byOrigin = new LinkedHashMap<>();
    result
        .keptRows()
        .forEach((row, origin) ->
            byOrigin.computeIfAbsent(origin, first -> new ArrayList<>()).add("`" + row + "`"));
    byOrigin.remove(result.origin());
    List<String> kept = new ArrayList<>();
    byOrigin.forEach((origin, rows) -> {
      String cpu = origin.cpu().equals(result.origin().cpu()) ? "" : " on " + origin.cpu();
      kept.add(String.join(", ", rows) + " at " + origin.shortCommit() + cpu);
    });
    return "%s, commit %s%s:\n"
        .formatted(
            result.machine(),
            result.origin().shortCommit(),
            kept.isEmpty() ? "" : " (kept from earlier runs: " + String.join("; ", kept) + ")");
  }
}
