// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.doctor;

import java.util.Locale;

/**
 * The result of one check.
 *
 * @param remedy what to do; empty if the check passed
 */
record CheckResult(String check, Level level, String summary, String remedy) {
  /** A warning means that a node runs but lacks a feature, and a failure that it does not work. */
  enum Level {
    OK,
    WARNING,
    FAILED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static CheckResult ok(String check, String summary) {
    return new CheckResult(check, Level.OK, summary, "");
  }

  static CheckResult warning(String check, String summary, String remedy) {
    return new CheckResult(check, Level.WARNING, summary, remedy);
  }

  static CheckResult failed(String check, String summary, String remedy) {
    return new CheckResult(check, Level.FAILED, summary, remedy);
  }
}
