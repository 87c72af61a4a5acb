// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.ReportTable;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A benchmark figure. If it has a threshold, it is a gate, which must pass.
 *
 * <p>A gate is a promise to users, such as nothing lost, a time to recover or a budget; or it
 * allows a tenth more than the last release takes in the same run; or it proves that the scenario
 * took place. It must hold on any machine. All else is {@link #reported}, beside its rival or
 * bound.
 *
 * @param name the name, ending in the unit
 * @param value the measured value; 1 or 0 for a boolean
 * @param atMost the upper threshold, or null
 * @param atLeast the lower threshold, or null
 * @param form the output format
 * @param rival the reference, if the figure is a ratio to a rival
 */
public record Figure(
    String name,
    double value,
    @Nullable Double atMost,
    @Nullable Double atLeast,
    Form form,
    @Nullable Rival rival) {
  /** The direction in which a figure improves. */
  public enum Better {
    /** Less is better, as for a time. */
    LOWER,
    /** More is better, as for a throughput. */
    HIGHER
  }

  /**
   * Another program or algorithm that does the same job. A bound that nobody can use, such as the
   * omniscient router, is not a rival.
   *
   * @param name completes "behind ..."
   * @param better the side of 1 on which Rhizome is ahead
   */
  public record Rival(String name, Better better) {}

  /** The output format of a figure. */
  public enum Form {
    /** A number with three decimals if below ten, otherwise one. */
    MEASURE,
    /** A whole number. */
    COUNT,
    /** {@code true} or {@code false}. */
    TRUTH,
    /** {@code skipped}: the measurement did not run. */
    SKIPPED
  }

  /** Creates a figure without a rival. */
  public Figure(
      String name, double value, @Nullable Double atMost, @Nullable Double atLeast, Form form) {
    this(name, value, atMost, atLeast, form, null);
  }

  /** Creates a figure without a threshold. */
  public static Figure reported(String name, double value) {
    return new Figure(name, value, null, null, Form.MEASURE);
  }

  /** Creates a gate with an upper threshold. */
  public static Figure required(String name, double value, double atMost) {
    return new Figure(name, value, atMost, null, Form.MEASURE);
  }

  /** Creates a gate with a lower threshold. */
  public static Figure requiredAtLeast(String name, double value, double atLeast) {
    return new Figure(name, value, null, atLeast, Form.MEASURE);
  }

  /** Creates a count without a threshold. */
  public static Figure counted(String name, long value) {
    return new Figure(name, value, null, null, Form.COUNT);
  }

  /** Creates a count that must be zero. NaN means that the count is unknown. */
  public static Figure none(String name, double value) {
    return required(name, value, 0).counted();
  }

  /** Creates a figure whose measurement did not run. */
  public static Figure skipped(String name) {
    return new Figure(name, Double.NaN, null, null, Form.SKIPPED);
  }

  /** Returns this figure formatted as an integer, unless its value is NaN. */
  public Figure counted() {
    return Double.isNaN(value) ? this : new Figure(name, value, atMost, atLeast, Form.COUNT, rival);
  }

  /** Returns this figure as a ratio to a rival. A loss is listed, but fails no run. */
  public Figure against(String rivalName, Better better) {
    return new Figure(name, value, atMost, atLeast, form, new Rival(rivalName, better));
  }

  /** Returns a table of the figures and their thresholds. */
  public static ReportTable table(List<Figure> closing, List<Figure> further) {
    ReportTable table = new ReportTable("figure", "measured", "gate");
    for (Figure figure : Stream.concat(closing.stream(), further.stream()).toList()) {
      table.row(figure.name(), figure.text(), figure.thresholdText());
    }
    return table;
  }

  /** Creates a boolean figure that must be true. */
  public static Figure requiredTrue(String name, boolean value) {
    return new Figure(name, value ? 1 : 0, null, 1.0, Form.TRUTH);
  }

  /** Returns false for a failed gate, and for any figure that an aborted row has left unknown. */
  public boolean passes() {
    return form == Form.SKIPPED
        || (!Double.isNaN(value)
            && (atMost == null || value <= atMost)
            && (atLeast == null || value >= atLeast));
  }

  boolean isGate() {
    return atMost != null || atLeast != null;
  }

  /** Returns true if a rival did better. */
  boolean isBehind() {
    return rival != null
        && form != Form.SKIPPED
        && (rival.better() == Better.LOWER ? value > 1 : value < 1);
  }

  /** Returns the rival's name, or an empty text. */
  String rivalName() {
    return rival == null ? "" : rival.name();
  }

  /** Returns the threshold as text. */
  public String thresholdText() {
    if (atLeast != null) {
      return form == Form.TRUTH ? text(form, atLeast) : "at least " + text(form, atLeast);
    }
    return atMost == null ? "reported" : "at most " + text(form, atMost);
  }

  /** Returns the formatted value. */
  public String text() {
    return form == Form.SKIPPED ? "skipped" : text(form, value);
  }

  /** Returns the JSON value, rounded like {@link #text()}. */
  Object json() {
    return switch (form) {
      case MEASURE -> Double.valueOf(text());
      case COUNT -> Long.valueOf(text());
      case TRUTH -> Boolean.valueOf(text());
      case SKIPPED -> text();
    };
  }

  private static String text(Form form, double value) {
    return switch (form) {
      case MEASURE, SKIPPED -> text(value);
      case COUNT -> String.valueOf((long) value);
      case TRUTH -> String.valueOf(value > 0);
    };
  }

  /**
   * Formats a value with three decimals if below ten, otherwise one. Values just below 1 get seven.
   */
  public static String text(double value) {
    if (value > 0.999 && value < 1) {
      return String.format(Locale.ROOT, "%.7f", value);
    }
    return String.format(Locale.ROOT, Math.abs(value) < 10 ? "%.3f" : "%.1f", value);
  }
}
