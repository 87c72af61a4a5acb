// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.util.Locale;
import java.util.OptionalInt;

/** Text that users wrote, made safe for a terminal, a log or a table. */
public final class Printable {
  private Printable() {}

  /**
   * The text in one line: each character that would end the line, move the cursor or reorder its
   * neighbours is written as an escape, such as {@code \n} or {@code \u001b}.
   */
  public static String escape(String text) {
    if (firstControl(text).isEmpty()) {
      return text;
    }
    StringBuilder escaped = new StringBuilder(text.length() + 16);
    text.codePoints()
        .forEach(point -> {
          if (isControl(point)) {
            escaped.append(escapeOf(point));
          } else {
            escaped.appendCodePoint(point);
          }
        });
    return escaped.toString();
  }

  /** The first character that {@link #escape} would write as an escape. */
  public static OptionalInt firstControl(String text) {
    return text.codePoints().filter(Printable::isControl).findFirst();
  }

  private static boolean isControl(int point) {
    return switch (Character.getType(point)) {
      case Character.CONTROL,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.SURROGATE ->
          true;
      // The other format characters join letters and emoji, and belong to the text.
      case Character.FORMAT -> reorders(point);
      default -> false;
    };
  }

  /** Returns a word as a printed command must have it, so that a shell takes it as it is. */
  public static String shellWord(String word) {
    return word.matches("[\\w.:/-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /** True if the character changes the direction in which its neighbours are shown. */
  private static boolean reorders(int point) {
    return point == 0x061c
        || point == 0x200e
        || point == 0x200f
        || (point >= 0x202a && point <= 0x202e)
        || (point >= 0x2066 && point <= 0x2069);
  }

  private static String escapeOf(int point) {
    return switch (point) {
      case '\n' -> "\\n";
      case '\r' -> "\\r";
      case '\t' -> "\\t";
      default -> String.format(Locale.ROOT, "\\u%04x", point);
    };
  }
}
