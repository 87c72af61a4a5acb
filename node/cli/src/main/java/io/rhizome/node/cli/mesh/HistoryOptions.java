// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.text.ConfigException;
import io.rhizome.text.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Selects a part of the mesh and a span of its history. */
final class HistoryOptions {
  @Option(names = "--site", paramLabel = "SITE", description = "Only this site.")
  @Nullable String site;

  @Option(names = "--region", paramLabel = "REGION", description = "Only this region.")
  @Nullable String region;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "The start: a time ago such as 12h, or a local time such as 03:00 or 2026-03-01T03:00.")
  @Nullable String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "The end, in the same form (default: now).")
  @Nullable String until;

  boolean isSet() {
    return site != null || region != null || since != null || until != null;
  }

  /** The start in epoch milliseconds; 0 for the default. */
  long fromMillis(ZonedDateTime now) {
    return since == null ? 0 : parse("--since", since, now);
  }

  /** The end in epoch milliseconds; 0 for now. */
  long toMillis(ZonedDateTime now) {
    return until == null ? 0 : parse("--until", until, now);
  }

  /**
   * Reads a time. A time of day is its latest occurrence, so 23:00 in the morning is last night.
   */
  static long parse(String option, String text, ZonedDateTime now) {
    try {
      Optional<Duration> ago = Durations.parse(text);
      ZonedDateTime time =
          ago.isPresent() ? now.minus(ago.get()) : parseTime(text.replace(' ', 'T'), now);
      return Math.max(1, time.toInstant().toEpochMilli());
    } catch (DateTimeException | ArithmeticException e) {
      throw new ConfigException(
          "%s must be a time ago such as 12h, or a time such as 03:00 or 2026-03-01T03:00, not '%s'"
              .formatted(option, text),
          e);
    }
  }

  private static ZonedDateTime parseTime(String text, ZonedDateTime now) {
    if (text.matches("[0-9]{1,2}:[0-9]{2}")) {
      ZonedDateTime today = now.with(LocalTime.parse(text.length() == 4 ? "0" + text : text));
      return today.isAfter(now) ? today.minusDays(1) : today;
    }
    if (!text.contains("T")) {
      return LocalDate.parse(text).atStartOfDay(now.getZone());
    }
    return text.matches(".*T.*[Z+-].*")
        ? OffsetDateTime.parse(text).toZonedDateTime()
        : LocalDateTime.parse(text).atZone(now.getZone());
  }
}
