// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

/** The text of a progress bar. */
public final class ProgressLine {
  private static final int WIDTH = 20;

  private ProgressLine() {}

  /** Returns a line that overwrites the current one. The total must be positive. */
  public static String of(long done, long total, String text) {
    int filled = (int) (Math.min(done, total) * WIDTH / total);
    return "\r[%s%s] %s".formatted("#".repeat(filled), " ".repeat(WIDTH - filled), text);
  }
}
