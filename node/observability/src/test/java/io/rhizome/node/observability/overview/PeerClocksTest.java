// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerClocksTest {
  private static final long NOW = Instant.parse("2026-06-01T12:00:00Z").toEpochMilli();
  private static final Duration AHEAD = Duration.ofHours(3);
  private static final ReportingNode SELF = node("self", "rome", true);
  private static final ReportingNode NEAR = node("near", "rome", true);
  private static final ReportingNode SHIP = node("ship-1", "ship", true);
  private static final ReportingNode AWAY = node("away", "rome", false);
  private static final ReportOwners OWNERS =
      new ReportOwners(List.of(SELF, NEAR, SHIP, AWAY), (site, other) -> true);

  private final PeerClocks clocks = new PeerClocks(SELF);

  private static ReportingNode node(String name, String site, boolean present) {
    NodeId id = NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
    return new ReportingNode(id, name, site, "", present, false);
  }

  private void read(ReportingNode peer, Duration offset) {
    clocks.onReading(peer.id(), NOW + offset.toMillis(), NOW, 0);
  }

  private List<String> blamedAfter(Duration time) {
    return clocks.problems(OWNERS, NOW, time.toNanos()).stream().map(Problem::subject).toList();
  }

  @Test
  void toleratesTwoMinutes() {
    read(NEAR, Duration.ofMinutes(2));
    read(SHIP, Duration.ofMinutes(-2));

    assertThat(blamedAfter(Duration.ZERO)).isEmpty();
  }

  @Test
  void namesBothClocksIfThereIsNoThird() {
    read(NEAR, AHEAD);

    assertThat(blamedAfter(Duration.ZERO)).containsExactly("near/self");
    assertThat(clocks.problems(OWNERS, NOW, 0))
        .extracting(Problem::summary)
        .containsExactly(
            "the clock of node near said 2026-06-01T15:00:00Z when that of node self said"
                + " 2026-06-01T12:00:00Z");
  }

  @Test
  void blamesTheClockThatDiffersFromMost() {
    read(NEAR, Duration.ZERO);
    read(SHIP, AHEAD);
    assertThat(blamedAfter(Duration.ZERO)).containsExactly("ship-1");

    read(NEAR, AHEAD);
    assertThat(blamedAfter(Duration.ZERO)).containsExactly("self");
  }

  @Test
  void forgetsAbsentPeersAndOverdueReadings() {
    read(NEAR, Duration.ZERO);
    read(SHIP, AHEAD);
    read(AWAY, AHEAD);

    assertThat(blamedAfter(Duration.ofMinutes(3))).containsExactly("self/ship-1");
    assertThat(blamedAfter(Duration.ofMinutes(4))).isEmpty();
  }

  @Test
  void aLoneNodeReportsAClockThatWasNeverSet() {
    assertThat(clocks.problems(OWNERS, 60_000, 0))
        .extracting(Problem::summary)
        .containsExactly("the clock of node self says 1970-01-01T00:01:00Z");
  }

  @Test
  void onlyADifferenceOfMoreThanADayFromASetClockDisputesTheDate() {
    read(NEAR, Duration.ofHours(14));
    assertThat(clocks.disputedLead(OWNERS, 0)).isEmpty();
    read(NEAR, Duration.ofMillis(-NOW));
    assertThat(clocks.disputedLead(OWNERS, 0)).isEmpty();
    read(NEAR, Duration.ofDays(3));
    assertThat(clocks.disputedLead(OWNERS, 0)).contains(Duration.ZERO);
    read(NEAR, Duration.ofDays(-3));
    assertThat(clocks.disputedLead(OWNERS, 0)).contains(Duration.ofDays(3));
    read(SHIP, Duration.ZERO);
    assertThat(clocks.disputedLead(OWNERS, 0)).as("a majority agrees").isEmpty();
  }
}
