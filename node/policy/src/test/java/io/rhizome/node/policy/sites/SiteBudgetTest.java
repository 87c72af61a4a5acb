// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.link.BackgroundTraffic.Kind;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SiteBudgetTest {
  private final SiteBudget first = new SiteBudget(NodeId.ofPublicKey(new byte[] {1}));
  private final SiteBudget second = new SiteBudget(NodeId.ofPublicKey(new byte[] {2}));

  private static void send(SiteBudget node, int minutes, Map<Kind, Long> bytesPerSecond) {
    for (int i = 0; i < 60 * minutes; i++) {
      node.add(bytesPerSecond);
      node.pass(TimeUnit.SECONDS.toNanos(1));
    }
  }

  @Test
  void namesTheTrafficAfterHalfAnHourAndEndsAfterTenQuietMinutes() {
    send(first, 29, Map.of(Kind.VOTES, 1_000L, Kind.GOSSIP, 100L));
    assertThat(first.problem("ship")).isEmpty();
    send(first, 1, Map.of(Kind.VOTES, 1_000L, Kind.GOSSIP, 100L));

    Problem problem = first.problem("ship").orElseThrow();
    assertThat(problem.summary())
        .contains("2.9 GB a month", "budget of 1.0: votes 2.59, gossip 0.26");
    assertThat(problem.remedy()).contains("voters");
    send(first, 10, Map.of(Kind.GOSSIP, 100L));
    assertThat(first.problem("ship")).isEmpty();
  }

  @Test
  void addsTheNodesOfTheSiteUntilOneFallsSilent() {
    send(first, 30, Map.of(Kind.GOSSIP, 250L));
    send(second, 30, Map.of(Kind.POLICY, 250L));
    assertThat(first.problem("ship")).isEmpty();

    second.ownRates().forEach(first::merge);
    second.ownRates().forEach(first::merge);
    assertThat(first.problem("ship").orElseThrow().summary()).contains("1.3 GB");
    send(first, 20, Map.of(Kind.GOSSIP, 250L));
    assertThat(first.problem("ship")).isEmpty();
  }

  @Test
  void ignoresBurstsAndTheTrafficOfRequestsAndJobs() {
    send(first, 15, Map.of(Kind.POLICY, 100_000L));
    send(first, 15, Map.of(Kind.LOAD, 100_000L, Kind.JOBS, 100_000L));
    assertThat(first.problem("ship")).isEmpty();
  }
}
