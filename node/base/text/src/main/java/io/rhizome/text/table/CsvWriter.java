// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.Printable;
import java.io.PrintWriter;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes CSV (RFC 4180) in which a spreadsheet evaluates no text as a formula. */
public final class CsvWriter {
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?[.,]?[0-9][0-9.,]*([eE][+-]?[0-9]+)?%?");
  private static final Pattern FORMULA = Pattern.compile("\\s*[=+@-]");
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\t\n]]");
  private static final Pattern SPACE = Pattern.compile(" ");

  private static final int USUAL_CELL_CHARACTERS = 16;

  private CsvWriter() {}

  /** Prints a row of cells that {@link #text} or {@link #values} made. */
  public static void row(PrintWriter out, List<String> cells) {
    StringBuilder row = new StringBuilder(USUAL_CELL_CHARACTERS * cells.size());
    for (int i = 0; i < cells.size(); i++) {
      row.append(i == 0 ? "" : ",").append(quote(cells.get(i)));
    }
    // A command's println would escape the line breaks within cells, and flush each row.
    out.print(row.append(System.lineSeparator()));
  }

  /** Keeps a user's text, but for a terminal's control codes and an apostrophe before a formula. */
  public static String text(String text) {
    if (isHarmless(text)) {
      return text;
    }
    String shown =
        CONTROL
            .matcher(text.replace("\r\n", "\n"))
            .replaceAll(found -> Matcher.quoteReplacement(Printable.escape(found.group())));
    return FORMULA.matcher(shown).lookingAt() && !NUMBER.matcher(shown).matches()
        ? "'" + shown
        : shown;
  }

  /** Puts a node's text on one line. A list of numbers, such as a vector, stays as it is. */
  public static String values(String values) {
    return isHarmless(values)
            || SPACE.splitAsStream(values).allMatch(value -> NUMBER.matcher(value).matches())
        ? values
        : text(Printable.escape(values));
  }

  /**
   * Returns true for printable ASCII that cannot begin a formula, or has only digits and one point
   * after a minus. Most cells are such, and matching millions of them against the patterns takes
   * seconds.
   */
  private static boolean isHarmless(String text) {
    int points = 0;
    int others = 0;
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next < ' ' || next > '~') {
        return false;
      }
      points += next == '.' ? 1 : 0;
      others += next != '.' && (next < '0' || next > '9') ? 1 : 0;
    }
    char first = text.isEmpty() ? '0' : text.charAt(0);
    return first == '-'
        ? others == 1 && points <= 1 && text.length() > others + points
        : first != ' ' && first != '=' && first != '+' && first != '@';
  }

  /** Spreadsheets split at semicolons and tabs too, depending on their settings. */
  private static String quote(String cell) {
    for (int i = 0; i < cell.length(); i++) {
      char next = cell.charAt(i);
      if (next == '"' || next == ',' || next == ';' || next == '\t' || next == '\n') {
        return '"' + cell.replace("\"", "\"\"") + '"';
      }
    }
    return cell;
  }
}
