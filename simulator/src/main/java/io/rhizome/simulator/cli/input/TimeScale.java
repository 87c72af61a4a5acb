// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The unit of the times in a file. */
public enum TimeScale {
  NANOS(1, "ns", "nanoseconds"),
  MICROS(1e3, "us", "μs", "µs", "microseconds"),
  MILLIS(1e6, "ms", "msec", "milliseconds"),
  SECONDS(1e9, "s", "sec", "seconds"),
  MINUTES(6e10, "min", "minutes"),
  HOURS(3.6e12, "h", "hours");

  private final double nanos;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> words;

  TimeScale(double nanos, String... words) {
    this.nanos = nanos;
    this.words = List.of(words);
  }

  /** Reads a unit that a user stated, such as {@code ms}. */
  public static TimeScale parse(String word) {
    return find(word)
        .orElseThrow(() ->
            new InputException(
                "the unit %s is unknown; write ns, us, ms, s, min or h"
                    .formatted(Excerpt.of(word))));
  }

  static Optional<TimeScale> find(String word) {
    String lower = word.strip().toLowerCase(Locale.ROOT);
    return Stream.of(values()).filter(unit -> unit.words.contains(lower)).findFirst();
  }

  String symbol() {
    return words.get(0);
  }

  double nanos() {
    return nanos;
  }
}
