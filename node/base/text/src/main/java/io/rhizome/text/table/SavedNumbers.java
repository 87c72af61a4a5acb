// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of one table, written with a decimal point or a decimal comma. A value such as {@code
 * 1,234} can be either, so the reader first shows all values to {@link #observe}.
 */
public final class SavedNumbers {
  /** The ways in which pandas, R and spreadsheets write a missing number. */
  private static final Pattern MISSING = Pattern.compile("(?i)|nan|na|n/a|#n/a|null|none");

  private static final Pattern WITH_POINT = pattern("\\.", ",");
  private static final Pattern WITH_COMMA = pattern(",", "\\.");
  private static final Pattern GROUPING = Pattern.compile("[ '’\u00a0\u202f]");

  private final String file;
  private final char separator;
  private @Nullable String provesPoint;
  private @Nullable String provesComma;

  /** A cell that was read with a decimal point without proof. */
  private @Nullable String assumedPoint;

  /** Prepares for a file whose cells are divided by the separator. */
  public SavedNumbers(String file, char separator) {
    this.file = file;
    this.separator = separator;
  }

  private static Pattern pattern(String decimal, String group) {
    return Pattern.compile(
        "[+−-]?(([0-9]+|[1-9][0-9]{0,2}([%s '’\u00a0\u202f][0-9]{3}){1,6})(%s[0-9]*)?|%2$s[0-9]+)([eE](-[0-9]{1,3}|\\+?0?[0-9]{1,2}))?"
            .formatted(group, decimal));
  }

  /** Returns whether the text is a number in either form. */
  public static boolean isNumber(String cell) {
    return isPlain(cell)
        || WITH_POINT.matcher(cell).matches()
        || WITH_COMMA.matcher(cell).matches();
  }

  /**
   * Returns true for digits with at most one point that cannot separate thousands. Most cells are
   * such, and matching millions of them against the patterns takes seconds.
   */
  private static boolean isPlain(String cell) {
    int point = cell.indexOf('.');
    for (int i = 0; i < cell.length(); i++) {
      if (i != point && (cell.charAt(i) < '0' || cell.charAt(i) > '9')) {
        return false;
      }
    }
    return point < 0 ? !cell.isEmpty() : point > 0 && cell.length() - point != ".000".length();
  }

  /** Learns from a cell which form the file uses. Ignores a cell that is no number. */
  public void observe(String cell) {
    if (cell.indexOf('.') < 0 && cell.indexOf(',') < 0) {
      return;
    }
    if (isPlain(cell)) {
      provesPoint = cell;
      return;
    }
    boolean point = WITH_POINT.matcher(cell).matches();
    if (point != WITH_COMMA.matcher(cell).matches()) {
      provesPoint = point ? cell : provesPoint;
      provesComma = point ? provesComma : cell;
    }
  }

  /**
   * Returns a cell's value.
   *
   * @param what the column or field, for messages
   * @throws ConfigException if the cell is no number, or the file does not tell which one
   */
  public double parse(String cell, long line, String what) {
    return Double.parseDouble(toPlain(cell, line, what));
  }

  /**
   * Like {@link #parse}, but returns the digits with a decimal point and no other separator. A
   * reader that has only one pass observes each cell just before this call.
   */
  public String toPlain(String cell, long line, String what) {
    if (isPlain(cell)) {
      return cell;
    }
    if (assumedPoint != null && provesComma != null) {
      throw refusal(
          line,
          what,
          cell,
          "has a decimal comma, so %s above it is unclear; save the file with a decimal point"
              .formatted(Excerpt.of(assumedPoint)));
    }
    boolean point = WITH_POINT.matcher(cell).matches();
    boolean comma = WITH_COMMA.matcher(cell).matches();
    if (!point && !comma) {
      throw refusal(line, what, cell, "is not a number; write one such as 12.5");
    }
    if (point && comma && (cell.contains(".") || cell.contains(","))) {
      point = usesPoint(cell, line, what);
    }
    String plain = GROUPING.matcher(cell).replaceAll("").replace('−', '-');
    return point ? plain.replace(",", "") : plain.replace(".", "").replace(',', '.');
  }

  private boolean usesPoint(String cell, long line, String what) {
    if ((provesPoint == null) != (provesComma == null)) {
      return provesPoint != null;
    }
    // Programs that write decimal commas separate cells with semicolons, and never with commas.
    if (provesPoint == null && (separator == ',' || (separator != ';' && cell.contains(".")))) {
      assumedPoint = cell;
      return true;
    }
    throw refusal(
        line,
        what,
        cell,
        "may have decimals or thousands; save the file with commas between cells, a decimal point, and no separator of thousands");
  }

  private ConfigException refusal(long line, String what, String cell, String cause) {
    return new ConfigException(
        "%s:%d: %s %s %s".formatted(file, line, what, Excerpt.of(cell), cause));
  }

  /** Returns whether a cell stands for a missing number. */
  public static boolean isMissing(String cell) {
    return MISSING.matcher(cell).matches();
  }
}
