// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The order of names in which file managers show them: numbers by their value ({@code img2} before
 * {@code img10}), letters whatever their case.
 */
public final class NaturalOrder implements Comparator<String> {
  private static final Pattern PART = Pattern.compile("[0-9]+|[^0-9]+");
  private static final Pattern NUMBER = Pattern.compile("0*([0-9]+)");

  @Override
  public int compare(String one, String other) {
    Matcher a = PART.matcher(one);
    Matcher b = PART.matcher(other);
    while (a.find()) {
      if (!b.find()) {
        return 1;
      }
      int order = compareParts(a.group(), b.group());
      if (order != 0) {
        return order;
      }
    }
    return b.find() ? -1 : one.compareTo(other);
  }

  private static int compareParts(String one, String other) {
    Matcher a = NUMBER.matcher(one);
    Matcher b = NUMBER.matcher(other);
    if (!a.matches() || !b.matches()) {
      return String.CASE_INSENSITIVE_ORDER.compare(one, other);
    }
    // Without leading zeros the longer number is the higher one.
    int order = Integer.compare(a.group(1).length(), b.group(1).length());
    return order != 0 ? order : a.group(1).compareTo(b.group(1));
  }
}
