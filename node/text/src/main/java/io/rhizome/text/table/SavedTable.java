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
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A table with a header, as spreadsheets save it. The header is the first row that has the wanted
 * column, which also tells the separator. Rows above it, such as a title, are skipped.
 */
public final class SavedTable {
  private static final String SEPARATORS = ",;\t|";

  /** No text has this character, so each row is one cell. */
  private static final char NO_SEPARATOR = 0;

  private static final Pattern DECLARED =
      Pattern.compile("\"?sep=(.)\"?[\r\n]", Pattern.CASE_INSENSITIVE);
  private static final int MAX_ROWS_TO_HEADER = 20;
  private static final int MAX_LISTED = 12;

  private final SavedText file;
  private final Candidate header;
  private final int column;

  /** A row near the start, as it reads with one of the separators. */
  private record Candidate(char separator, long line, List<String> cells) {
    long width() {
      return cells.stream().filter(cell -> !cell.isEmpty()).count();
    }
  }

  private SavedTable(SavedText file, Candidate header, int column) {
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
  }

  /**
   * Finds the header that has a column of this name; case matters only if it must.
   *
   * @param absent the message if there is no such header
   */
  public static SavedTable withColumn(SavedText file, String column, String absent)
      throws IOException {
    List<Candidate> rows = candidates(file);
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
    long skipped = DECLARED.matcher(file.head()).lookingAt() ? 1 : 0;
    List<Candidate> rows = candidates(file).stream().filter(row -> row.line() > skipped).toList();
    long firstLine = lineBelowTitle(rows);
    Candidate first =
        rows.stream()
            .filter(row -> row.line() >= firstLine)
            .min(
                Comparator.comparingLong(Candidate::line)
                    .thenComparingInt(
                        row ->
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
      return new SavedTable(file, new Candidate(first.separator(), skipped, positions), 0);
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
  private static long lineBelowTitle(List<Candidate> rows) {
    long line =
        rows.stream()
            .filter(row -> row.cells().stream().skip(1).anyMatch(cell -> !cell.isEmpty()))
            .mapToLong(Candidate::line)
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
    List<Candidate> rows = candidates(file);
    String key =
        keys.stream()
            .filter(
                wanted ->
                    rows.stream().anyMatch(row -> row.cells().stream().anyMatch(hasKey(wanted))))
            .findFirst()
            .orElse(keys.get(0));
    return of(file, rows, hasKey(key), "has no header with a column '%s'".formatted(key));
  }

  private static Predicate<String> hasKey(String key) {
    return cell -> ColumnName.of(cell).key().equals(key);
  }

  private static SavedTable of(
      SavedText file, List<Candidate> rows, Predicate<String> named, String absent) {
    List<Candidate> matches =
        rows.stream().filter(row -> row.cells().stream().anyMatch(named)).toList();
    // A title may equal the column's name, but it has only one cell.
    Candidate header =
        matches.stream()
            .filter(row -> row.width() > 1)
            .min(Comparator.comparingLong(Candidate::line).thenComparingLong(row -> -row.width()))
            .filter(
                row ->
                    row.line() == matches.stream().mapToLong(Candidate::line).min().orElse(0)
                        || isFirstWide(row, rows))
            .or(
                () ->
                    matches.stream()
                        .min(
                            Comparator.comparingLong(Candidate::line)
                                .thenComparingInt(row -> -row.cells().size())))
            .orElseThrow(() -> missing(file, absent, rows));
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
    // A file with one column has no separator, so its texts may hold commas without quotes.
    char separator = header.cells().size() == 1 ? NO_SEPARATOR : header.separator();
    return new SavedTable(
        file, new Candidate(separator, header.line(), header.cells()), indexes[0]);
  }

  /** Returns whether a row begins a table: those above it have one cell, and the next has more. */
  private static boolean isFirstWide(Candidate row, List<Candidate> rows) {
    List<Candidate> same =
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

  private static List<Candidate> candidates(SavedText file) throws IOException {
    String head = file.head();
    Matcher declared = DECLARED.matcher(head);
    String separators = declared.lookingAt() ? declared.group(1) : SEPARATORS;
    List<Candidate> rows = new ArrayList<>();
    for (int i = 0; i < separators.length(); i++) {
      char separator = separators.charAt(i);
      try (CsvRecords records = new CsvRecords(file.name(), new StringReader(head), separator)) {
        for (int row = 0; row < MAX_ROWS_TO_HEADER; row++) {
          List<String> cells = records.next();
          if (cells == null) {
            break;
          }
          rows.add(new Candidate(separator, records.line(), cells));
        }
      } catch (ConfigException malformed) {
        // Either this is not the separator, or the fault is reported when all rows are read.
      }
    }
    return rows;
  }

  private static ConfigException missing(SavedText file, String absent, List<Candidate> rows) {
    Optional<Candidate> widest =
        rows.stream()
            .max(Comparator.comparingLong(Candidate::width).thenComparingLong(row -> -row.line()));
    String found =
        widest
            .map(
                row ->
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
        .flatMapToInt(
            key ->
                IntStream.range(0, columns().size())
                    .filter(i -> hasKey(key).test(columns().get(i))))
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
          // Tables that were joined repeat their header.
          boolean repeated = cells.size() > 1 && cells.equals(header.cells());
          if (records.line() > header.line() && !repeated) {
            return row(records.line(), cells);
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

  private Row row(long line, List<String> cells) {
    int width = columns().size();
    if (cells.stream().skip(width).anyMatch(cell -> !cell.isEmpty())) {
      throw new ConfigException(
          "%s:%d: has %d cells, but the header has %d; put a text that holds %s into quotes"
              .formatted(
                  file.name(),
                  line,
                  cells.size(),
                  width,
                  header.separator() == '\t' ? "a tab" : "'" + header.separator() + "'"));
    }
    List<String> padded =
        IntStream.range(0, width).mapToObj(i -> i < cells.size() ? cells.get(i) : "").toList();
    return new Row(line, padded);
  }
}
