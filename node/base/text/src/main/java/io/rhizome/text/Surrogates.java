// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

/**
 * Finds half characters: unpaired surrogates, which JSON and Java's strings can hold and UTF-8
 * cannot. Java's encoder replaces one by a question mark, which a model would read as a word.
 */
public final class Surrogates {
  private Surrogates() {}

  public static boolean hasUnpaired(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (Character.charCount(text.codePointAt(i)) == 1) {
          return true;
        }
        i++;
      }
    }
    return false;
  }
}
