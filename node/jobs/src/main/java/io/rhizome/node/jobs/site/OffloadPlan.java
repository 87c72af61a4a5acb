// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobPlacement.Objective;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.site.OtherSites.Offer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides which sites run a job that has no {@link JobScheduler}. Candidates are the sites that
 * hold the model and are best under the objective; for latency, all are equal. If this site is a
 * candidate, it keeps {@value #LOCAL_BLOCKS_PER_NODE} blocks per node and shares only the excess.
 * Otherwise it offloads everything.
 *
 * <p>A site gets one part at a time, of at most {@value #MAX_PART_BLOCKS} blocks and {@link
 * #MAX_PART_BYTES}, but at least one slice. An offloaded part is never offloaded again.
 *
 * @param elsewhere why this site does not run the job; empty if it does
 * @param shares the number of slices to send to each site now
 */
record OffloadPlan(Optional<String> elsewhere, SortedMap<String, Integer> shares) {
  /** The smallest part that is worth the transfer. */
  private static final int MIN_PART_BLOCKS = 64;

  private static final int MAX_PART_BLOCKS = 1_024;

  /** The size limit of a part, which a slow link transfers within minutes. */
  static final long MAX_PART_BYTES = 8 << 20;

  /** Blocks that each of this site's nodes keeps. */
  private static final int LOCAL_BLOCKS_PER_NODE = 512;

  /** The plan that offloads nothing. */
  private static final OffloadPlan HERE = new OffloadPlan(Optional.empty(), new TreeMap<>());

  /**
   * Plans one job.
   *
   * @param open the number of unclaimed slices
   * @param busy the sites that already have a part
   */
  static OffloadPlan of(Job job, List<Offer> offers, int open, Set<String> busy) {
    Objective objective = job.spec().placement().objective();
    double best = offers.stream().mapToDouble(offer -> weight(objective, offer)).min().orElse(0);
    List<Offer> good =
        offers.stream()
            .filter(offer -> weight(objective, offer) <= best)
            .sorted(Comparator.comparing(Offer::site))
            .toList();
    if (good.isEmpty() || !job.spec().source().site().isEmpty()) {
      return HERE;
    }
    int own = good.get(0).site().isEmpty() ? good.get(0).nodes() : 0;
    int nodes = good.stream().mapToInt(Offer::nodes).sum();
    int spare = open - own * (LOCAL_BLOCKS_PER_NODE / job.sliceBlocks());
    SortedMap<String, Integer> shares = new TreeMap<>();
    for (Offer offer : good) {
      // Round up if this site runs nothing, so that no slice is left over.
      int rounding = own == 0 ? nodes - 1 : 0;
      long share =
          Math.min(
              MAX_PART_BLOCKS / job.sliceBlocks(),
              ((long) spare * offer.nodes() + rounding) / nodes);
      if (share >= (own == 0 ? 1 : MIN_PART_BLOCKS / job.sliceBlocks())
          && !offer.site().isEmpty()
          && !busy.contains(offer.site())) {
        shares.put(offer.site(), (int) share);
      }
    }
    return new OffloadPlan(own > 0 ? Optional.empty() : Optional.of(why(good)), shares);
  }

  /** Converts the items that a scheduler gives other sites to slices. */
  static SortedMap<String, Integer> shares(Job job, Map<String, Integer> due, String home) {
    SortedMap<String, Integer> shares = new TreeMap<>();
    due.forEach((site, items) ->
        shares.put(
            site,
            slices(job, Math.min(items, MAX_PART_BLOCKS / job.sliceBlocks() * job.sliceItems()))));
    shares.remove(home);
    return shares;
  }

  /** Returns the slices that hold so many items. */
  static int slices(Job job, int items) {
    return (items + job.sliceItems() - 1) / job.sliceItems();
  }

  /** The slices [from, end). */
  record Run(int from, int end) {}

  /** Returns the last contiguous range of unclaimed slices, at most {@code most} long. */
  static Run next(JournalEntry items, List<SliceState> states, int most) {
    int end = states.size();
    while (end > 0 && !isOpen(states.get(end - 1))) {
      end--;
    }
    int from = end;
    while (from > 0
        && end - from < most
        && isOpen(states.get(from - 1))
        && (from == end || items.bytes(from - 1, end) <= MAX_PART_BYTES)) {
      from--;
    }
    return new Run(from, end);
  }

  /** Returns one unclaimed slice, if possible of the job's sample. */
  static Run nextSample(JournalEntry items, List<SliceState> states) {
    List<Integer> sample = SampleSlices.open(items, states);
    return sample.isEmpty() ? next(items, states, 1) : new Run(sample.get(0), sample.get(0) + 1);
  }

  static boolean isOpen(SliceState state) {
    return state.phase() == SliceState.Phase.OPEN;
  }

  private static double weight(Objective objective, Offer offer) {
    return objective.weight(offer.pricePerGb(), offer.energyWeight());
  }

  private static String why(List<Offer> good) {
    return "its items go to "
        + String.join(", ", good.stream().map(offer -> "site " + offer.site()).toList());
  }
}
