// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.v1.ReportQuery;
import java.time.Instant;

/**
 * The whole minutes that a query asks for, and their steps.
 *
 * @param toMinute exclusive
 * @param live true if the last minute is the current one
 */
record ReportSpan(long fromMinute, long toMinute, int stepMinutes, boolean live) {
  static final int MAX_MINUTES = Minutes.KEPT + 1;

  private static final int DEFAULT_MINUTES = 5;
  static final int MAX_REPORTS = 2_000;

  /** The time after which a minute has reached the keepers of its region. */
  private static final long ARRIVAL_MILLIS = 20_000;

  /**
   * Fits a query's span to the history.
   *
   * @param series the reports in each step
   * @throws IllegalArgumentException if the span is reversed or lies outside of the history
   */
  static ReportSpan of(ReportQuery query, int series, long nowMillis) {
    requireValid(query.getFromMillis(), query.getToMillis(), nowMillis);
    boolean live =
        query.getLive() && (query.getToMillis() == 0 || query.getToMillis() >= nowMillis);
    long now = Minutes.of(nowMillis);
    long to;
    if (live) {
      to = now + 1;
    } else if (query.getToMillis() == 0) {
      to = Minutes.of(nowMillis - ARRIVAL_MILLIS);
    } else {
      to = Math.min(now, Minutes.of(query.getToMillis() - 1) + 1);
    }
    long from =
        query.getFromMillis() == 0 ? to - DEFAULT_MINUTES : Minutes.of(query.getFromMillis());
    from = Math.min(Math.max(from, now - Minutes.KEPT), to - 1);
    long minutes = to - from;
    long asked =
        query.getStepMinutes() == 0 ? minutes : Integer.toUnsignedLong(query.getStepMinutes());
    long maxSteps = Math.max(1, MAX_REPORTS / Math.max(1, series));
    long step = Math.min(minutes, Math.max(asked, (minutes + maxSteps - 1) / maxSteps));
    return new ReportSpan(from, to, (int) step, live);
  }

  /** Checks the ends of a span, of which each may be 0 for its default. */
  static void requireValid(long fromMillis, long toMillis, long nowMillis) {
    // A clock that was never set starts in 1970, so "the last hour" may begin before that.
    if (Math.min(fromMillis, toMillis) < Math.min(0, nowMillis - MAX_MINUTES * Minutes.MILLIS)) {
      throw new IllegalArgumentException(
          "the span has a time before 1970; give milliseconds since the epoch");
    }
    if (fromMillis > (toMillis == 0 ? nowMillis : Math.min(nowMillis, toMillis - 1))) {
      throw new IllegalArgumentException(
          "the span starts at %s, after its end or in the future; give an earlier start"
              .formatted(Instant.ofEpochMilli(fromMillis)));
    }
    if (toMillis != 0 && Minutes.of(toMillis) <= Minutes.of(nowMillis) - Minutes.KEPT) {
      throw new IllegalArgumentException(
          "the span ends at %s, but the history is a week long; give a later end"
              .formatted(Instant.ofEpochMilli(toMillis)));
    }
  }

  int steps() {
    return (int) ((toMinute - fromMinute + stepMinutes - 1) / stepMinutes);
  }
}
