// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.node.jobs.JobPlacement.Objective;
import io.rhizome.node.jobs.OtherSites.Offer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which sites work on a job. Those do whose nodes hold its model and that are best by its
 * objective: by price or by weight of energy, or all of them. Where this site is one of them, it
 * works on what it has, where the data is, and others take their share only of what is more than
 * its nodes have {@value #AHEAD} items of each. Where it is none, all of it goes elsewhere. No site
 * is given more than {@value #MOST} items at a time, nor more than {@link #MOST_BYTES} where that
 * is more than one slice: the next when those are done. What a site handed over is not handed on.
 *
 * @param elsewhere why this site does not work on it itself; empty where it does
 * @param shares how many slices to hand to which site now
 */
record OffloadPlan(Optional<String> elsewhere, SortedMap<String, Integer> shares) {
  /** Items that are worth their way at least. */
  private static final int LEAST = 64;

  /** Items that a site has of a job at most. */
  private static final int MOST = 1_024;

  /** Bytes that a site is given at a time, so that a slow link takes minutes for them. */
  static final long MOST_BYTES = 8 << 20;

  /** Items that each of this site's nodes keeps. */
  private static final int AHEAD = 512;

  /** All is done here. */
  private static final OffloadPlan HERE = new OffloadPlan(Optional.empty(), new TreeMap<>());

  /**
   * What to do about a job.
   *
   * @param open slices that nobody works on
   * @param busy sites that work on some of it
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
    int spare = open - own * (AHEAD / job.sliceItems());
    SortedMap<String, Integer> shares = new TreeMap<>();
    for (Offer offer : good) {
      // Where nobody works on it here, none may be left over.
      int rounding = own == 0 ? nodes - 1 : 0;
      long share =
          Math.min(MOST / job.sliceItems(), ((long) spare * offer.nodes() + rounding) / nodes);
      if (share >= (own == 0 ? 1 : LEAST / job.sliceItems())
          && !offer.site().isEmpty()
          && !busy.contains(offer.site())) {
        shares.put(offer.site(), (int) share);
      }
    }
    return new OffloadPlan(own > 0 ? Optional.empty() : Optional.of(why(good)), shares);
  }

  /** The slices from one on up to another, which is not counted. */
  record Run(int from, int end) {}

  /** What to hand to one site: of the slices that nobody works on the last, at most so many. */
  static Run next(JournalEntry items, List<SliceState> states, int most) {
    int end = states.size();
    while (end > 0 && !isOpen(states.get(end - 1))) {
      end--;
    }
    int from = end;
    while (from > 0
        && end - from < most
        && isOpen(states.get(from - 1))
        && (from == end || items.bytes(from - 1, end) <= MOST_BYTES)) {
      from--;
    }
    return new Run(from, end);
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
