// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import java.io.Closeable;
import java.io.IOException;
import java.io.StringReader;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A table with a header, as spreadsheets save it. The header is the first row that has the wanted
 * column, which also tells the separator. Rows above it, such as a title, are skipped.
 */
public final class SavedTable {
  private static final String SEPARATORS = ",;\t|";

  /** The header must be among this many first rows. */
  public static final int MAX_ROWS_TO_HEADER = 20;

  private static final int MAX_LISTED = 12;

  private final SavedText file;
  private final Header header;
  private final int column;

  /** A row near the start as it reads with one of the separators, taken as the header. */
  public record Header(char separator, long line, List<String> cells) {
    long width() {
      return cells.stream().filter(cell -> !cell.isEmpty()).count();
    }

    /** Gives a record one cell for each column. Returns null unless it is a row of data. */
    public @Nullable Row row(String file, long at, List<String> record) {
      int columns = cells.size();
      // Tables that were joined repeat their header.
      if (at <= line || (columns > 1 && record.equals(cells))) {
        return null;
      }
      if (record.size() == columns) {
        return new Row(at, record);
      }
      if (record.stream().skip(columns).anyMatch(cell -> !cell.isEmpty())) {
        throw new ConfigException(
            "%s:%d: has %d cells, but the header has %d; put a text that holds %s into quotes"
                .formatted(
                    file,
                    at,
                    record.size(),
                    columns,
                    separator == '\t' ? "a tab" : "'" + separator + "'"));
      }
      return new Row(
          at,
          IntStream.range(0, columns)
              .mapToObj(i -> i < record.size() ? record.get(i) : "")
              .toList());
    }
  }

  private SavedTable(SavedText file, Header header, int column) {
    this.file = file;
    this.header = header;
    this.column = column;
  }

  /**
   * One row below the header.
   *
   * @param line the line in which it begins
   * @param cells one for each column
   */
  public record Row(long line, List<String> cells) {}

  /** A position in the rows. */
  public interface Cursor extends Closeable {
    /** Returns the next row that is not empty, or null at the end. */
    @Nullable Row next() throws IOException;

    /** Passes on all remaining rows. */
    default void forEach(Consumer<Row> action) throws IOException {
      for (Row row = next(); row != null; row = next()) {
        action.accept(row);
      }
    }
  }

  /**
   * Finds the header that has a column of this name; case matters only if it must.
   *
   * @param absent the message if there is no such header
   */
  public static SavedTable withColumn(SavedText file, String column, String absent)
      throws IOException {
    List<Header> rows = candidates(file.head());
    Predicate<String> exact = column.strip()::equals;
    Predicate<String> named =
        rows.stream().anyMatch(row -> row.cells().stream().anyMatch(exact))
            ? exact
            : cell -> folded(cell).equals(folded(column));
    return of(file, rows, named.and(cell -> !cell.isEmpty()), absent);
  }

  /**
   * Takes the first row below any title as the header. If that has only numbers, missing numbers
   * and truth values, the table has no header, and its columns are named {@code column_1} and so
   * on.
   */
  public static SavedTable whole(SavedText file) throws IOException {
    long skipped = CsvRecords.declaredSeparator(file.head()).isEmpty() ? 0 : 1;
    List<Header> rows =
        candidates(file.head()).stream().filter(row -> row.line() > skipped).toList();
    long firstLine = lineBelowTitle(rows);
    Header first =
        rows.stream()
            .filter(row -> row.line() >= firstLine)
            .min(
                Comparator.comparingLong(Header::line)
                    .thenComparingInt(row ->
                        row.separator() == ','
                                && row.cells().stream().anyMatch(cell -> cell.contains(";"))
                            ? 0
                            : -row.cells().size()))
            .orElseThrow(() -> new ConfigException(file.name() + ": has no readable rows"));
    if (first.cells().size() > 2
        && IntStream.range(0, first.cells().size())
            .allMatch(i -> first.cells().get(i).equals(String.valueOf(i)))) {
      throw new ConfigException(
          "%s:%d: 0, 1, 2 may be data, or the header that pandas writes; put a row of names in its place or above it"
              .formatted(file.name(), first.line()));
    }
    if (first.cells().stream().allMatch(SavedTable::isValue)) {
      List<String> positions =
          IntStream.rangeClosed(1, first.cells().size()).mapToObj(i -> "column_" + i).toList();
      return new SavedTable(file, new Header(first.separator(), skipped, positions), 0);
    }
    return new SavedTable(file, first, 0);
  }

  /** Returns whether a cell is a number, a missing one, or a truth value. */
  public static boolean isValue(String cell) {
    return SavedNumbers.isNumber(cell)
        || SavedNumbers.isMissing(cell)
        || cell.matches("(?i)true|false");
  }

  /**
   * Returns the line of the first row with several cells, or 0 if a value lies in or above it. A
   * title has only its first cell.
   */
  private static long lineBelowTitle(List<Header> rows) {
    long line =
        rows.stream()
            .filter(row -> row.cells().stream().skip(1).anyMatch(cell -> !cell.isEmpty()))
            .mapToLong(Header::line)
            .min()
            .orElse(0);
    boolean hasValue =
        rows.stream()
            .filter(row -> row.line() <= line)
            .flatMap(row -> row.cells().stream())
            .anyMatch(cell -> !cell.isEmpty() && isValue(cell));
    return hasValue ? 0 : line;
  }

  /** Finds the header that has a column with one of the {@link ColumnName#key keys}. */
  public static SavedTable withAnyOf(SavedText file, List<String> keys) throws IOException {
    List<Header> rows = candidates(file.head());
    String key =
        keys.stream()
            .filter(wanted ->
                rows.stream().anyMatch(row -> row.cells().stream().anyMatch(hasKey(wanted))))
            .findFirst()
            .orElse(keys.get(0));
    return of(file, rows, hasKey(key), "has no header with a column '%s'".formatted(key));
  }

  private static Predicate<String> hasKey(String key) {
    return cell -> ColumnName.of(cell).key().equals(key);
  }

  private static SavedTable of(
      SavedText file, List<Header> rows, Predicate<String> named, String absent) {
    Header header = findHeader(rows, named).orElseThrow(() -> missing(file, absent, rows));
    int[] indexes =
        IntStream.range(0, header.cells().size())
            .filter(i -> named.test(header.cells().get(i)))
            .toArray();
    if (indexes.length > 1) {
      throw new ConfigException(
          "%s:%d: %d columns are named '%s'; rename all but one"
              .formatted(
                  file.name(), header.line(), indexes.length, header.cells().get(indexes[0])));
    }
    return new SavedTable(file, header, indexes[0]);
  }

  /** Finds the header in the first lines of a table that is still arriving. */
  public static Optional<Header> findHeader(String head, Predicate<String> named)
      throws IOException {
    return findHeader(candidates(head), named);
  }

  private static Optional<Header> findHeader(List<Header> rows, Predicate<String> named) {
    List<Header> matches =
        rows.stream().filter(row -> row.cells().stream().anyMatch(named)).toList();
    // A title may equal the column's name, but it has only one cell.
    return matches.stream()
        .filter(row -> row.width() > 1)
        .min(Comparator.comparingLong(Header::line).thenComparingLong(row -> -row.width()))
        .filter(row ->
            row.line() == matches.stream().mapToLong(Header::line).min().orElse(0)
                || isFirstWide(row, rows))
        .or(() ->
            matches.stream()
                .min(
                    Comparator.comparingLong(Header::line)
                        .thenComparingInt(row -> -row.cells().size())))
        // A file with one column has no separator, so its texts may hold commas without quotes.
        .map(row ->
            row.cells().size() == 1
                ? new Header(CsvRecords.NO_SEPARATOR, row.line(), row.cells())
                : row);
  }

  /** Returns whether a row begins a table: those above it have one cell, and the next has more. */
  private static boolean isFirstWide(Header row, List<Header> rows) {
    List<Header> same =
        rows.stream().filter(other -> other.separator() == row.separator()).toList();
    int index = same.indexOf(row);
    return same.stream().limit(index).allMatch(above -> above.width() == 1)
        && index + 1 < same.size()
        && same.get(index + 1).cells().size() == row.cells().size();
  }

  /** Returns a column's name without the differences of case and of Unicode's forms. */
  public static String folded(String name) {
    return Normalizer.normalize(name, Normalizer.Form.NFKC).strip().toLowerCase(Locale.ROOT);
  }

  private static List<Header> candidates(String head) throws IOException {
    String declared = CsvRecords.declaredSeparator(head);
    String separators = declared.isEmpty() ? SEPARATORS : declared;
    List<Header> rows = new ArrayList<>();
    for (int i = 0; i < separators.length(); i++) {
      char separator = separators.charAt(i);
      try (CsvRecords records = new CsvRecords("", new StringReader(head), separator)) {
        for (int row = 0; row < MAX_ROWS_TO_HEADER; row++) {
          List<String> cells = records.next();
          if (cells == null) {
            break;
          }
          rows.add(new Header(separator, records.line(), cells));
        }
      } catch (ConfigException malformed) {
        // Either this is not the separator, or the fault is reported when all rows are read.
      }
    }
    return rows;
  }

  private static ConfigException missing(SavedText file, String absent, List<Header> rows) {
    // Decimal commas may split a row of data into more cells than its header has.
    Optional<Header> likeliest =
        rows.stream()
            .filter(row -> row.width() > 1 && isFirstWide(row, rows))
            .min(Comparator.comparingLong(Header::line).thenComparingLong(row -> -row.width()))
            .or(() ->
                rows.stream()
                    .max(
                        Comparator.comparingLong(Header::width)
                            .thenComparingLong(row -> -row.line())));
    String found =
        likeliest
            .map(row ->
                "line %d has %s"
                    .formatted(
                        row.line(),
                        row.cells().stream()
                            .limit(MAX_LISTED)
                            .map(Excerpt::of)
                            .collect(Collectors.joining(", "))))
            .orElse("it has no readable rows");
    return new ConfigException("%s: %s; %s".formatted(file.name(), absent, found));
  }

  /** The file's name in messages. */
  public String name() {
    return file.name();
  }

  /** The character between the cells. */
  public char separator() {
    return header.separator();
  }

  /** The index of the column by which the header was found. */
  public int foundColumn() {
    return column;
  }

  /** Returns the index of the column with the first of the {@link ColumnName#key keys} present. */
  public OptionalInt indexOf(List<String> keys) {
    return keys.stream()
        .flatMapToInt(key ->
            IntStream.range(0, columns().size()).filter(i -> hasKey(key).test(columns().get(i))))
        .findFirst();
  }

  /** The names of the columns. */
  public List<String> columns() {
    return header.cells();
  }

  /** Opens the rows. They can be read many times. */
  public Cursor open() throws IOException {
    CsvRecords records = new CsvRecords(file.name(), file.open(), header.separator());
    return new Cursor() {
      @Override
      public @Nullable Row next() throws IOException {
        for (List<String> cells = records.next(); cells != null; cells = records.next()) {
          Row row = header.row(file.name(), records.line(), cells);
          if (row != null) {
            return row;
          }
        }
        return null;
      }

      @Override
      public void close() throws IOException {
        records.close();
      }
    };
  }
}
