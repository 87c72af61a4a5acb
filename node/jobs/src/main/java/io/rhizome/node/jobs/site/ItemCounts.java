// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The counts of a job's items, by where they are. Immutable.
 *
 * @param open the items that nobody has claimed
 * @param busy the items that each site works on
 * @param done the items that each site has finished
 * @param parts the number of parts that each other site has
 * @param doneBytes the size of the items that each site has finished
 * @param leftBytes the size of the items without a result
 * @param sampled true if all {@link SampleSlices} have started
 */
record ItemCounts(
    int open,
    Map<String, Integer> busy,
    Map<String, Integer> done,
    Map<String, Integer> parts,
    Map<String, Long> doneBytes,
    long leftBytes,
    boolean sampled) {
  /** Returns the tally of a job that has not begun. */
  static ItemCounts ofNew(Job job, long bytes) {
    return new ItemCounts(job.items(), Map.of(), Map.of(), Map.of(), Map.of(), bytes, false);
  }

  static ItemCounts of(JournalEntry entry, List<SliceState> states, String home) {
    int open = 0;
    long leftBytes = entry.bytes();
    Map<String, Long> doneBytes = new TreeMap<>();
    Map<String, Integer> busy = new TreeMap<>();
    Map<String, Integer> done = new TreeMap<>();
    Map<String, String> siteOfOwner = new HashMap<>();
    Set<String> owners = new HashSet<>();
    Map<String, Integer> parts = new TreeMap<>();
    for (int i = 0; i < states.size(); i++) {
      SliceState state = states.get(i);
      int count = entry.job().slice(i).count();
      String site =
          siteOfOwner.computeIfAbsent(
              state.owner(), owner -> Offload.parse(owner).map(Offload::site).orElse(home));
      switch (state.phase()) {
        case OPEN -> open += count;
        case CLAIMED -> busy.merge(site, count, Integer::sum);
        case DONE -> {
          done.merge(site, count, Integer::sum);
          doneBytes.merge(site, entry.bytes(i, i + 1), Long::sum);
          leftBytes -= entry.bytes(i, i + 1);
        }
      }
      if (Offload.isOffloaded(state) && owners.add(state.owner())) {
        parts.merge(site, 1, Integer::sum);
      }
    }
    return new ItemCounts(
        open, busy, done, parts, doneBytes, leftBytes, SampleSlices.open(entry, states).isEmpty());
  }

  /** Returns the mean size of the items without a result. */
  long meanLeftBytes() {
    return Math.max(1, leftBytes / Math.max(1, left()));
  }

  /**
   * Returns the mean size of the items that a site has answered. Items that were only routed there
   * are not counted by site, so all finished items stand in for them.
   */
  long meanDoneBytes(String site) {
    Set<String> sites = done.containsKey(site) ? Set.of(site) : done.keySet();
    long items = sites.stream().mapToLong(each -> done.getOrDefault(each, 0)).sum();
    long bytes = sites.stream().mapToLong(each -> doneBytes.getOrDefault(each, 0L)).sum();
    return items == 0 ? meanLeftBytes() : Math.max(1, bytes / items);
  }

  int busyAt(String site) {
    return busy.getOrDefault(site, 0);
  }

  /** Returns the items without a result. */
  int left() {
    return open + busy.values().stream().mapToInt(Integer::intValue).sum();
  }
}
