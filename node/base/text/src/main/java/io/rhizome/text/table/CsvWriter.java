// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.Printable;
import java.io.PrintWriter;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes CSV (RFC 4180) in which a spreadsheet evaluates no text as a formula. */
public final class CsvWriter {
  /** Spreadsheets split at semicolons and tabs too, depending on their settings. */
  private static final Pattern QUOTED = Pattern.compile("[\",;\t\n]");

  private static final Pattern NUMBER =
      Pattern.compile("[+-]?[.,]?[0-9][0-9.,]*([eE][+-]?[0-9]+)?%?");
  private static final Pattern FORMULA = Pattern.compile("\\s*[=+@-]");
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\t\n]]");
  private static final Pattern SPACE = Pattern.compile(" ");

  private CsvWriter() {}

  /** Prints a row of cells that {@link #text} or {@link #values} made. */
  public static void row(PrintWriter out, List<String> cells) {
    // A command's println would escape the line breaks within cells.
    out.print(cells.stream().map(CsvWriter::quote).collect(Collectors.joining(",")));
    out.println();
  }

  /** Keeps a user's text, but for a terminal's control codes and an apostrophe before a formula. */
  public static String text(String text) {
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
    return SPACE.splitAsStream(values).allMatch(value -> NUMBER.matcher(value).matches())
        ? values
        : text(Printable.escape(values));
  }

  private static String quote(String cell) {
    return QUOTED.matcher(cell).find() ? '"' + cell.replace("\"", "\"\"") + '"' : cell;
  }
}
