// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import com.google.errorprone.annotations.FormatMethod;
import io.rhizome.text.Printable;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.Arrays;
import java.util.Locale;

/**
 * A command's standard output or error. Escapes control characters in {@code println} lines and
 * {@code printf} arguments, because they may come from users, other nodes or models.
 *
 * <p>{@code print} does not escape. Use it for prepared text, such as coloured help or YAML.
 */
public final class TerminalWriter extends PrintWriter {
  public TerminalWriter(Writer out) {
    super(out, true);
  }

  @Override
  public void println(String line) {
    super.println(Printable.escape(line));
  }

  /** Prints each line of a JSON document, and anything else as one line. */
  @Override
  public void println(Object value) {
    if (value instanceof Json.Document json) {
      json.text().lines().forEach(this::println);
    } else {
      println(String.valueOf(value));
    }
  }

  @Override
  @FormatMethod
  public PrintWriter format(String format, Object... arguments) {
    return format(Locale.ROOT, format, arguments);
  }

  @Override
  public PrintWriter format(Locale locale, String format, Object... arguments) {
    return super.format(
        locale,
        format,
        Arrays.stream(arguments)
            .map(each -> each instanceof String text ? Printable.escape(text) : each)
            .toArray());
  }
}
