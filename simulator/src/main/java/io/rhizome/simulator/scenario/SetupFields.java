// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Fills in and checks the fields of a mesh scenario. Each message starts with the field's name. */
final class SetupFields {
  static final Duration MAX_DURATION = Duration.ofDays(7);

  private SetupFields() {}

  static <T> T or(@Nullable T given, T otherwise) {
    return given == null ? otherwise : given;
  }

  /** Returns a field that has no default. The example shows the field with a value. */
  static <T> T required(String field, @Nullable T given, String example) {
    if (given == null) {
      throw new IllegalArgumentException(field + " is missing; write for example " + example);
    }
    return given;
  }

  static <T> List<T> list(@Nullable List<T> given) {
    return given == null ? List.of() : List.copyOf(given);
  }

  static String name(String field, @Nullable String given) {
    require(given != null && !given.isBlank(), field + " is missing");
    return String.valueOf(given);
  }

  static int whole(String field, @Nullable Integer given, int otherwise, int least, int most) {
    return (int) number(field, (double) or(given, otherwise), otherwise, least, most);
  }

  static double number(
      String field, @Nullable Double given, double otherwise, double least, double most) {
    double value = or(given, otherwise);
    if (!(value >= least && value <= most)) {
      throw new IllegalArgumentException(
          "%s must be from %s to %s, not %s"
              .formatted(field, text(least), text(most), text(value)));
    }
    return value;
  }

  /** Returns a duration that may be zero. */
  static Duration pause(String field, @Nullable Duration given, Duration otherwise) {
    Duration value = or(given, otherwise);
    require(
        !value.isNegative() && value.compareTo(MAX_DURATION) <= 0,
        field + " must be at most 168h, not " + value.toHours() + "h");
    return value;
  }

  static Duration period(String field, @Nullable Duration given, Duration otherwise) {
    Duration value = pause(field, given, otherwise);
    require(!value.isZero(), field + " must be longer than 0");
    return value;
  }

  /**
   * Returns the size of a queue. By default, it is a node's with admission, and unlimited without.
   */
  static int queue(@Nullable Integer given, boolean admission) {
    return whole("queue", given, admission ? 256 : Integer.MAX_VALUE, 0, Integer.MAX_VALUE);
  }

  /** Returns the period in which a node renews the load that it reports; 0 for always current. */
  static Duration loadAge(@Nullable Duration given) {
    Duration age = pause("loadAge", given, Duration.ZERO);
    require(age.isZero() || age.toMillis() > 0, "loadAge must be 0s or at least 1ms");
    return age;
  }

  /** Returns a node's time for one message. The default is about that of a warm node under load. */
  static Duration processing(@Nullable Duration given) {
    Duration time = pause("processing", given, Duration.ofNanos(50_000));
    require(
        time.toMillis() <= 1_000, "processing must be at most 1s, not " + time.toMillis() + "ms");
    return time;
  }

  static void require(boolean holds, String message) {
    if (!holds) {
      throw new IllegalArgumentException(message);
    }
  }

  private static String text(double value) {
    return Double.isFinite(value)
        ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
        : String.valueOf(value);
  }
}
