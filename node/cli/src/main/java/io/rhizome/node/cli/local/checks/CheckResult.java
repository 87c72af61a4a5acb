// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import io.rhizome.v1.RunChecksResponse;
import java.util.Locale;

/**
 * The result of one check.
 *
 * @param remedy what to do; empty if the check passed
 */
public record CheckResult(String check, Level level, String summary, String remedy) {
  /** A warning means that a node runs but lacks a feature, and a failure that it does not work. */
  public enum Level {
    OK,
    WARNING,
    FAILED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public static CheckResult ok(String check, String summary) {
    return new CheckResult(check, Level.OK, summary, "");
  }

  public static CheckResult warning(String check, String summary, String remedy) {
    return new CheckResult(check, Level.WARNING, summary, remedy);
  }

  public static CheckResult failed(String check, String summary, String remedy) {
    return new CheckResult(check, Level.FAILED, summary, remedy);
  }

  public RunChecksResponse.Check toMessage() {
    return RunChecksResponse.Check.newBuilder()
        .setName(check)
        .setLevel(level.toString())
        .setSummary(summary)
        .setRemedy(remedy)
        .build();
  }
}
