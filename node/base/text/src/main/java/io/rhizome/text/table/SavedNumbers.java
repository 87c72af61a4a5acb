// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import com.fasterxml.jackson.core.io.NumberInput;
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

  private static final Pattern TOO_LARGE =
      Pattern.compile("(?i)[+−-]?(inf(inity)?|[0-9.,]+e\\+?[0-9]{3,})");

  private static final Pattern WITH_POINT = pattern("\\.", ",");
  private static final Pattern WITH_COMMA = pattern(",", "\\.");
  private static final Pattern GROUPING = Pattern.compile("[ '’\u00a0\u202f]");

  private final String file;
  private final char separator;
  private boolean provesPoint;
  private boolean provesComma;

  /** True once a cell was observed whose mark may be decimal or separate thousands. */
  private boolean hasUnclear;

  /** A cell that was read with a decimal point without proof. */
  private @Nullable String assumedPoint;

  /** The ways in which a cell can be read. */
  private enum Form {
    /** Digits without a mark. */
    WHOLE,
    POINT,
    COMMA,
    /** A number in both forms, such as {@code 1.234}. */
    UNCLEAR,
    NO_NUMBER
  }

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
    return formOf(cell) != Form.NO_NUMBER;
  }

  private static Form formOf(String cell) {
    Form simple = simpleFormOf(cell);
    if (simple != null) {
      return simple;
    }
    boolean point = WITH_POINT.matcher(cell).matches();
    if (point != WITH_COMMA.matcher(cell).matches()) {
      return point ? Form.POINT : Form.COMMA;
    }
    if (!point) {
      return Form.NO_NUMBER;
    }
    return cell.contains(".") || cell.contains(",") ? Form.UNCLEAR : Form.WHOLE;
  }

  /**
   * Returns the form of digits with at most a minus and one mark between them, and null for any
   * other cell. Most cells are such, and matching millions of them against the patterns takes
   * seconds.
   */
  private static @Nullable Form simpleFormOf(String cell) {
    int first = cell.startsWith("-") ? 1 : 0;
    int mark = -1;
    for (int i = first; i < cell.length(); i++) {
      char next = cell.charAt(i);
      if (next < '0' || next > '9') {
        if ((next != '.' && next != ',') || mark >= 0 || i == first) {
          return null;
        }
        mark = i;
      }
    }
    if (mark < 0) {
      return cell.length() > first ? Form.WHOLE : null;
    }
    if (cell.length() - mark == ".000".length() && mark - first <= 3 && cell.charAt(first) != '0') {
      return Form.UNCLEAR;
    }
    return cell.charAt(mark) == '.' ? Form.POINT : Form.COMMA;
  }

  /** Learns from a cell which form the file uses. Returns false if the cell is no number. */
  public boolean observe(String cell) {
    Form form = formOf(cell);
    provesPoint |= form == Form.POINT;
    provesComma |= form == Form.COMMA;
    hasUnclear |= form == Form.UNCLEAR;
    return form != Form.NO_NUMBER;
  }

  /** Returns true if {@link #parse} surely takes each number that was observed. */
  public boolean areAllClear() {
    return !hasUnclear || provesPoint != provesComma;
  }

  /**
   * Returns a cell's value.
   *
   * @param what the column or field, for messages
   * @throws ConfigException if the cell is no number, or the file does not tell which one
   */
  public double parse(String cell, long line, String what) {
    return NumberInput.parseDouble(toPlain(cell, line, what), /* useFastParser= */ true);
  }

  /**
   * Like {@link #parse}, but returns the digits with a decimal point and no other separator. A
   * reader that has only one pass observes each cell just before this call.
   */
  public String toPlain(String cell, long line, String what) {
    Form simple = simpleFormOf(cell);
    if (simple == Form.WHOLE || simple == Form.POINT) {
      return cell;
    }
    if (assumedPoint != null && provesComma) {
      throw refusal(
          line,
          what,
          cell,
          "has a decimal comma, so %s above it is unclear; save the file with a decimal point"
              .formatted(Excerpt.of(assumedPoint)));
    }
    Form form = simple == null ? formOf(cell) : simple;
    if (form == Form.NO_NUMBER) {
      String cause =
          TOO_LARGE.matcher(cell).matches()
              ? "is too large; write a number below 1e100"
              : "is not a number; write one such as 12.5";
      throw refusal(line, what, cell, cause);
    }
    boolean point = form == Form.UNCLEAR ? usesPoint(cell, line, what) : form != Form.COMMA;
    String plain = simple == null ? GROUPING.matcher(cell).replaceAll("").replace('−', '-') : cell;
    return point ? plain.replace(",", "") : plain.replace(".", "").replace(',', '.');
  }

  private boolean usesPoint(String cell, long line, String what) {
    if (provesPoint != provesComma) {
      return provesPoint;
    }
    // Programs that write decimal commas separate cells with semicolons, and never with commas.
    if (!provesPoint && (separator == ',' || (separator != ';' && cell.contains(".")))) {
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
    return cell.isEmpty() || (endsInLetter(cell) && MISSING.matcher(cell).matches());
  }

  private static boolean endsInLetter(String cell) {
    return Character.isLetter(cell.charAt(cell.length() - 1));
  }
}
