// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.text.ConfigException;
import io.rhizome.text.Durations;
import java.time.Duration;

/** Reads the duration that {@code --expires} takes. */
public final class Expiry {
  private static final Duration LONGEST = Duration.ofDays(36_500);

  private Expiry() {}

  /** Parses the time until expiry. */
  public static Duration after(String text) {
    return Durations.parse(text)
        .filter(duration -> duration.compareTo(LONGEST) <= 0)
        .orElseThrow(() ->
            new ConfigException(
                "--expires must be a duration such as 12h or 30d, not '" + text + "'"));
  }
}
