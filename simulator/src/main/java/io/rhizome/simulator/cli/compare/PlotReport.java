// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.cli.plot.HtmlPage;
import io.rhizome.simulator.cli.plot.Plot;
import io.rhizome.simulator.routing.Interval;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Presents a comparison as a page with its table, plots and the command of each run. */
public final class PlotReport {
  private final List<PolicySummary> summaries;

  private PlotReport(List<PolicySummary> summaries) {
    this.summaries = summaries;
  }

  /** Returns an HTML page that refers to no other file. */
  public static String html(List<PolicySummary> summaries) {
    return new PlotReport(summaries).page();
  }

  private String page() {
    HtmlPage page = new HtmlPage(PolicyReport.scenarios(summaries));
    page.paragraph(PolicyReport.caption(summaries));
    page.table(PolicyReport.table(summaries));
    page.plots(
        "Comparison", PolicySummary.measures(summaries).stream().map(this::compare).toList());
    List<Plot> details = new ArrayList<>(List.of(percentiles()));
    if (summaries.get(0).runs.get(0).isOfMesh()) {
      details.add(overTime("Answered requests (%)", VariantRun.Period::answeredPercent));
      details.add(overTime(Measure.P50.title, VariantRun.Period::p50Millis));
    }
    page.plots("Distribution and course", details);
    List<List<String>> runs = new ArrayList<>(List.of(List.of("command", "hash")));
    summaries.forEach(
        each -> each.runs.forEach(run -> runs.add(List.of(run.replay(), run.hash()))));
    page.foldedTable("Replay a run", runs);
    return page.toString();
  }

  /** Plots a measure over the first swept field, or as bars if there is none. */
  private Plot compare(Measure measure) {
    String field = summaries.get(0).variant.point().keySet().stream().findFirst().orElse("");
    List<String> ticks = summaries.stream().map(each -> tick(each, field)).distinct().toList();
    Plot plot = Plot.ofCategories(measure.title, field, ticks);
    for (PolicySummary summary : summaries) {
      Interval value = summary.interval(measure);
      plot.add(
          summary.variant.name(1), ticks.indexOf(tick(summary, field)), value.mean(), value.half());
    }
    return plot;
  }

  private static String tick(PolicySummary summary, String field) {
    return summary.variant.point().getOrDefault(field, "");
  }

  private Plot percentiles() {
    List<String> ticks = VariantRun.PERCENTS.stream().map(Plot::number).toList();
    Plot plot = Plot.ofCategories("Latency (ms)", "percentile", ticks);
    for (PolicySummary summary : summaries) {
      for (int i = 0; i < ticks.size(); i++) {
        int index = i;
        Interval value = summary.interval(run -> run.percentiles().get(index));
        plot.add(summary.variant.name(), i, value.mean(), value.half());
      }
    }
    return plot;
  }

  private Plot overTime(String title, ToDoubleFunction<VariantRun.Period> figure) {
    Plot plot = Plot.ofNumbers(title, "seconds");
    for (PolicySummary summary : summaries) {
      List<VariantRun.Period> course = summary.runs.get(0).course();
      for (int i = 0; i < course.size(); i++) {
        int index = i;
        double mean =
            summary.runs.stream()
                .mapToDouble(run -> figure.applyAsDouble(run.course().get(index)))
                .filter(Double::isFinite)
                .average()
                .orElse(Double.NaN);
        plot.add(summary.variant.name(), course.get(i).second(), mean, Double.NaN);
      }
    }
    return plot;
  }
}
