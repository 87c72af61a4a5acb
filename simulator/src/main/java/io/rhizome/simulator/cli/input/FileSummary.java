// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.Excerpt;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Tells the user what was taken from one file, what was left out, and what was assumed. */
public final class FileSummary {
  /** A matrix may have thousands of columns. */
  private static final int MAX_LISTED = 12;

  /** More names than a scenario may have sites and models. */
  private static final int MAX_NAMES = 5_000;

  private final String file;
  private final Map<String, Long> firstLines = new LinkedHashMap<>();
  private final Map<String, Long> cuts = new LinkedHashMap<>();
  private final List<String> facts = new ArrayList<>();
  private String columns = "";
  private long rows;

  FileSummary(String file) {
    this.file = file;
  }

  /** Returns a copy under another name, to which a scenario may add its own cuts and facts. */
  FileSummary copy(String name) {
    FileSummary copy = new FileSummary(name);
    copy.addRows(this);
    copy.facts.addAll(facts);
    copy.columns = columns;
    return copy;
  }

  FileSummary copy() {
    return copy(file);
  }

  /** Counts rows of data, whether they are used or cut. */
  void addRows(long count) {
    rows += count;
  }

  void addRows(FileSummary other) {
    rows += other.rows;
    other.cuts.forEach((why, count) -> cut(count, why));
  }

  /** Notes that some of the counted rows are not used; {@code why} follows their number. */
  void cut(long count, String why) {
    if (count > 0) {
      cuts.merge(why, count, Long::sum);
    }
  }

  /** Notes that a line names a site or a model. */
  void noteName(String name, long line) {
    if (firstLines.size() < MAX_NAMES) {
      firstLines.putIfAbsent(name, line);
    }
  }

  /** Returns the file and the first line that has a name. */
  Optional<String> firstUse(String name) {
    return Optional.ofNullable(firstLines.get(name)).map(line -> file + ":" + line);
  }

  void addFact(String fact) {
    facts.add(fact);
  }

  void setColumns(Collection<String> used, Collection<String> ignored) {
    columns = "; columns used: %s; ignored: %s".formatted(list(used), list(ignored));
  }

  /** Returns one line for the user. */
  public String line() {
    long cut = cuts.values().stream().mapToLong(count -> count).sum();
    String reasons =
        cuts.entrySet().stream()
            .map(each -> each.getValue() + " " + each.getKey())
            .collect(Collectors.joining(", ", " (", ")"));
    return "read %s: %d rows used, %d cut%s; %s%s"
        .formatted(
            file, rows - cut, cut, cut == 0 ? "" : reasons, String.join("; ", facts), columns);
  }

  static String list(Collection<String> names) {
    String listed =
        names.stream().limit(MAX_LISTED).map(Excerpt::of).collect(Collectors.joining(", "));
    return names.isEmpty()
        ? "none"
        : names.size() > MAX_LISTED
            ? listed + " and " + (names.size() - MAX_LISTED) + " more"
            : listed;
  }

  /** Formats a number with four significant digits. */
  static String number(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(4)).stripTrailingZeros().toPlainString();
  }

  /** Formats a time in the largest unit of which it has at least two. */
  public static String time(double nanos) {
    TimeScale unit = TimeScale.MILLIS;
    for (TimeScale larger : List.of(TimeScale.SECONDS, TimeScale.MINUTES, TimeScale.HOURS)) {
      unit = nanos >= 2 * larger.nanos() ? larger : unit;
    }
    return number(nanos / unit.nanos()) + " " + unit.symbol();
  }
}
