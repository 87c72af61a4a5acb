// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import org.jspecify.annotations.Nullable;

/** Quotes a short prefix of client input for error messages. */
public final class Excerpt {
  private static final int MAX_CHARACTERS = 60;

  private Excerpt() {}

  /** Returns the text in quotes, truncated if it is long. */
  public static String of(@Nullable String text) {
    if (text == null) {
      return "nothing";
    }
    return text.length() <= MAX_CHARACTERS
        ? "'" + text + "'"
        : "'" + text.substring(0, MAX_CHARACTERS) + "...'";
  }
}
