// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.util.List;

/** An invalid file, variable or flag. The message names the location, problem and remedy. */
public final class ConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String[] problems;

  /** Reports one problem in one line. */
  public ConfigException(String message) {
    this(List.of(message));
  }

  /** Reports several problems, one per line. */
  public ConfigException(List<String> problems) {
    super(String.join("\n", problems));
    this.problems = problems.toArray(String[]::new);
  }

  /** Reports one problem with its cause. */
  public ConfigException(String message, Throwable cause) {
    super(message, cause);
    this.problems = new String[] {message};
  }

  /** Returns at least one human-readable problem. */
  public List<String> problems() {
    return List.of(problems);
  }
}
