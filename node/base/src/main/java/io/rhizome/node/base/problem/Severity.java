// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import java.util.Locale;

/** The urgency of a problem or an alert, in rising order. */
public enum Severity {
  /** A state that an operator chose or should know of. Raises no alert by default. */
  INFO,
  /** A fault that should be mended during working hours. */
  WARNING,
  /** A fault that fails requests now, or soon will. */
  CRITICAL;

  /** The name in messages, metrics and policy. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Parses a label. A label of a later release counts as a warning. */
  public static Severity parse(String label) {
    for (Severity severity : values()) {
      if (severity.label().equals(label)) {
        return severity;
      }
    }
    return WARNING;
  }
}
