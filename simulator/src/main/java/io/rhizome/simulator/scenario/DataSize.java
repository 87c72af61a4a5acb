// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.text.Excerpt;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A size, written {@code 512}, {@code 10KB}, {@code 1.5GB} or {@code 64MiB}. */
public record DataSize(long bytes) {
  private static final Pattern FORM =
      Pattern.compile("(\\d{1,13}(?:\\.\\d{1,9})?) ?(?:([kKMGT])(i?)B|B)?");
  private static final double MAX_BYTES = 1e15;

  static DataSize parse(String text) {
    Matcher form = FORM.matcher(text.strip());
    double bytes = Double.NaN;
    if (form.matches()) {
      double base = "i".equals(form.group(3)) ? 1024 : 1000;
      bytes = Double.parseDouble(form.group(1)) * StrictMath.pow(base, power(form.group(2)));
    }
    SetupFields.require(
        bytes <= MAX_BYTES,
        Excerpt.of(text) + " is not a size; write for example 10KB, 1.5GB or 64MiB");
    return new DataSize(Math.round(bytes));
  }

  /** Returns 1 for the prefix K, 2 for M and so on, and 0 for none. */
  static int power(@Nullable String prefix) {
    return prefix == null ? 0 : "KMGT".indexOf(prefix.toUpperCase(Locale.ROOT)) + 1;
  }
}
