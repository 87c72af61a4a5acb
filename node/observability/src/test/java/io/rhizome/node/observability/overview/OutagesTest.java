// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.MeshEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each of the sites a, b and c has one node, such as a1. Times are in minutes. */
final class OutagesTest {
  private static final long MINUTE = 60_000;

  private final List<MeshEvent> events = new ArrayList<>();

  private void record(long minute, String kind, String subject, String observer) {
    events.add(
        MeshEvent.newBuilder()
            .setTimeMillis(minute * MINUTE)
            .setKind(kind)
            .setSubject(subject)
            .setSite(subject.substring(0, 1))
            .setObserver(observer)
            .build());
  }

  private void recordLoss(long minute, String site, String observer) {
    record(minute, "node-died", site + "1", observer);
    record(minute, "site-away", site, observer);
  }

  private List<String> outages(String... awayNow) {
    List<ReportingNode> nodes =
        Stream.of("a", "b", "c")
            .map(site ->
                new ReportingNode(
                    NodeId.ofPublicKey(new byte[] {(byte) site.charAt(0)}),
                    site + "1",
                    site,
                    "",
                    !List.of(awayNow).contains(site),
                    false))
            .toList();
    return Outages.of(events, new ReportOwners(nodes, (from, to) -> false)).stream()
        .map(each ->
            "%s %d-%d%s"
                .formatted(
                    each.getSubject(),
                    each.getFromMillis() / MINUTE,
                    each.getToMillis() / MINUTE,
                    each.getOngoing() ? " ongoing" : ""))
        .toList();
  }

  @Test
  void aSiteStandsForItsNodes() {
    recordLoss(10, "a", "b1");
    assertThat(outages("a")).containsExactly("a 10-0 ongoing");
    record(70, "site-returned", "a", "b1");
    record(70, "node-returned", "a1", "b1");
    record(70, "node-started", "a1", "a1");
    assertThat(outages()).containsExactly("a 10-70");
    assertThat(Outages.unrecordedReturns(events)).isEmpty();
  }

  @Test
  void theStartsOfNodesEndTheOutagesOfAMeshThatDiedWhole() {
    recordLoss(10, "a", "c1");
    recordLoss(20, "b", "c1");
    Stream.of("a1", "b1", "c1").forEach(node -> record(40, "node-started", node, node));
    assertThat(outages()).containsExactly("c1 0-40", "b 20-40", "a 10-40");
    assertThat(Outages.unrecordedReturns(events))
        .extracting(MeshEvent::getText)
        .containsExactly("site a is back", "site b is back");
  }

  @Test
  void aReturnThatIsRecordedAfterTheStartIsNotRepeated() {
    recordLoss(10, "a", "b1");
    record(70, "node-started", "a1", "a1");
    record(71, "site-returned", "a", "b1");
    assertThat(Outages.unrecordedReturns(events)).isEmpty();
  }

  @Test
  void theCutThatTheLastNodeOfADyingMeshSawEndsWhenItAndAnotherHaveStarted() {
    record(10, "site-cut-off", "c", "c1");
    record(30, "node-started", "c1", "c1");
    record(40, "node-started", "a1", "a1");
    assertThat(outages()).containsExactly("c 10-40");
    record(90, "site-cut-off", "c", "c1");
    assertThat(outages("a", "b")).containsExactly("c 90-0 ongoing", "c 10-40");
  }

  @Test
  void aFirstStartIsNoOutage() {
    record(1, "node-started", "a1", "a1");
    assertThat(outages()).isEmpty();
  }

  @Test
  void aPresentSiteIsNotAwayEvenIfNobodyRecordedItsReturn() {
    recordLoss(10, "a", "b1");
    assertThat(outages()).containsExactly("a 10-0");
  }

  @Test
  void aRestartDoesNotEndACut() {
    record(10, "site-cut-off", "a", "a1");
    record(20, "node-started", "a1", "a1");
    assertThat(outages("b", "c")).containsExactly("a 10-0 ongoing");
  }
}
