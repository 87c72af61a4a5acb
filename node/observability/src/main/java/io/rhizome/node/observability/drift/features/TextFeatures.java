// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift.features;

import io.rhizome.node.observability.reports.drift.FeatureSums;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;

/** The features of a text: its length, its kinds of character, and hashes of its words. */
final class TextFeatures {
  static final int MAX_CHARS_READ = 4_096;
  private static final int PROJECTIONS = 32;
  private static final int MAX_CATEGORY_CHARS = 32;
  private static final Pattern BETWEEN_WORDS = Pattern.compile("[^\\p{L}\\p{N}]+");

  private TextFeatures() {}

  /** Adds a text, or the start of one that has {@code bytes} in all. */
  static void add(String name, String text, long bytes, FeatureSums sums) {
    String start = text.substring(0, Math.min(text.length(), MAX_CHARS_READ));
    addSize(name, bytes, sums);
    sums.addNumber(name + " digits", share(start, Character::isDigit));
    sums.addNumber(name + " capitals", share(start, Character::isUpperCase));
    sums.addNumber(name + " spaces", share(start, Character::isWhitespace));
    sums.addNumber(
        name + " symbols",
        share(start, c -> !Character.isLetterOrDigit(c) && !Character.isWhitespace(c)));
    sums.addNumber(name + " not ASCII", share(start, c -> c > Byte.MAX_VALUE));
    List<String> words =
        BETWEEN_WORDS
            .splitAsStream(start.toLowerCase(Locale.ROOT))
            .filter(word -> !word.isEmpty())
            .toList();
    double[] projections = new double[PROJECTIONS];
    words.forEach(word -> VectorFeatures.project(word.hashCode(), 1, projections));
    VectorFeatures.addProjections(name + " vocabulary", projections, words.size(), sums);
    if (start.length() <= MAX_CATEGORY_CHARS) {
      sums.addLabel(name, start.hashCode(), "");
    }
  }

  /** Sizes vary by factors, so their logarithm is the feature. */
  static void addSize(String name, long bytes, FeatureSums sums) {
    sums.addNumber(name + " size (log2 bytes)", Math.log1p((double) bytes) / Math.log(2));
  }

  private static double share(String text, IntPredicate kind) {
    return (double) text.chars().filter(kind).count() / text.length();
  }
}
