// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.text.Durations;
import java.time.Duration;
import java.time.LocalTime;

/**
 * A daily time window in UTC, which may span midnight.
 *
 * @param start inclusive
 * @param length a day or more means always
 */
public record TimeWindow(LocalTime start, Duration length) {
  private static final Duration DAY = Duration.ofDays(1);

  /** Parses the fields {@code start} and {@code duration}; throws if they are invalid. */
  public static TimeWindow of(JsonNode window) {
    return new TimeWindow(
        LocalTime.parse(window.path("start").asText()),
        Durations.parse(window.path("duration").asText()).orElseThrow());
  }

  /** Returns a longer window with the same end. */
  public TimeWindow startingEarlier(Duration lead) {
    return new TimeWindow(start.minus(lead), length.plus(lead));
  }

  public boolean contains(LocalTime now) {
    Duration since = Duration.between(start, now);
    return (since.isNegative() ? since.plus(DAY) : since).compareTo(length) < 0;
  }
}
