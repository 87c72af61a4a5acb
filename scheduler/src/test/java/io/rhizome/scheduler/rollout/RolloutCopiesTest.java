// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.rollout.RolloutCopies.Operation;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RolloutCopiesTest {
  private static final RolloutProgress REVERTED =
      RolloutProgress.START.end(RolloutProgress.Phase.REVERTED, "");

  private final RolloutCopies copies =
      new RolloutCopies(new RolloutPlan(2, 3, List.of(), 20, 1, RolloutMesh.ANALYSIS));

  private Optional<Operation> next(Set<Long> served, Set<Long> retained) {
    Host self = new Host(NodeId.ofPublicKey(new byte[] {1}), "self", "a", served, Set.of(1L, 2L));
    return copies.next(0, REVERTED, new RolloutView(self, List.of(self), 1, retained));
  }

  @Test
  void loadsAWinnerThatWasOnlyFetchedAheadButNotAgainAfterAnUnload() {
    assertThat(next(Set.of(1L), Set.of())).contains(new Operation(Operation.Kind.LOAD, 2));
    copies.onEnded(0, true);
    assertThat(next(Set.of(1L, 2L), Set.of())).isEmpty();
    assertThat(next(Set.of(1L), Set.of())).isEmpty();
  }

  @Test
  void leavesANodeAloneThatServesAnOlderVersionForAnAlias() {
    assertThat(next(Set.of(1L), Set.of(1L))).isEmpty();
  }

  @Test
  void aDrainedNodeUnloadsTheLoserOnceAnotherNodeServesTheWinner() {
    Host self =
        new Host(NodeId.ofPublicKey(new byte[] {1}), "self", "a", Set.of(3L), Set.of(2L, 3L));
    Host other = new Host(NodeId.ofPublicKey(new byte[] {2}), "other", "a", Set.of(2L), Set.of(2L));
    RolloutView alone = new RolloutView(self, List.of(self), 2, Set.of(), node -> false, true);
    RolloutView both =
        new RolloutView(self, List.of(self, other), 2, Set.of(), node -> false, true);
    long minute = 60_000_000_000L;

    assertThat(copies.next(0, REVERTED, alone)).contains(new Operation(Operation.Kind.LOAD, 2));
    copies.onEnded(0, false);
    assertThat(copies.next(minute, REVERTED, both)).isEmpty();
    assertThat(copies.next(2 * minute, REVERTED, both))
        .contains(new Operation(Operation.Kind.UNLOAD, 3));
  }
}
