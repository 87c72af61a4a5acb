// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.time.zone.ZoneOffsetTransition;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Hours of each day, such as those of the night. Immutable.
 *
 * @param from when it begins
 * @param to when it ends, on the next day where that is earlier
 * @param zone whose days
 */
public record DailyWindow(LocalTime from, LocalTime to, ZoneId zone) {
  private static final Pattern TEXT =
      Pattern.compile("(\\d\\d:\\d\\d)-(\\d\\d:\\d\\d)(?: (\\S+))?");

  public DailyWindow {
    if (from.equals(to)) {
      throw new IllegalArgumentException(
          "window: it begins and ends at " + from + "; leave it out for all hours");
    }
  }

  /**
   * Reads what {@link #toString} writes; without a zone it is UTC's.
   *
   * @throws IllegalArgumentException where it is something else
   */
  public static DailyWindow parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "window: such as '22:00-06:00' or '22:00-06:00 Europe/Rome', not '" + text + "'");
    }
    String zone = parts.group(3);
    try {
      return new DailyWindow(
          LocalTime.parse(parts.group(1)),
          parts.group(2).equals("24:00") ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group(2)),
          zone == null ? ZoneOffset.UTC : ZoneId.of(zone));
    } catch (DateTimeParseException e) {
      throw new IllegalArgumentException("window: '" + e.getParsedString() + "' is no time", e);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException("window: no zone is called '" + zone + "'", e);
    }
  }

  /** Whether it is open then. */
  public boolean contains(Instant when) {
    LocalTime time = when.atZone(zone).toLocalTime();
    boolean begun = !time.isBefore(from);
    boolean over = !time.isBefore(to);
    return (from.isBefore(to) ? begun && !over : begun || !over) || isMadeUpFor(when);
  }

  /**
   * Whether a day whose clocks skipped all of the window has it then: as long as ever, right after
   * the hour that was skipped.
   */
  private boolean isMadeUpFor(Instant when) {
    ZoneOffsetTransition last = zone.getRules().previousTransition(when.plusNanos(1));
    if (last == null || !last.isGap()) {
      return false;
    }
    LocalDateTime begin = last.getDateTimeBefore().with(from);
    if (begin.isBefore(last.getDateTimeBefore())) {
      begin = begin.plusDays(1);
    }
    Duration length = Duration.between(from, to);
    length = length.isNegative() ? length.plusDays(1) : length;
    return !begin.plus(length).isAfter(last.getDateTimeAfter())
        && when.isBefore(last.getInstant().plus(length));
  }

  @Override
  public String toString() {
    return from + "-" + to + " " + zone;
  }
}
