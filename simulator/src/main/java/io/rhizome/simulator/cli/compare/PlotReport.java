// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.cli.plot.Axis;
import io.rhizome.simulator.cli.plot.HtmlPage;
import io.rhizome.simulator.cli.plot.Plot;
import io.rhizome.simulator.cli.plot.Series;
import io.rhizome.simulator.routing.Interval;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Presents a comparison as plots: in SVG files, and on a page with its table and its commands. */
public final class PlotReport {
  /** The swept values that get plots of their distribution and course. */
  private static final int MAX_DETAILED = 12;

  /** A time gets a logarithmic axis if its values span this factor, and a tail sooner. */
  private static final double TIME_LOG_RATIO = 20;

  private static final double TAIL_LOG_RATIO = 3;
  private static final double NEVER_LOG = Double.POSITIVE_INFINITY;

  /** Each further nine of a percentile takes the same room. */
  private static final Axis PERCENTILES =
      new Axis(
          1,
          1_000,
          true,
          Stream.of("0", "50", "90", "99", "99.9")
              .map(label -> new Axis.Tick(nines(Double.parseDouble(label)), label))
              .toList());

  private final List<PolicySummary> summaries;
  private final PlotLabels labels;
  private final String field;
  private final SweepAxis sweep;
  private final Map<String, Series> series = new LinkedHashMap<>();

  /** The plots under each heading. */
  private final Map<String, List<Plot>> sections = new LinkedHashMap<>();

  /** Draws the plots. */
  public PlotReport(List<PolicySummary> summaries, PlotLabels labels) {
    this.labels = labels;
    this.summaries = summaries;
    field = summaries.get(0).variant.point().keySet().stream().findFirst().orElse("");
    sweep = SweepAxis.of(field, summaries.stream().map(this::value).distinct().toList());
    assignLooks();
    sections.put(
        "Comparison", PolicySummary.measures(summaries).stream().map(this::compare).toList());
    int number = 0;
    for (String value : sweep.values().keySet().stream().limit(MAX_DETAILED).toList()) {
      String condition = field.isEmpty() ? "" : "With " + labels.of(field, field) + "=" + value;
      List<Plot> plots =
          details(
              field.isEmpty() ? "" : "-" + ++number,
              summaries.stream().filter(each -> value(each).equals(value)).toList());
      plots.forEach(plot -> plot.setLegendTitle(condition));
      sections.put(field.isEmpty() ? "Distribution and course" : condition, plots);
    }
  }

  private String value(PolicySummary summary) {
    return summary.variant.point().getOrDefault(field, "");
  }

  /** Gives each router a colour. With one router, the next thing that differs gets the colours. */
  private void assignLooks() {
    List<Variant> variants = summaries.stream().map(summary -> summary.variant).toList();
    Function<Variant, String> group =
        Stream.<Function<Variant, String>>of(Variant::router, Variant::arm)
            .filter(part -> variants.stream().map(part).distinct().count() > 1)
            .findFirst()
            .orElse(variant -> variant.name(1));
    List<String> groups = variants.stream().map(group).distinct().toList();
    int[] members = new int[groups.size()];
    for (Variant variant : variants) {
      int index = groups.indexOf(group.apply(variant));
      series.computeIfAbsent(
          variant.name(1), name -> new Series(labels.of(variant), index, members[index]++));
    }
  }

  private void add(Plot plot, PolicySummary summary, double x, Interval y) {
    plot.add(Objects.requireNonNull(series.get(summary.variant.name(1))), x, y.mean(), y.half());
  }

  /** Plots a measure over the first swept field, or as bars if its values are no numbers. */
  private Plot compare(Measure measure) {
    double logRatio =
        measure.key.contains("p99")
            ? TAIL_LOG_RATIO
            : measure.isTime() ? TIME_LOG_RATIO : NEVER_LOG;
    Plot plot =
        new Plot(
            measure.key,
            sweep.numeric() ? Plot.Marks.POINTS : Plot.Marks.BARS,
            sweep.axis(),
            labels.of(field, sweep.title()),
            labels.of(measure.key, measure.title),
            logRatio);
    if (measure.isPercent()) {
      plot.limitToPercent();
    }
    summaries.forEach(each -> add(plot, each, sweep.position(value(each)), each.interval(measure)));
    return plot;
  }

  private List<Plot> details(String suffix, List<PolicySummary> some) {
    Plot distribution =
        new Plot(
            "distribution" + suffix,
            Plot.Marks.POINTS,
            PERCENTILES,
            "Percentile",
            "Latency (ms)",
            1);
    for (PolicySummary summary : some) {
      for (int i = 0; i < VariantRun.PERCENTS.size(); i++) {
        int index = i;
        add(
            distribution,
            summary,
            nines(VariantRun.PERCENTS.get(i)),
            summary.interval(run -> run.percentiles().get(index)));
      }
    }
    if (!some.get(0).runs.get(0).isOfMesh()) {
      return List.of(distribution);
    }
    Plot answered =
        course(
            "course_answered" + suffix,
            some,
            "Answered requests (%)",
            NEVER_LOG,
            VariantRun.Period::answeredPercent);
    answered.limitToPercent();
    return List.of(
        distribution,
        answered,
        course(
            "course_p50" + suffix,
            some,
            labels.of(Measure.P50.key, Measure.P50.title),
            TIME_LOG_RATIO,
            VariantRun.Period::p50Millis),
        course(
            "course_queued" + suffix,
            some,
            "Messages and requests in queues",
            NEVER_LOG,
            VariantRun.Period::queued));
  }

  private static double nines(double percent) {
    return 100 / (100 - percent);
  }

  private Plot course(
      String name,
      List<PolicySummary> some,
      String title,
      double logRatio,
      ToDoubleFunction<VariantRun.Period> figure) {
    double end =
        some.stream()
            .flatMap(each -> each.runs.get(0).course().stream())
            .mapToDouble(VariantRun.Period::second)
            .max()
            .orElse(1);
    Plot plot =
        new Plot(
            name,
            Plot.Marks.BAND,
            Axis.linear(0, end),
            "Time since the warm-up (s)",
            title,
            logRatio);
    for (PolicySummary summary : some) {
      List<VariantRun.Period> periods = summary.runs.get(0).course();
      for (int i = 0; i < periods.size(); i++) {
        int index = i;
        List<VariantRun.Period> busy =
            summary.runs.stream()
                .map(run -> run.course().get(index))
                .filter(VariantRun.Period::hasRequests)
                .toList();
        // A trace with coarse times leaves periods empty. They are no outage, so they leave no gap.
        if (!busy.isEmpty()) {
          List<Double> values =
              busy.stream().map(figure::applyAsDouble).filter(Double::isFinite).toList();
          add(plot, summary, periods.get(i).second(), Interval.of(values));
        }
      }
    }
    return plot;
  }

  /** Writes each plot to an SVG file in a directory. */
  public void writeFiles(Path directory) throws IOException {
    for (List<Plot> plots : sections.values()) {
      for (Plot plot : plots) {
        Files.writeString(directory.resolve(plot.name() + ".svg"), plot.file());
      }
    }
  }

  /**
   * Returns an HTML page that refers to no other file.
   *
   * @param notes the summaries of the input files, and the warnings
   */
  public String html(Collection<String> notes) {
    HtmlPage page = new HtmlPage(PolicyReport.scenarios(summaries));
    notes.forEach(page::paragraph);
    page.paragraph(PolicyReport.caption(summaries));
    page.table(PolicyReport.table(summaries));
    sections.forEach(page::plots);
    if (sweep.values().size() > MAX_DETAILED) {
      page.paragraph("Only the first %d values have plots of their own.".formatted(MAX_DETAILED));
    }
    List<List<String>> runs = new ArrayList<>(List.of(List.of("command", "hash")));
    summaries.forEach(
        each -> each.runs.forEach(run -> runs.add(List.of(run.replay(), run.hash()))));
    page.foldedTable("Replay a run", runs);
    return page.toString();
  }
}
