// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A node's instructions for a job, until its next check. Immutable.
 *
 * @param localSlices the slices that it may claim
 * @param waiting why it claims no more
 * @param inSite true if the items that it starts must run within its site
 * @param shares the slices to send to each other site
 * @param recalled the sites whose parts are taken back
 * @param newSites the sites that are to get items, and to which the model's files must move
 */
record JobInstructions(
    int localSlices,
    String waiting,
    boolean inSite,
    Map<String, Integer> shares,
    Set<String> recalled,
    List<Market.Quote> newSites) {
  /** The job runs from here, wherever its items are routed. */
  static final JobInstructions NONE = here(Integer.MAX_VALUE, "", false, Map.of());

  static final JobInstructions IN_SITE = here(Integer.MAX_VALUE, "", true, Map.of());
  static final JobInstructions UNDECIDED = here(0, "the sites are being compared", false, Map.of());

  private static JobInstructions here(
      int slices, String waiting, boolean inSite, Map<String, Integer> shares) {
    return new JobInstructions(slices, waiting, inSite, shares, Set.of(), List.of());
  }

  static JobInstructions following(OffloadPlan plan) {
    return here(
        plan.elsewhere().isEmpty() ? Integer.MAX_VALUE : 0,
        plan.elsewhere().orElse(""),
        false,
        plan.shares());
  }

  static JobInstructions following(
      Job job,
      JobScheduler.Decision decision,
      ItemCounts tally,
      List<Market.Quote> quotes,
      String home) {
    int dueHere = decision.due().getOrDefault(home, 0);
    // The slices that a crashed node leaves behind can only be claimed here.
    boolean onlyLeftovers = tally.open() == 0 && tally.busyAt(home) > 0;
    boolean loadedHere =
        quotes.stream()
            .anyMatch(
                quote -> quote.site().equals(home) && quote.standing() == Market.Standing.LOADED);
    return new JobInstructions(
        onlyLeftovers ? Integer.MAX_VALUE : OffloadPlan.slices(job, dueHere),
        decision.waiting().isEmpty() ? "its next items start in a moment" : decision.waiting(),
        dueHere > 0 || (tally.busyAt(home) > 0 && loadedHere),
        OffloadPlan.shares(job, decision.due(), home),
        decision.recalled(),
        quotes.stream()
            .filter(quote -> quote.modelBytes() > 0 && decision.due().containsKey(quote.site()))
            .toList());
  }

  /** Returns why a node that has claimed so many slices under these orders must claim no more. */
  Optional<String> whyNot(int claimed) {
    return claimed < localSlices ? Optional.empty() : Optional.of(waiting);
  }
}
