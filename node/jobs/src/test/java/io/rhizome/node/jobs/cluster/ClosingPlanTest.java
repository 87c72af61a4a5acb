// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static io.rhizome.node.jobs.cluster.StorePhase.CLOSED;
import static io.rhizome.node.jobs.cluster.StorePhase.FROZEN;
import static io.rhizome.node.jobs.cluster.StorePhase.IDLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ClosingPlanTest {
  private static final String DIGEST = "digest";
  private static final long NOW_NANOS = ClosingPlan.QUIET_NANOS;

  @Test
  void staysFrozenUntilAnOldReportOfAnIdlePeerIsReplaced() {
    ClosingPlan plan = frozenPlan();

    plan.onPeers(NOW_NANOS, List.of(peer("b", CLOSED), peer("c", IDLE)));
    assertThat(plan.phase()).isEqualTo(FROZEN);

    plan.onPeers(NOW_NANOS, List.of(peer("b", CLOSED), peer("c", FROZEN)));
    assertThat(plan.phase()).isEqualTo(CLOSED);
  }

  @Test
  void onlyWorkOfTheLastSecondsIsRecentAlthoughAnAbsentNodeKeepsTheStoreOpen() {
    ClosingPlan plan = new ClosingPlan("a", Optional.empty(), Long.MAX_VALUE, NOW_NANOS);
    assertThat(plan.hasRecentWork(NOW_NANOS)).isFalse();

    plan.onWork(NOW_NANOS);
    long laterNanos = NOW_NANOS + ClosingPlan.BUSY_NANOS;
    assertThat(plan.hasRecentWork(laterNanos - 1)).isTrue();

    assertThat(plan.beginFreeze(laterNanos, List.of(), Optional.empty())).isFalse();
    assertThat(plan.phase()).isEqualTo(StorePhase.OPEN);
    assertThat(plan.hasRecentWork(laterNanos)).isFalse();
  }

  private static ClosingPlan frozenPlan() {
    SortedSet<String> nodes = new TreeSet<>(List.of("a", "b", "c"));
    ClosingPlan plan = new ClosingPlan("a", Optional.empty(), Long.MAX_VALUE, 0);
    plan.onIdle(NOW_NANOS);
    plan.beginFreeze(
        NOW_NANOS,
        List.of(peer("b", IDLE), peer("c", IDLE)),
        Optional.of(new ClusterStatus(true, false, "a", nodes, nodes)));
    plan.onSummary(NOW_NANOS, new StoreSummary(nodes, new TreeMap<>(), DIGEST));
    return plan;
  }

  private static SitePeer peer(String name, StorePhase phase) {
    InetSocketAddress store = InetSocketAddress.createUnresolved(name, 1);
    String summary = phase == IDLE ? "" : DIGEST;
    return new SitePeer(
        name, Optional.of(new SitePeer.Part(store, phase, 1, summary, Optional.empty())));
  }
}
