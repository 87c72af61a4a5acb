// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.data;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Measured round trips between named places. The rows and columns may name different places. */
public final class LatencyMatrix {
  private final Map<String, Integer> rows;
  private final Map<String, Integer> columns;
  private final float[][] millis;
  private final List<String> names;

  /**
   * Takes over the measurements.
   *
   * @param millis one array for each row; NaN where nothing was measured
   */
  public LatencyMatrix(List<String> rows, List<String> columns, float[][] millis) {
    this.rows = indexes(rows);
    this.columns = indexes(columns);
    this.millis = millis;
    List<String> all = new ArrayList<>(rows);
    columns.stream().filter(name -> !this.rows.containsKey(key(name))).forEach(all::add);
    this.names = List.copyOf(all);
  }

  /** Returns the form in which names are compared, which ignores case and Unicode's variants. */
  public static String key(String name) {
    return Normalizer.normalize(name, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT);
  }

  private static Map<String, Integer> indexes(List<String> names) {
    Map<String, Integer> indexes = new LinkedHashMap<>();
    names.forEach(name -> indexes.put(key(name), indexes.size()));
    return indexes;
  }

  /** The places of the rows, then those that only columns have. */
  public List<String> names() {
    return names;
  }

  /** Returns whether a row or a column has this name. */
  public boolean contains(String name) {
    return rows.containsKey(key(name)) || columns.containsKey(key(name));
  }

  /**
   * Returns the mean of both directions, or the one that was measured. A gap takes the shortest
   * detour through a third place; the result is NaN if there is none.
   */
  public double roundTripMillis(String one, String other) {
    double direct = measuredMillis(one, other);
    if (!Double.isNaN(direct)) {
      return direct;
    }
    return names.stream()
        .mapToDouble(third -> measuredMillis(one, third) + measuredMillis(third, other))
        .filter(detour -> !Double.isNaN(detour))
        .min()
        .orElse(Double.NaN);
  }

  /** Returns the round trip without detours: NaN for a gap, and 0 within a place if not given. */
  public double measuredMillis(String one, String other) {
    String first = key(one);
    String second = key(other);
    double there = cell(first, second);
    double back = cell(second, first);
    if (Double.isNaN(there) && Double.isNaN(back)) {
      return first.equals(second) ? 0 : Double.NaN;
    }
    return Double.isNaN(there) ? back : Double.isNaN(back) ? there : (there + back) / 2;
  }

  private double cell(String from, String to) {
    Integer row = rows.get(from);
    Integer column = columns.get(to);
    return row == null || column == null ? Double.NaN : millis[row][column];
  }
}
