// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** An inclusive range of seeds, written {@code 7} or {@code 1..30}. */
record Seeds(long first, long last) {
  private static final Pattern FORM = Pattern.compile("(\\d{1,18})(?:\\.\\.(\\d{1,18}))?");

  LongStream all() {
    return LongStream.rangeClosed(first, last);
  }

  /** Parses the value of {@code --seeds}. */
  static final class Converter implements ITypeConverter<Seeds> {
    @Override
    public Seeds convert(String text) {
      Matcher matcher = FORM.matcher(text);
      if (!matcher.matches()) {
        throw new TypeConversionException("expected seeds such as 7 or 1..30, not '" + text + "'");
      }
      long first = Long.parseLong(matcher.group(1));
      long last = matcher.group(2) == null ? first : Long.parseLong(matcher.group(2));
      if (last < first) {
        throw new TypeConversionException("write the lower seed first: " + last + ".." + first);
      }
      return new Seeds(first, last);
    }
  }
}
