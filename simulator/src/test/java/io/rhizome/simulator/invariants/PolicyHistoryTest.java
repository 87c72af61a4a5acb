// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariants;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PolicyHistoryTest {
  private final List<String> broken = new ArrayList<>();
  private final PolicyHistory<List<String>> history =
      new PolicyHistory<>((promise, evidence) -> broken.add(promise));

  @Test
  void aWriteBindsItsVersionAndLaterOnes() {
    history.onAcknowledged("tenant", 5, documents -> documents.contains("tenant"));
    history.onShown("a", 4, List.of());
    history.onShown("a", 5, List.of("tenant"));
    assertThat(broken).isEmpty();

    history.onShown("b", 6, List.of());
    assertThat(broken).containsExactly(Invariant.DURABLE_WRITE.text());
  }

  @Test
  void twoNodesMustAgreeOnAVersion() {
    history.onShown("a", 4, List.of("route"));
    history.onShown("b", 4, List.of("route"));
    history.onShown("c", 4, List.of());

    assertThat(broken).containsExactly(Invariant.SAME_VERSION.text());
  }

  @Test
  void aTermHasOneLeaderInEachEpoch() {
    history.onLeader("0/3", "a");
    history.onLeader("0/3", "a");
    history.onLeader("1/3", "b");
    history.onLeader("0/3", "b");

    assertThat(broken).containsExactly(Invariant.ONE_LEADER.text());
  }
}
