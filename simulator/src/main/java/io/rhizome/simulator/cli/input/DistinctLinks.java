// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.text.Excerpt;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Builds the graph of one file, and refuses a link that the file gives twice.
 *
 * <p>Some repetitions lose nothing, so they are left out and counted: the reverse of a link in a
 * directed file, and a parallel edge in GraphML, if they have the same values.
 */
final class DistinctLinks {
  private final Graph.Builder graph = new Graph.Builder();
  private final boolean allowsParallel;

  /** The links of each pair of sites, by their start. Those of one pair do not overlap. */
  private final Map<List<Integer>, NavigableMap<Long, Entry>> pairs = new LinkedHashMap<>();

  private long repeated;
  private long loops;

  private record Entry(long line, Link link, boolean reversed) {}

  /** {@code allowsParallel} lets a link be repeated in the same direction, or overlap in time. */
  DistinctLinks(boolean allowsParallel) {
    this.allowsParallel = allowsParallel;
  }

  void addSite(String name) {
    graph.addSite(name);
  }

  /** Throws {@link IllegalArgumentException} if the link contradicts or repeats an earlier one. */
  void add(
      long line, String one, String other, long fromNanos, long untilNanos, Link.Quality quality) {
    Link link = new Link(graph.addSite(one), graph.addSite(other), fromNanos, untilNanos, quality);
    if (link.one() == link.other()) {
      loops++;
      return;
    }
    NavigableMap<Long, Entry> known =
        pairs.computeIfAbsent(
            List.of(Math.min(link.one(), link.other()), Math.max(link.one(), link.other())),
            first -> new TreeMap<>());
    Entry merged = new Entry(line, link, false);
    boolean isNew = true;
    for (Entry earlier : overlapping(known, link)) {
      Link before = earlier.link();
      boolean isReverse = before.one() != link.one() && !earlier.reversed();
      if (!before.quality().equals(quality) || !(allowsParallel || isReverse)) {
        throw new IllegalArgumentException(
            "the link between %s and %s appears twice, first in line %d; a link carries both directions, so remove one"
                .formatted(Excerpt.of(one), Excerpt.of(other), earlier.line()));
      }
      isNew &= fromNanos < before.fromNanos() || before.untilNanos() < untilNanos;
      known.remove(before.fromNanos());
      merged = new Entry(earlier.line(), span(before, merged.link()), true);
    }
    if (fromNanos < untilNanos) {
      known.put(merged.link().fromNanos(), merged);
    }
    if (isNew) {
      graph.addLink(one, other, fromNanos, untilNanos, quality);
    } else {
      repeated++;
    }
  }

  private static List<Entry> overlapping(NavigableMap<Long, Entry> known, Link link) {
    return known.headMap(link.untilNanos(), false).descendingMap().values().stream()
        .takeWhile(earlier -> earlier.link().untilNanos() > link.fromNanos())
        .toList();
  }

  private static Link span(Link one, Link other) {
    return new Link(
        one.one(),
        one.other(),
        Math.min(one.fromNanos(), other.fromNanos()),
        Math.max(one.untilNanos(), other.untilNanos()),
        one.quality());
  }

  /** Returns the graph, and adds the rows that it leaves out to a summary. */
  Graph build(FileSummary summary) {
    summary.cut(repeated, "that repeat a link with the same values");
    summary.cut(loops, "that link a site to itself");
    return graph.build();
  }
}
