// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.Printable;
import java.io.PrintWriter;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Writes CSV (RFC 4180) in which a spreadsheet evaluates no text as a formula. */
public final class CsvWriter {
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?[.,]?[0-9][0-9.,]*([eE][+-]?[0-9]+)?%?");
  private static final Pattern FORMULA = Pattern.compile("\\s*[=+@-]");
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\t\n]]");
  private static final Pattern SPACE = Pattern.compile(" ");

  private static final int USUAL_CELL_CHARACTERS = 16;

  /** The kinds of characters, as bits. A digit has none. */
  private static final int POINT = 1;

  private static final int OTHER_PRINTABLE = 2;
  private static final int UNPRINTABLE = 4;

  /** Spreadsheets split at semicolons and tabs too, depending on their settings. */
  private static final int NEEDS_QUOTES = 8;

  /** The kinds of ASCII. A lookup avoids branches that the processor would mispredict. */
  private static final int[] KINDS = IntStream.range(0, 128).map(CsvWriter::kindOf).toArray();

  private CsvWriter() {}

  private static int kindOf(int ascii) {
    if (ascii >= '0' && ascii <= '9') {
      return 0;
    }
    int kind = ascii == '.' ? POINT : ascii < ' ' || ascii > '~' ? UNPRINTABLE : OTHER_PRINTABLE;
    return "\",;\t\n".indexOf(ascii) >= 0 ? kind | NEEDS_QUOTES : kind;
  }

  /** Returns the kinds of a text's characters from an index on. Beyond ASCII, all count as DEL. */
  private static int kindsIn(String text, int from) {
    int kinds = 0;
    for (int i = from; i < text.length(); i++) {
      kinds |= KINDS[Math.min(text.charAt(i), KINDS.length - 1)];
    }
    return kinds;
  }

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
   * Returns true for printable ASCII that cannot begin a formula, or has only digits and points
   * after a minus and a digit. Most cells are such, and matching millions of them against the
   * patterns takes seconds.
   */
  private static boolean isHarmless(String text) {
    char first = text.isEmpty() ? '0' : text.charAt(0);
    if (first == '-') {
      return text.length() > 1 && text.charAt(1) != '.' && (kindsIn(text, 1) & ~POINT) == 0;
    }
    return (kindsIn(text, 0) & UNPRINTABLE) == 0
        && first != ' '
        && first != '='
        && first != '+'
        && first != '@';
  }

  private static String quote(String cell) {
    return (kindsIn(cell, 0) & NEEDS_QUOTES) == 0 ? cell : '"' + cell.replace("\"", "\"\"") + '"';
  }
}
