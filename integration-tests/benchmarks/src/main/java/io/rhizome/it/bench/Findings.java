// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.DoubleBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Collects the readings of a benchmark's rows and derives figures from them. Not thread-safe.
 *
 * <p>A reading is addressed as {@code ROW.READING}, or as {@code READING} if the name is unique.
 * Readings of skipped rows are ignored, and a figure with no other readings is skipped. Any other
 * missing reading, such as that of an aborted row, makes the figure NaN, which fails the run.
 */
public final class Findings {
  private final Map<String, Map<String, Double>> readings = new LinkedHashMap<>();
  private final Map<String, String> skipped = new LinkedHashMap<>();

  /** Records the readings of a row, which are empty if the row was aborted. */
  public void add(String row, Map<String, Double> found) {
    readings.put(row, found);
  }

  /** Records that a row was skipped. */
  public void skip(String row, String reason) {
    skipped.put(row, reason);
  }

  /** Returns the reason for each skipped row. */
  public Map<String, String> skipped() {
    return Collections.unmodifiableMap(skipped);
  }

  /** The readings of each row, with its name. */
  List<Map<String, Object>> rows() {
    List<Map<String, Object>> rows = new ArrayList<>();
    readings.forEach((name, found) -> {
      Map<String, Object> row = new LinkedHashMap<>();
      row.put("row", name);
      row.putAll(found);
      rows.add(row);
    });
    return rows;
  }

  /** Returns a figure without a threshold. */
  public Figure reported(String figure, String reading) {
    return figure(figure, Double::sum, null, null, reading);
  }

  /** Returns the maximum of the readings, without a threshold. */
  public Figure highest(String figure, String... readingNames) {
    return figure(figure, Math::max, null, null, readingNames);
  }

  /** Returns the minimum of the readings, without a threshold. */
  public Figure lowest(String figure, String... readingNames) {
    return figure(figure, Math::min, null, null, readingNames);
  }

  /** Returns a gate on the maximum of the readings. */
  public Figure atMost(String figure, double threshold, String... readingNames) {
    return figure(figure, Math::max, threshold, null, readingNames);
  }

  /** Returns a gate on the minimum of the readings. */
  public Figure atLeast(String figure, double threshold, String... readingNames) {
    return figure(figure, Math::min, null, threshold, readingNames);
  }

  /** Returns the sum of the readings, which must be zero. */
  public Figure none(String figure, String... readingNames) {
    return figure(figure, Double::sum, 0.0, null, readingNames).counted();
  }

  /** Returns a reading that is 1 for true, which it must be. */
  public Figure isTrue(String figure, String reading) {
    Figure number = atLeast(figure, 1, reading);
    return number.form() == Figure.Form.SKIPPED
        ? number
        : Figure.requiredTrue(figure, number.value() == 1);
  }

  /**
   * Returns the highest ratio of a row's readings to their counterparts, without a threshold.
   *
   * @param own selects the readings whose names contain it; halves of intervals are left out
   * @param other replaces {@code own} in the name of a counterpart
   */
  public Figure highestRatio(String figure, String row, String own, String other) {
    return highestRatio(figure, row, own, other, "");
  }

  /** Returns the same for the readings whose names end in {@code measure}. */
  public Figure highestRatio(String figure, String row, String own, String other, String measure) {
    if (skipped.containsKey(row)) {
      return Figure.skipped(figure);
    }
    return Figure.reported(
        figure,
        readings.getOrDefault(row, Map.of()).keySet().stream()
            .filter(name -> name.contains(own) && name.endsWith(measure) && !name.endsWith("_half"))
            .mapToDouble(
                name -> value(row + "." + name) / value(row + "." + name.replace(own, other)))
            .max()
            .orElse(Double.NaN));
  }

  private Figure figure(
      String name,
      DoubleBinaryOperator join,
      @Nullable Double atMost,
      @Nullable Double atLeast,
      String... readingNames) {
    OptionalDouble value =
        Arrays.stream(readingNames)
            .filter(reading -> !skipped.containsKey(reading.replaceFirst("\\..*", "")))
            .mapToDouble(this::value)
            .reduce(join);
    return new Figure(
        name,
        value.orElse(Double.NaN),
        atMost,
        atLeast,
        value.isPresent() ? Figure.Form.MEASURE : Figure.Form.SKIPPED);
  }

  /** A reading by its name; NaN if it is missing. */
  public double value(String reading) {
    int dot = reading.indexOf('.');
    String name = reading.substring(dot + 1);
    return readings.entrySet().stream()
        .filter(row -> dot < 0 || row.getKey().equals(reading.substring(0, dot)))
        .filter(row -> row.getValue().containsKey(name))
        .mapToDouble(row -> row.getValue().getOrDefault(name, Double.NaN))
        .findFirst()
        .orElse(Double.NaN);
  }
}
