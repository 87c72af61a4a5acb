// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import java.util.Locale;
import java.util.Optional;

/** Request priority classes, highest first. Under overload the lowest is shed first. */
public enum Priority {
  /** A user is waiting for the response. */
  INTERACTIVE(0),
  /** The default. */
  STANDARD(1),
  /** Background work that runs on spare capacity. */
  BATCH(2);

  private final int level;

  Priority(int level) {
    this.level = level;
  }

  /** The wire value; 0 is the highest priority. */
  public int level() {
    return level;
  }

  /** Decodes a wire value. Unknown values, as from newer nodes, map to the lowest priority. */
  public static Priority ofLevel(int level) {
    for (Priority priority : values()) {
      if (priority.level == level) {
        return priority;
      }
    }
    return BATCH;
  }

  /** The name that headers and configuration use, such as {@code batch}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Reads {@link #text()}; empty for anything else. */
  public static Optional<Priority> parse(String text) {
    for (Priority priority : values()) {
      if (priority.text().equals(text)) {
        return Optional.of(priority);
      }
    }
    return Optional.empty();
  }
}
