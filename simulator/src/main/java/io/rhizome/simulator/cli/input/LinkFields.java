// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.graph.Link;
import io.rhizome.text.table.ColumnName;
import java.util.List;

/** Reads the quality of links from the columns of a table or the keys of GraphML. */
final class LinkFields {
  /** The {@link ColumnName#key keys} of the fields that describe a link. */
  static final List<String> KEYS =
      List.of("rtt", "delay", "latency", "mbit", "linkspeedraw", "loss");

  private static final double MAX_DELAY_NANOS = 3.6e12;

  private LinkFields() {}

  static boolean isKnown(String field) {
    return KEYS.contains(ColumnName.of(field).key());
  }

  /**
   * Returns a quality with the value of a known field.
   *
   * @throws IllegalArgumentException if the value is out of range, or a time has no unit
   */
  static Link.Quality with(Link.Quality quality, String field, double value) {
    String key = ColumnName.of(field).key();
    long rttNanos = quality.rttNanos();
    long bitsPerSecond = quality.bitsPerSecond();
    double loss = quality.loss();
    switch (key) {
      case "loss" -> {
        double whole = field.contains("%") ? 100 : 1;
        loss = inRange(field, value, 0, whole) / whole;
      }
      case "mbit" -> bitsPerSecond = Math.round(1e6 * inRange(field, value, 1e-3, 1e9));
      case "linkspeedraw" -> bitsPerSecond = Math.round(inRange(field, value, 1e3, 1e15));
      default -> {
        double unit = unitNanos(field);
        double nanos = unit * inRange(field, value, 0, MAX_DELAY_NANOS / unit);
        rttNanos = Math.max(1, Math.round(key.equals("rtt") ? nanos : 2 * nanos));
      }
    }
    return new Link.Quality(rttNanos, bitsPerSecond, loss);
  }

  /** Returns the unit of time that ends a field's name. */
  static double unitNanos(String field) {
    FileUnit unit = FileUnit.of(null, field);
    if (unit == null) {
      throw new IllegalArgumentException(
          "'%1$s' has no unit; name it %1$s_ms or %1$s_s".formatted(field));
    }
    return unit.scale().nanos();
  }

  private static double inRange(String field, double value, double least, double most) {
    if (!(value >= least && value <= most)) {
      throw new IllegalArgumentException(
          "%s must be from %s to %s, not %s"
              .formatted(field, FileSummary.number(least), FileSummary.number(most), value));
    }
    return value;
  }
}
