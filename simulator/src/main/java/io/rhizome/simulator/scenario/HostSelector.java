// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A selection of hosts: {@code all}; {@code any 3}, drawn from the running hosts on each use; a
 * name such as {@code n05}; a range such as {@code n05..n09}; or a list of names and ranges.
 *
 * @param ranges the selected ranges, in order
 * @param any the number of hosts to draw, or 0
 * @param all true to select all hosts
 */
public record HostSelector(List<Range> ranges, int any, boolean all) {
  private static final Pattern NAME = Pattern.compile("n(\\d{1,6})(?:\\.\\.n(\\d{1,6}))?");
  private static final Pattern ANY = Pattern.compile("any (\\d{1,6})");

  /** An inclusive range of host numbers. */
  public record Range(int first, int last) {}

  public HostSelector {
    ranges = List.copyOf(ranges);
  }

  static HostSelector parse(List<String> words) {
    List<Range> ranges = new ArrayList<>();
    for (String word : words) {
      Matcher any = ANY.matcher(word);
      Matcher name = NAME.matcher(word);
      boolean alone = words.size() == 1;
      if (alone && word.equals("all")) {
        return new HostSelector(List.of(), 0, true);
      } else if (alone && any.matches() && Integer.parseInt(any.group(1)) > 0) {
        return new HostSelector(List.of(), Integer.parseInt(any.group(1)), false);
      } else if (name.matches()) {
        ranges.add(range(word, name.group(1), name.group(2)));
      } else {
        throw new IllegalArgumentException(
            "'" + word + "' names no host; write n05, n05..n09, all, or any 3");
      }
    }
    if (ranges.isEmpty()) {
      throw new IllegalArgumentException("no host is named; write n05, n05..n09, all, or any 3");
    }
    return new HostSelector(ranges, 0, false);
  }

  private static Range range(String word, String first, @Nullable String last) {
    Range range = new Range(Integer.parseInt(first), Integer.parseInt(last == null ? first : last));
    if (range.last() < range.first()) {
      throw new IllegalArgumentException(
          "'" + word + "' runs backwards; write the lower number first");
    }
    return range;
  }

  /** Returns the highest host number in the ranges, or -1 if there are none. */
  int highest() {
    return ranges.stream().mapToInt(Range::last).max().orElse(-1);
  }
}
