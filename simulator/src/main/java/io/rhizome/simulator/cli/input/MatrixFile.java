// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedTable.Row;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads round trips from a matrix, or from a list of pairs with the columns {@code from}, {@code
 * to} and {@code rtt}. A matrix may name its columns, its rows, both or neither; places without
 * names are called {@code s0}, {@code s1} and so on.
 */
public final class MatrixFile {
  private static final List<String> FROM = List.of("from", "source", "src");
  private static final List<String> TO = List.of("to", "destination", "dst", "target");
  private static final List<String> VALUE = List.of("rtt", "roundtrip", "latency", "avg", "ms");
  private static final Pattern UNIT_IN_TITLE =
      Pattern.compile(
          "(?i)(?:[(\\[_]|\\bin )([num\u00b5\u03bc]?s|(?:nano|micro|milli)?seconds)\\b");
  private static final Pattern SUMMARY = Pattern.compile("(?i)total|sum|mean|average|median");

  private final String name;
  private final RoundTripCells cells;
  private final Consumer<String> warn;

  private MatrixFile(String name, char separator, Consumer<String> warn) {
    this.name = name;
    this.cells = new RoundTripCells(name, separator);
    this.warn = warn;
  }

  /**
   * Reads a file.
   *
   * @param unit the unit of the values; if null, that in the title or header, or else milliseconds
   * @param warn is told of gaps and of a guessed encoding
   */
  public static LatencyMatrix read(Path file, @Nullable TimeScale unit, Consumer<String> warn)
      throws IOException {
    MatrixGrid grid = MatrixGrid.read(InputFiles.open(file, warn));
    List<Row> rows = grid.rows();
    int first =
        IntStream.range(0, rows.size())
            .filter(i -> hasValues(rows.get(i)))
            .findFirst()
            .orElseThrow(
                () -> new InputException(file + ": has no round trips; is it the right file?"));
    TimeScale stated = unit == null ? unitIn(rows.subList(0, first)) : unit;
    MatrixFile reader = new MatrixFile(file.toString(), grid.separator(), warn);
    for (int i = 0; i < first; i++) {
      if (indexOf(rows.get(i), FROM) >= 0 && indexOf(rows.get(i), TO) >= 0) {
        return reader.pairs(rows.get(i), rows.subList(i + 1, rows.size()), stated);
      }
    }
    return reader.matrix(rows, first, stated);
  }

  /** Tells a row of values, which has at most two names, from a title or a header. */
  private static boolean hasValues(Row row) {
    long values = row.cells().stream().filter(RoundTripCells::isValue).count();
    return values > 0 && words(row).size() <= Math.max(2, values);
  }

  private static List<String> words(Row row) {
    return row.cells().stream()
        .filter(cell -> !InputFiles.isGap(cell) && !RoundTripCells.isValue(cell))
        .toList();
  }

  private static @Nullable TimeScale unitIn(List<Row> titles) {
    return titles.stream()
        .flatMap(row -> UNIT_IN_TITLE.matcher(String.join(" ", row.cells())).results())
        .map(found -> TimeScale.find(found.group(1)))
        .flatMap(Optional::stream)
        .findFirst()
        .orElse(null);
  }

  private static int indexOf(Row header, List<String> keys) {
    return header.cells().stream()
        .map(cell -> keys.contains(ColumnName.of(cell).key()))
        .toList()
        .indexOf(true);
  }

  private static String cell(Row row, int index) {
    return index < row.cells().size() ? row.cells().get(index) : "";
  }

  private LatencyMatrix pairs(Row header, List<Row> rows, @Nullable TimeScale unit) {
    int from = indexOf(header, FROM);
    int to = indexOf(header, TO);
    int value = indexOf(header, VALUE);
    if (value < 0) {
      throw new InputException(
          "%s:%d: a list of pairs needs a column 'rtt'".formatted(name, header.line()));
    }
    Map<String, Integer> sources = new LinkedHashMap<>();
    Map<String, Integer> targets = new LinkedHashMap<>();
    for (Row row : rows) {
      if (cell(row, from).isEmpty() || cell(row, to).isEmpty()) {
        throw new InputException(
            "%s:%d: names fewer than two places; fill or remove the row"
                .formatted(name, row.line()));
      }
      if (row.cells().size() > header.cells().size()) {
        throw new InputException(
            "%s:%d: has %d cells, but the header has %d; check the separators"
                .formatted(name, row.line(), row.cells().size(), header.cells().size()));
      }
      if (!row.cells().equals(header.cells())) {
        cells.add(
            row.line(),
            sources.computeIfAbsent(cell(row, from), place -> sources.size()),
            targets.computeIfAbsent(cell(row, to), place -> targets.size()),
            cell(row, value));
      }
    }
    return cells.matrix(
        distinct(List.copyOf(sources.keySet())),
        distinct(List.copyOf(targets.keySet())),
        unit,
        warn);
  }

  private LatencyMatrix matrix(List<Row> all, int firstValues, @Nullable TimeScale unit) {
    int headerIndex = headerIndex(all, firstValues);
    List<String> header = headerIndex < 0 ? List.of() : all.get(headerIndex).cells();
    List<Row> rows =
        all.stream()
            .skip(headerIndex < 0 ? firstValues : headerIndex + 1)
            .filter(row -> !row.cells().equals(header) && !isNote(row, header))
            .toList();
    int width = rows.stream().mapToInt(row -> row.cells().size()).max().orElse(0);
    boolean named =
        headerIndex >= firstValues
            || rows.stream().allMatch(row -> words(row).contains(cell(row, 0)));
    int start = named ? 1 : 0;
    List<String> rowNames = named ? rows.stream().map(row -> cell(row, 0)).toList() : List.of();
    // A header has a corner above the names, unless white space separates the cells.
    boolean corner = named && header.size() >= width && !rowNames.contains(header.get(0));
    List<String> columns =
        !header.isEmpty()
            ? header.subList(corner ? 1 : 0, header.size())
            : named ? rowNames : IntStream.range(0, rows.size()).mapToObj(i -> "s" + i).toList();
    if (!named && columns.size() != rows.size()) {
      throw new InputException(
          "%s: has %d columns and %d rows; give each row a name, or make the matrix square"
              .formatted(name, columns.size(), rows.size()));
    }
    // Rows of other lengths than those of a full or lower triangular matrix would shift columns.
    int first = rows.isEmpty() ? 0 : rows.get(0).cells().size() - start;
    for (int i = 0; i < rows.size(); i++) {
      addRow(
          rows.get(i), i, start, first <= 1 ? Math.min(first + i, columns.size()) : columns.size());
    }
    return cells.matrix(distinct(named ? rowNames : columns), distinct(columns), unit, warn);
  }

  /** Returns the index of the row that names the columns; -1 if there is none. */
  private static int headerIndex(List<Row> all, int firstValues) {
    // A data frame is saved with the numbers of its rows and columns as their names.
    List<String> first = all.get(firstValues).cells();
    List<String> below = all.stream().skip(firstValues + 1).map(row -> cell(row, 0)).toList();
    if (!RoundTripCells.isValue(first.get(0)) && first.subList(1, first.size()).equals(below)) {
      return firstValues;
    }
    int width = all.stream().skip(firstValues).mapToInt(row -> row.cells().size()).max().orElse(0);
    for (int i = firstValues - 1; i >= 0; i--) {
      int words = words(all.get(i)).size();
      if (words >= Math.max(2, width - 1) && words <= width + 1) {
        return i;
      }
    }
    return -1;
  }

  private static boolean isNote(Row row, List<String> header) {
    boolean onlyWords =
        row.cells().stream().noneMatch(RoundTripCells::isValue) && !words(row).isEmpty();
    return (onlyWords || SUMMARY.matcher(cell(row, 0)).matches()) && !header.contains(cell(row, 0));
  }

  private void addRow(Row row, int index, int start, int expected) {
    int values = row.cells().size() - start;
    if (values != expected) {
      throw new InputException(
          "%s:%d: has %d values, but needs %d; write NA for a missing value, and put # before a title"
              .formatted(name, row.line(), values, expected));
    }
    for (int column = 0; column < values; column++) {
      cells.add(row.line(), index, column, row.cells().get(start + column));
    }
  }

  private List<String> distinct(List<String> names) {
    Set<String> seen = new LinkedHashSet<>();
    for (String place : names) {
      if (place.isEmpty() || !seen.add(LatencyMatrix.key(place))) {
        throw new InputException(
            "%s: the name %s is empty or appears twice; give each place its own name"
                .formatted(name, Excerpt.of(place)));
      }
    }
    return names;
  }
}
