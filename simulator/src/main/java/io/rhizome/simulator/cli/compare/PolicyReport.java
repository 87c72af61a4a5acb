// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.routing.Interval;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints a comparison, as a table or as one JSON object per run and then per variant. */
public final class PolicyReport {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String GAP = "  ";

  private final boolean json;
  private final PrintWriter out;

  public PolicyReport(boolean json, PrintWriter out) {
    this.json = json;
    this.out = out;
  }

  /** Prints a finished run. The table of a routing scenario without sweeps stands alone. */
  void onRun(VariantRun run) {
    if (json) {
      ObjectNode line = identify(run.variant());
      line.put("seed", run.totals().seed());
      line.put("requests", run.totals().requests());
      line.put("failed", run.totals().failed());

      run.measures().forEach((measure, value) -> put(line, measure.key, value));
      line.put("hash", run.hash());
      line.put("replay", run.replay());
      out.println(line);
    } else if (run.isOfMesh() || !run.variant().point().isEmpty()) {
      out.println("hash %-16s  %s".formatted(run.hash(), run.replay()));
    }
    out.flush();
  }

  /** Prints the summary of all runs. */
  void onEnd(List<PolicySummary> summaries) {
    if (json) {
      summaries.forEach(summary -> out.println(object(summary)));
    } else {
      out.println(caption(summaries));
      List<List<String>> rows = table(summaries);
      rows.forEach(row -> out.println(line(rows, row)));
    }
    out.flush();
  }

  /** Returns the sentence above the table. */
  static String caption(List<PolicySummary> summaries) {
    List<Long> requests =
        summaries.stream()
            .map(summary -> summary.runs.stream().mapToLong(run -> run.totals().requests()).sum())
            .distinct()
            .toList();
    List<VariantRun> runs = summaries.get(0).runs;
    return String.format(
        Locale.ROOT,
        "%s: %d %s%s; times in ms%s, +- for 95%% intervals; %s left out",
        scenarios(summaries),
        runs.size(),
        runs.size() == 1 ? "seed" : "seeds",
        requests.size() == 1
            ? ", the same "
                + requests.get(0)
                + " requests for each variant"
                + (runs.size() == 1 ? "" : " (the sum of all seeds)")
            : "",
        runs.get(0).isOfMesh() ? " of the answered requests, MB between sites" : "",
        summaries.stream()
            .map(summary -> summary.variant.runner().warmUp().text())
            .distinct()
            .collect(Collectors.joining(" or ")));
  }

  /** Returns the line that names the release and the inputs of all variants. */
  public static String origin(List<Variant> variants) {
    Map<String, String> inputs = new LinkedHashMap<>();
    variants.forEach(variant -> inputs.putAll(variant.inputs()));
    return "release " + Provenance.release() + "; SHA-256 of " + Provenance.format(inputs);
  }

  /** Returns the names of the scenarios. */
  static String scenarios(List<PolicySummary> summaries) {
    return summaries.stream()
        .map(summary -> summary.variant.scenario())
        .distinct()
        .collect(Collectors.joining(", "));
  }

  private static ObjectNode identify(Variant variant) {
    ObjectNode line = JSON.createObjectNode();
    line.put("scenario", variant.scenario());
    line.put("policy", variant.router());
    line.put("warm_up_s", variant.runner().warmUp().seconds());
    line.put("release", Provenance.release());
    variant.inputs().forEach(line.putObject("inputs")::put);
    if (!variant.placement().isEmpty()) {
      line.put("placement", variant.placement());
    }
    if (!variant.point().isEmpty()) {
      variant.point().forEach(line.putObject("sweep")::put);
    }
    return line;
  }

  private static ObjectNode object(PolicySummary summary) {
    ObjectNode line = identify(summary.variant);
    line.put("seeds", summary.runs.size());
    List<Measure> measures = PolicySummary.measures(List.of(summary));
    measures.forEach(measure -> put(line, measure.key, summary.interval(measure)));
    measures.forEach(measure -> put(line, measure.beyondKey, summary.beyond(measure)));
    return line;
  }

  private static void put(ObjectNode line, String name, Interval interval) {
    ObjectNode value = line.putObject(name);
    put(value, "mean", interval.mean());
    put(value, "half", interval.half());
  }

  /** Writes null for infinity and NaN, which JSON cannot represent. */
  private static void put(ObjectNode line, String name, double value) {
    if (Double.isFinite(value)) {
      line.put(name, value);
    } else {
      line.putNull(name);
    }
  }

  /** Returns the headings, and a row for each variant. */
  static List<List<String>> table(List<PolicySummary> summaries) {
    List<Measure> measures = PolicySummary.measures(summaries);
    List<Measure> compared =
        summaries.size() == 1 ? List.of() : measures.stream().filter(Measure::isTime).toList();
    Variant first = summaries.get(0).variant;
    boolean oneReference = summaries.stream().allMatch(each -> each.reference().equals(first));
    List<String> headings = new ArrayList<>(List.of("variant"));
    measures.forEach(measure -> headings.add(measure.heading));
    compared.forEach(measure ->
        headings.add(measure.heading + " beyond " + (oneReference ? first.name() : first.arm())));
    List<List<String>> rows = new ArrayList<>(List.of(headings));
    for (PolicySummary summary : summaries) {
      // A routing scenario counts a failed request as infinitely slow.
      String absent = summary.runs.get(0).isOfMesh() ? "none" : "infinite";
      List<String> row = new ArrayList<>(List.of(summary.variant.name()));
      measures.forEach(measure -> row.add(text(measure.format, summary.interval(measure), absent)));
      compared.forEach(measure ->
          row.add(summary.isReference() ? "" : text("%+.1f", summary.beyond(measure), absent)));
      rows.add(row);
    }
    return rows;
  }

  private static String line(List<List<String>> rows, List<String> row) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < row.size(); i++) {
      int column = i;
      int width = rows.stream().mapToInt(each -> each.get(column).length()).max().orElse(0);
      String padding = " ".repeat(width - row.get(i).length());
      line.append(GAP).append(i == 0 ? row.get(i) + padding : padding + row.get(i));
    }
    return line.toString().stripTrailing();
  }

  private static String text(String form, Interval interval, String absent) {
    if (!Double.isFinite(interval.mean())) {
      return absent;
    }
    String half = form.replace("+", "");
    return String.format(Locale.ROOT, form, interval.mean())
        + (Double.isNaN(interval.half())
            ? ""
            : " +- " + String.format(Locale.ROOT, half, interval.half()));
  }
}
