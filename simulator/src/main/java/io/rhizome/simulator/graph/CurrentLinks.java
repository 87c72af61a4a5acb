// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.graph;

import io.rhizome.scheduler.time.EventQueue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The links of a graph that exist at the current time of a run. Not thread-safe. */
public final class CurrentLinks {
  private final List<Link> links;

  /** For each site and neighbour, the positions of their current links in {@link #links}. */
  private final List<SortedMap<Integer, SortedSet<Integer>>> current = new ArrayList<>();

  /** For each site, the sites to which it has a link at some time. */
  private final List<BitSet> everLinked = new ArrayList<>();

  /**
   * Schedules all changes of the graph.
   *
   * @param startNanos the queue's time at the end of the warm-up
   * @param changed runs after all changes of one instant
   */
  public CurrentLinks(Graph graph, EventQueue queue, long startNanos, Runnable changed) {
    links = graph.links();
    SortedSet<Long> instants = new TreeSet<>();
    graph.names().forEach(site -> current.add(new TreeMap<>()));
    graph.names().forEach(site -> everLinked.add(new BitSet()));
    for (int i = 0; i < links.size(); i++) {
      int position = i;
      Link link = links.get(i);
      everLinked.get(link.one()).set(link.other());
      everLinked.get(link.other()).set(link.one());
      update(position, 0);
      for (long nanos : new long[] {link.fromNanos(), link.untilNanos()}) {
        if (nanos > 0 && nanos != Link.FOR_EVER) {
          queue.at(startNanos + nanos, () -> update(position, nanos));
          instants.add(nanos);
        }
      }
    }
    instants.forEach(nanos -> queue.at(startNanos + nanos, changed));
  }

  private void update(int position, long nanos) {
    Link link = links.get(position);
    SortedSet<Integer> ofPair =
        current.get(link.one()).computeIfAbsent(link.other(), first -> new TreeSet<>());
    current.get(link.other()).put(link.one(), ofPair);
    if (link.existsAt(nanos)) {
      ofPair.add(position);
    } else {
      ofPair.remove(position);
    }
    if (ofPair.isEmpty()) {
      current.get(link.one()).remove(link.other());
      current.get(link.other()).remove(link.one());
    }
  }

  /** Returns the quality of the link between two sites; null if there is none now. */
  public Link.@Nullable Quality between(int one, int other) {
    SortedSet<Integer> ofPair = current.get(one).get(other);
    return ofPair == null ? null : links.get(ofPair.last()).quality();
  }

  /** True if two sites have a link at some time. */
  public boolean isEverLinked(int one, int other) {
    return everLinked.get(one).get(other);
  }

  /** Returns the sites to which a site has a link now, in order. */
  public List<Integer> neighbours(int site) {
    return List.copyOf(current.get(site).keySet());
  }
}
