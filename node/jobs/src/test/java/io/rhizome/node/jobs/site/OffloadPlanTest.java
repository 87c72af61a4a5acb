// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobPlacement.Objective;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.site.OtherSites.Offer;
import io.rhizome.store.Digest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OffloadPlanTest {
  private static final double NO_WEIGHT = Double.POSITIVE_INFINITY;

  private static Job job(Objective objective, String from) {
    return new Job(
        new JobSpec(
            new JobId("night-1"),
            "lab",
            "digits",
            0,
            0,
            Duration.ofHours(1),
            new JobSource("", from),
            new JobPlacement(objective, Optional.empty(), false)),
        20_000,
        0);
  }

  private static Offer offer(String site, int nodes) {
    return new Offer(site, nodes, 0, NO_WEIGHT);
  }

  private static OffloadPlan plan(Objective objective, int open, Offer... offers) {
    return OffloadPlan.of(job(objective, ""), List.of(offers), open, Set.of());
  }

  @Test
  void aSmallBacklogStaysLocal() {
    OffloadPlan plan = plan(Objective.LATENCY, 96, offer("", 3), offer("south", 3));
    assertThat(plan.elsewhere()).isEmpty();
    assertThat(plan.shares()).isEmpty();
  }

  @Test
  void otherSitesShareTheExcess() {
    OffloadPlan plan =
        plan(Objective.LATENCY, 96 + 60, offer("", 3), offer("south", 2), offer("west", 1));
    assertThat(plan.elsewhere()).isEmpty();
    assertThat(plan.shares()).containsOnly(entry("south", 20), entry("west", 10));
  }

  @Test
  void limitsEachSiteToOneBoundedPartAtATime() {
    OffloadPlan plan = plan(Objective.LATENCY, 10_000, offer("", 1), offer("south", 1));
    assertThat(plan.shares()).containsOnly(entry("south", 64));
    assertThat(
            OffloadPlan.of(
                    job(Objective.LATENCY, ""),
                    List.of(offer("", 1), offer("south", 1)),
                    10_000,
                    Set.of("south"))
                .shares())
        .describedAs("it works on some")
        .isEmpty();
  }

  @Test
  void offloadsEverythingWithoutALocalHolder() {
    OffloadPlan plan = plan(Objective.LATENCY, 3, offer("south", 2));
    assertThat(plan.elsewhere()).contains("its items go to site south");
    assertThat(plan.shares()).containsOnly(entry("south", 3));
  }

  @Test
  void offloadsTheLastSliceEvenIfSitesOutnumberSlices() {
    OffloadPlan plan = plan(Objective.LATENCY, 1, offer("south", 1), offer("west", 2));
    assertThat(plan.shares()).containsOnly(entry("south", 1), entry("west", 1));
    assertThat(plan(Objective.LATENCY, 0, offer("south", 1), offer("west", 2)).shares()).isEmpty();
  }

  @Test
  void offloadsNothingWithoutAnyHolder() {
    OffloadPlan plan = plan(Objective.LATENCY, 1_000);
    assertThat(plan.elsewhere()).isEmpty();
    assertThat(plan.shares()).isEmpty();
  }

  @Test
  void theCostObjectiveUsesOnlyTheCheapestLinks() {
    Offer dear = new Offer("south", 8, 0.5, NO_WEIGHT);
    assertThat(plan(Objective.COST, 10_000, offer("", 1), dear).shares()).isEmpty();
    assertThat(plan(Objective.LATENCY, 10_000, offer("", 1), dear).shares()).isNotEmpty();
    assertThat(plan(Objective.COST, 10_000, offer("", 1), dear, offer("west", 1)).shares())
        .containsOnlyKeys("west");
    assertThat(plan(Objective.COST, 10, dear, new Offer("west", 1, 0.2, NO_WEIGHT)).shares())
        .containsOnlyKeys("west");
  }

  @Test
  void theEnergyObjectiveUsesOnlyTheSiteWithTheLowestWeight() {
    Offer here = new Offer("", 3, 0, 2);
    Offer windy = new Offer("south", 1, 0, 1);
    OffloadPlan away = plan(Objective.ENERGY, 10, here, windy, offer("west", 9));
    assertThat(away.elsewhere()).contains("its items go to site south");
    assertThat(away.shares()).containsOnly(entry("south", 10));
    OffloadPlan home = plan(Objective.ENERGY, 10, here, offer("west", 9));
    assertThat(home.elsewhere()).isEmpty();
    assertThat(home.shares()).isEmpty();
  }

  @Test
  void aPartIsNotOffloadedAgain() {
    OffloadPlan plan =
        OffloadPlan.of(
            job(Objective.LATENCY, "north"), List.of(offer("south", 1)), 1_000, Set.of());
    assertThat(plan.elsewhere()).isEmpty();
    assertThat(plan.shares()).isEmpty();
  }

  private static final int MIB = 1 << 20;

  /** Plans over slices of the given sizes. The last slice is done. */
  private static OffloadPlan.Run next(int most, int... sliceBytes) {
    List<JournalEntry.Part> parts = new ArrayList<>();
    List<SliceState> states = new ArrayList<>();
    long end = 0;
    for (int bytes : sliceBytes) {
      end += bytes;
      parts.add(new JournalEntry.Part(end, Digest.sha256(new byte[0])));
      states.add(SliceState.NEW);
    }
    states.set(states.size() - 1, new SliceState(SliceState.Phase.DONE, "n", 2, 1, 0));
    JobSpec spec = job(Objective.LATENCY, "").spec();
    Job job = new Job(spec, sliceBytes.length * 16, 0);
    return OffloadPlan.next(new JournalEntry(job, parts), states, most);
  }

  @Test
  void offloadsUnclaimedSlicesFromTheEndOfAJob() {
    assertThat(next(2, 10, 10, 10, 10)).isEqualTo(new OffloadPlan.Run(1, 3));
    assertThat(next(9, 10, 10, 10, 10)).isEqualTo(new OffloadPlan.Run(0, 3));
    assertThat(next(9, 10)).isEqualTo(new OffloadPlan.Run(0, 0));
  }

  @Test
  void limitsThePartSizeInBytesButSendsAtLeastOneSlice() {
    assertThat(next(9, 3 * MIB, 3 * MIB, 3 * MIB, 3 * MIB, 1)).isEqualTo(new OffloadPlan.Run(2, 4));
    assertThat(next(9, MIB, 20 * MIB, 1)).isEqualTo(new OffloadPlan.Run(1, 2));
  }
}
