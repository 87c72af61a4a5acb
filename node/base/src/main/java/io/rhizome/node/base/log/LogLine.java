// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.log;

import io.rhizome.text.Printable;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The format of a kept line. Values, which may come from anywhere, stand between marks: {@code
 * pipeline «door» runs here}. A bug report takes only the text outside them, which is the code's.
 */
public final class LogLine {
  /** Begins the further lines of an event, such as the frames of a stack trace. */
  private static final String INDENT = "    ";

  private static final int MAX_CHARS = 2_000;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final Pattern START = Pattern.compile("[\\d-]{10}T[\\d:.]{12}Z |" + INDENT);

  /** The value of a line that was cut has no closing mark. */
  private static final Pattern VALUE = Pattern.compile("«[^»]*»?");

  private LogLine() {}

  /** Returns the first line of an event. Its text must have its values {@link #mark marked}. */
  public static String of(Instant time, String level, String source, String text) {
    return bounded(TIME.format(time) + " " + level + " " + source + ": " + text);
  }

  /** Returns a further line of an event. */
  public static String further(String text) {
    return bounded(INDENT + text);
  }

  /** Marks a text as a value. */
  public static String mark(String value) {
    return "«" + cut(value).replace('«', '<').replace('»', '>') + "»";
  }

  /** Returns a line as an operator reads it. */
  public static String withValues(String line) {
    return line.replace("«", "").replace("»", "");
  }

  /** Returns a line with {@code {}} for each value; empty if the line is damaged. */
  public static Optional<String> withoutValues(String line) {
    String text = VALUE.matcher(line).replaceAll("{}");
    boolean intact =
        START.matcher(line).lookingAt()
            && !text.contains("»")
            && Printable.firstControl(line).isEmpty();
    return intact ? Optional.of(text) : Optional.empty();
  }

  private static String bounded(String line) {
    // Escapes make a line longer, and the last cut may split a surrogate pair.
    return Printable.escape(cut(Printable.escape(cut(line))));
  }

  private static String cut(String text) {
    return text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "..." : text;
  }
}
