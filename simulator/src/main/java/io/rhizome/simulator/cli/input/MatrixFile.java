// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.Suggestions;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedTable.Row;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads round trips from a matrix, or from a list of pairs with the columns {@code from}, {@code
 * to} and {@code rtt}. A matrix may name its columns, its rows, both or neither; places without
 * names are called {@code s0}, {@code s1} and so on.
 */
public final class MatrixFile {
  private static final List<String> FROM = List.of("from", "source", "src");
  private static final List<String> TO = List.of("to", "destination", "dst", "target");
  private static final List<String> VALUE =
      List.of("rtt", "roundtrip", "latency", "avg", "average", "mean", "ping", "ms");

  /** Units that are not also words, endings or countries. */
  private static final Pattern CLEAR_UNIT =
      Pattern.compile("(?i)(?:[(\\[_]|\\bin )([m\u00b5\u03bc]s|(?:nano|micro|milli)?seconds)\\b");

  /** Other units count only in lower case and at the end of a phrase: not "in US regions". */
  private static final Pattern SHORT_UNIT =
      Pattern.compile("(?: [(\\[]|\\bin |(?:rtt|RTT|atency)_)([nu]?s)(?:[)\\].,;:]|$)");

  private static final FileUnit USUAL_UNIT = new FileUnit(TimeScale.MILLIS, "assumed", false);
  private static final int MAX_ROWS_TO_HEADER = 20;

  private final String name;
  private final RoundTripCells cells;
  private final Consumer<String> warn;
  private final FileSummary summary;

  private MatrixFile(String name, char separator, Consumer<String> warn) {
    this.name = name;
    this.cells = new RoundTripCells(name, separator);
    this.warn = warn;
    this.summary = new FileSummary(name);
  }

  /**
   * Reads a file.
   *
   * @param unit the unit of the values; if null, that in the title, the corner or the column of a
   *     list, or else milliseconds. The name of a place is never taken for a unit.
   * @param warn is told of gaps
   */
  public static Loaded<LatencyMatrix> read(
      Path file, @Nullable TimeScale unit, Consumer<String> warn) throws IOException {
    MatrixGrid grid = MatrixGrid.read(InputFiles.open(file));
    MatrixFile reader = new MatrixFile(file.toString(), grid.separator(), warn);
    reader.summary.addRows(grid.laterRows());
    reader.summary.cut(grid.laterRows(), "in later tables");
    return new Loaded<>(reader.read(grid.rows(), unit), reader.summary);
  }

  private LatencyMatrix read(List<Row> rows, @Nullable TimeScale unit) {
    for (int i = 0; i < Math.min(MAX_ROWS_TO_HEADER, rows.size()); i++) {
      if (indexOf(rows.get(i), FROM) >= 0 && indexOf(rows.get(i), TO) >= 0) {
        return pairs(rows, i, unit);
      }
    }
    int first =
        IntStream.range(0, rows.size())
            .filter(i -> hasValues(rows.get(i)))
            .findFirst()
            .orElseThrow(
                () -> new InputException(name + ": has no round trips; is it the right file?"));
    return matrix(rows, first, unit);
  }

  /** Tells a row of values, which has at most two names, from a title or a header. */
  private static boolean hasValues(Row row) {
    long values = row.cells().stream().filter(RoundTripCells::isValue).count();
    return values > 0 && words(row).size() <= Math.max(2, values);
  }

  private static List<String> words(Row row) {
    return row.cells().stream().filter(MatrixFile::isWord).toList();
  }

  private static boolean isWord(String cell) {
    return !InputFiles.isGap(cell) && !RoundTripCells.isValue(cell);
  }

  /**
   * Finds the unit, given the rows above the header and the cell of the header that may name one.
   */
  private static FileUnit unit(@Nullable FileUnit known, List<Row> titles, String corner) {
    if (known != null) {
      return known;
    }
    List<String> texts =
        Stream.concat(
                Stream.of(corner),
                titles.stream().map(row -> String.join(" ", row.cells()).strip()))
            .toList();
    return unitIn(texts, CLEAR_UNIT, true)
        .or(() -> unitIn(texts, SHORT_UNIT, false))
        .orElse(USUAL_UNIT);
  }

  private static Optional<FileUnit> unitIn(List<String> texts, Pattern form, boolean certain) {
    return texts.stream()
        .flatMap(text -> form.matcher(text).results())
        .flatMap(found -> TimeScale.find(found.group(1)).stream())
        .findFirst()
        .map(scale -> new FileUnit(scale, "from the title", certain));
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

  private LatencyMatrix pairs(List<Row> all, int headerIndex, @Nullable TimeScale stated) {
    Row header = all.get(headerIndex);
    int from = indexOf(header, FROM);
    int to = indexOf(header, TO);
    int value = indexOf(header, VALUE);
    if (value < 0) {
      throw new InputException(
          "%s:%d: a list of pairs needs a column 'rtt'".formatted(name, header.line()));
    }
    PlaceNumbers sources = new PlaceNumbers();
    PlaceNumbers targets = new PlaceNumbers();
    for (Row row : all.subList(headerIndex + 1, all.size())) {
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
            row.line(), sources.of(cell(row, from)), targets.of(cell(row, to)), cell(row, value));
        summary.addRows(1);
      }
    }
    List<String> used = List.of(cell(header, from), cell(header, to), cell(header, value));
    summary.setColumns(
        used,
        header.cells().stream()
            .filter(column -> !column.isEmpty() && !used.contains(column))
            .toList());
    FileUnit unit = unit(FileUnit.of(stated, cell(header, value)), all.subList(0, headerIndex), "");
    return cells.matrix(sources.names, targets.names, unit, summary, warn);
  }

  /** Numbers places in the order of their first mention, whatever their case. */
  private static final class PlaceNumbers {
    final List<String> names = new ArrayList<>();
    private final Map<String, Integer> numbers = new LinkedHashMap<>();

    int of(String place) {
      return numbers.computeIfAbsent(
          LatencyMatrix.key(place),
          key -> {
            names.add(place);
            return names.size() - 1;
          });
    }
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
        headerIndex >= firstValues || rows.stream().allMatch(row -> isWord(cell(row, 0)));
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
    int titles = headerIndex < 0 ? firstValues : headerIndex;
    int below = all.size() - (headerIndex < 0 ? firstValues : headerIndex + 1);
    summary.addRows(below);
    summary.cut(below - rows.size(), "with notes, totals or the header");
    requireNoMisspelling(rows, rowNames, columns);
    return cells.matrix(
        distinct(named ? rowNames : columns),
        distinct(columns),
        unit(FileUnit.of(unit, ""), all.subList(0, titles), corner ? header.get(0) : ""),
        summary,
        warn);
  }

  /** In a square matrix whose other names agree, a row that no column matches is misspelt. */
  private void requireNoMisspelling(List<Row> rows, List<String> rowNames, List<String> columns) {
    List<String> onlyInRows = without(rowNames, columns);
    if (rowNames.size() != columns.size() || 2 * onlyInRows.size() >= rowNames.size()) {
      return;
    }
    List<String> onlyInColumns = without(columns, rowNames);
    for (String place : onlyInRows) {
      Optional<String> near = Suggestions.of(place, onlyInColumns);
      if (near.isPresent()) {
        throw new InputException(
            "%s:%d: the row %s has no column, and the column %s has no row; give both one name, or list the pairs"
                .formatted(
                    name,
                    rows.get(rowNames.indexOf(place)).line(),
                    Excerpt.of(place),
                    Excerpt.of(near.get())));
      }
    }
  }

  private static List<String> without(List<String> places, List<String> others) {
    Set<String> keys = new TreeSet<>(others.stream().map(LatencyMatrix::key).toList());
    return places.stream().filter(place -> !keys.contains(LatencyMatrix.key(place))).toList();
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
    return (onlyWords || InputFiles.SUMMARY.matcher(cell(row, 0)).matches())
        && !header.contains(cell(row, 0));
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
