// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedRows;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Tells the header of an edge list or of a table of contacts from its first link. */
final class GraphHeader {
  /** The keys of the columns for the two ends of a link. */
  static final List<String> ONE =
      List.of(
          "source",
          "from",
          "src",
          "origin",
          "fromnodeid",
          "sourceid",
          "fromnode",
          "fromsite",
          "node1",
          "nodea",
          "site1",
          "sitea",
          "id1",
          "u",
          "i");

  static final List<String> OTHER =
      List.of(
          "target",
          "to",
          "dst",
          "dest",
          "destination",
          "tonodeid",
          "targetid",
          "tonode",
          "tosite",
          "node2",
          "nodeb",
          "site2",
          "siteb",
          "id2",
          "v",
          "j");

  /** Sites often have these names too. */
  private static final Pattern AMBIGUOUS = Pattern.compile("(node|site|id)[12ab]|[uvij]|origin");

  private GraphHeader() {}

  /**
   * Returns the header, or null if the table has none.
   *
   * @param first the first rows
   */
  static @Nullable Row find(SavedRows rows, List<Row> first) throws IOException {
    // Below a title, only two known names tell a header from a link.
    Row row =
        first.stream()
            .limit(SavedTable.MAX_ROWS_TO_HEADER)
            .takeWhile(each ->
                each.line() == first.get(0).line() || isTitle(first.get(0)) || !isAmbiguous(each))
            .filter(each -> hasKey(each, ONE) && hasKey(each, OTHER))
            .findFirst()
            .orElse(first.get(0));
    if (row.cells().stream().skip(1).anyMatch(LinkFields::isKnown)
        && (row.cells().size() > 2 || hasKey(row, ONE) || hasKey(row, OTHER))) {
      return row;
    }
    if (!hasKey(row, ONE) || (isAmbiguous(row) && !hasKey(row, OTHER))) {
      return null;
    }
    // A line such as "source,a" or "node1,node2" is a link if other lines name one of these sites.
    boolean mayBeLink = isAmbiguous(row) || !hasKey(row, OTHER);
    return mayBeLink && (first.size() == 1 || isNamedElsewhere(rows, row)) ? null : row;
  }

  /**
   * Refuses the first row of a file without a known header if it may be a header all the same. Its
   * names would become two sites with users and without a path to the others.
   */
  static void requireLink(SavedRows rows, List<Row> first) throws IOException {
    Row row = first.get(0);
    List<String> cells = row.cells();
    boolean hasValue =
        cells.stream().anyMatch(cell -> SavedNumbers.isNumber(cell) || cell.startsWith("{"));
    if (first.size() > 1 && cells.size() > 1 && !hasValue && !isNamedElsewhere(rows, row)) {
      throw new InputException(
          "%s:%d: %s and %s appear in no other line, so this may be a header; name its columns source and target, or put such a header above it"
              .formatted(
                  rows.file().name(),
                  row.line(),
                  Excerpt.of(cells.get(0)),
                  Excerpt.of(cells.get(1))));
    }
  }

  private static boolean isNamedElsewhere(SavedRows rows, Row row) throws IOException {
    List<String> ends = row.cells().stream().filter(cell -> !cell.isEmpty()).limit(2).toList();
    try (SavedTable.Cursor cursor = rows.open()) {
      for (Row other = cursor.next(); other != null; other = cursor.next()) {
        if (!other.cells().equals(row.cells()) && other.cells().stream().anyMatch(ends::contains)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isTitle(Row row) {
    return row.cells().stream().filter(cell -> !cell.isEmpty()).count() == 1;
  }

  private static boolean isAmbiguous(Row row) {
    return row.cells().stream()
        .anyMatch(cell -> AMBIGUOUS.matcher(ColumnName.of(cell).key()).matches());
  }

  static boolean hasKey(Row row, List<String> keys) {
    return row.cells().stream().anyMatch(cell -> keys.contains(ColumnName.of(cell).key()));
  }
}
