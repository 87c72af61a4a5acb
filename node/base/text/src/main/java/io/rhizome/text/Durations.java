// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Durations as people write them: {@code 250ms}, {@code 10s}, {@code 5m}, {@code 24h}, {@code 7d}.
 */
public final class Durations {
  private static final Pattern FORM = Pattern.compile("([0-9]{1,9})\\s*(us|ms|s|m|h|d)");

  private Durations() {}

  /** Reads a duration of at least a millisecond; empty if the text is none. */
  public static Optional<Duration> parse(String text) {
    return parseAny(text).filter(duration -> duration.toMillis() > 0);
  }

  /** Reads a duration that may also be 0 or some {@code us}, as in simulations. */
  public static Optional<Duration> parseAny(String text) {
    Matcher form = FORM.matcher(text);
    if (!form.matches()) {
      return Optional.empty();
    }
    Duration unit =
        switch (form.group(2)) {
          case "us" -> Duration.ofNanos(1_000);
          case "ms" -> Duration.ofMillis(1);
          case "s" -> Duration.ofSeconds(1);
          case "m" -> Duration.ofMinutes(1);
          case "h" -> Duration.ofHours(1);
          default -> Duration.ofDays(1);
        };
    return Optional.of(unit.multipliedBy(Long.parseLong(form.group(1))));
  }
}
