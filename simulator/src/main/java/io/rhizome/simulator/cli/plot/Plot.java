// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plot;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/**
 * A plot of series with error bars, from 0 upwards. It has lines, or bars for a single category.
 */
public final class Plot {
  /** The palette of Okabe and Ito, which readers with colour blindness can tell apart. */
  private static final List<String> COLOURS =
      List.of("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#333333");

  private static final List<String> DASHES = List.of("none", "6 3", "2 3", "8 3 2 3");
  private static final double LEFT = 56;
  private static final double RIGHT = 385;
  private static final double TOP = 12;
  private static final double BOTTOM = 210;
  private static final int MAX_LABELS = 10;

  private final String title;
  private final String axis;
  private final List<String> categories;
  private final Map<String, List<Point>> series = new LinkedHashMap<>();

  private record Point(double x, double y, double half) {}

  /** An axis from 0 to a whole number of round steps. */
  private record Scale(double step, int steps) {
    static Scale upTo(double value) {
      double most = value > 0 ? value : 1;
      double power = StrictMath.pow(10, Math.floor(StrictMath.log10(most / 5)));
      double step =
          DoubleStream.of(1, 2, 5)
              .map(each -> each * power)
              .filter(each -> most / each <= 5.001)
              .findFirst()
              .orElse(10 * power);
      return new Scale(step, (int) Math.ceil(most / step - 0.001));
    }

    double share(double value) {
      return value / (step * steps);
    }
  }

  private Plot(String title, String axis, List<String> categories) {
    this.title = title;
    this.axis = axis;
    this.categories = categories;
  }

  /** Returns a plot whose x values are positions in the list of categories. */
  public static Plot ofCategories(String title, String axis, List<String> categories) {
    return new Plot(title, axis, categories);
  }

  /** Returns a plot whose x values are numbers from 0. */
  public static Plot ofNumbers(String title, String axis) {
    return new Plot(title, axis, List.of());
  }

  /**
   * Adds a point. A {@code y} that is not finite leaves a gap, and such a {@code half} no error
   * bar.
   */
  public void add(String name, double x, double y, double half) {
    series
        .computeIfAbsent(name, key -> new ArrayList<>())
        .add(new Point(x, y, Double.isFinite(half) ? half : 0));
  }

  /** Formats a finite number with at most four digits. */
  public static String number(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(4)).stripTrailingZeros().toPlainString();
  }

  String legend() {
    StringBuilder legend = new StringBuilder();
    int index = 0;
    for (String name : series.keySet()) {
      legend.append(
          String.format(
              Locale.ROOT,
              "<span><svg width=\"26\" height=\"10\"><path d=\"M0 5H22\" stroke-width=\"4\" %s/></svg>%s</span>",
              stroke(index++),
              HtmlPage.escape(name)));
    }
    return legend.toString();
  }

  String figure() {
    Scale xs = Scale.upTo(most(Point::x));
    Scale ys = Scale.upTo(most(point -> point.y() + point.half()));
    StringBuilder svg = new StringBuilder("<figure>" + HtmlPage.element("figcaption", title));
    svg.append("<svg viewBox=\"0 0 400 250\" role=\"img\">");
    drawAxes(svg, xs, ys);
    int index = 0;
    for (Map.Entry<String, List<Point>> each : series.entrySet()) {
      drawSeries(svg, each.getKey(), each.getValue(), index++, xs, ys);
    }
    return svg + "</svg></figure>\n";
  }

  private double most(ToDoubleFunction<Point> value) {
    return series.values().stream()
        .flatMap(List::stream)
        .mapToDouble(value)
        .filter(Double::isFinite)
        .max()
        .orElse(0);
  }

  private void drawAxes(StringBuilder svg, Scale xs, Scale ys) {
    for (int i = 0; i <= ys.steps(); i++) {
      double y = y(ys, i * ys.step());
      svg.append(
          String.format(
              Locale.ROOT, "<path d=\"M%.1f %.1fH%.1f\" stroke=\"#dde2e8\"/>", LEFT, y, RIGHT));
      svg.append(label(LEFT - 6, y + 4, "end", number(i * ys.step())));
    }
    for (int i = 0; categories.isEmpty() && i <= xs.steps(); i++) {
      svg.append(label(x(xs, i * xs.step()), BOTTOM + 16, "middle", number(i * xs.step())));
    }
    for (int i = 0; i < categories.size(); i += 1 + (categories.size() - 1) / MAX_LABELS) {
      svg.append(label(x(xs, i), BOTTOM + 16, "middle", categories.get(i)));
    }
    svg.append(label((LEFT + RIGHT) / 2, BOTTOM + 34, "middle", axis));
  }

  private void drawSeries(
      StringBuilder svg, String name, List<Point> points, int index, Scale xs, Scale ys) {
    boolean bars = categories.size() == 1;
    double slot = (RIGHT - LEFT) / series.size();
    StringBuilder line = new StringBuilder();
    char command = 'M';
    for (Point point : points) {
      if (!Double.isFinite(point.y())) {
        command = 'M';
        continue;
      }
      double x = bars ? LEFT + slot * (index + 0.5) : x(xs, point.x());
      double y = y(ys, point.y());
      line.append(String.format(Locale.ROOT, "%c%.1f %.1f", command, x, y));
      command = 'L';
      String hint = HtmlPage.element("title", name + ": " + number(point.y()));
      double width = Math.min(60, slot * 0.7);
      svg.append(
          bars
              ? String.format(
                  Locale.ROOT,
                  "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" fill=\"%s\">%s</rect>",
                  x - width / 2,
                  y,
                  width,
                  BOTTOM - y,
                  colour(index),
                  hint)
              : String.format(
                  Locale.ROOT,
                  "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"%d\" fill=\"%s\">%s</circle>",
                  x,
                  y,
                  categories.isEmpty() ? 1 : 3,
                  colour(index),
                  hint));
      if (point.half() > 0) {
        svg.append(
            String.format(
                Locale.ROOT,
                "<path d=\"M%.1f %.1fh6h-3V%.1fh-3h6\" fill=\"none\" stroke=\"%s\"/>",
                x - 3,
                y(ys, Math.max(0, point.y() - point.half())),
                y(ys, point.y() + point.half()),
                bars ? "#000" : colour(index)));
      }
    }
    svg.append(
        String.format(
            Locale.ROOT,
            "<path d=\"%s\" fill=\"none\" stroke-width=\"1.8\" %s/>\n",
            line,
            stroke(index)));
  }

  private double x(Scale scale, double value) {
    double share = categories.isEmpty() ? scale.share(value) : (value + 0.5) / categories.size();
    return LEFT + (RIGHT - LEFT) * share;
  }

  private static double y(Scale scale, double value) {
    return BOTTOM - (BOTTOM - TOP) * scale.share(value);
  }

  private static String label(double x, double y, String anchor, String text) {
    return String.format(
        Locale.ROOT,
        "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\">%s</text>",
        x,
        y,
        anchor,
        HtmlPage.escape(text));
  }

  private static String colour(int index) {
    return COLOURS.get(index % COLOURS.size());
  }

  private static String stroke(int index) {
    return String.format(
        Locale.ROOT,
        "stroke=\"%s\" stroke-dasharray=\"%s\"",
        colour(index),
        DASHES.get(index / COLOURS.size() % DASHES.size()));
  }
}
