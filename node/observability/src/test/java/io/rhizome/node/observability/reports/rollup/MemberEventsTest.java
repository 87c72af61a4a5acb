// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.rollup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberEventsTest {
  private final MemberEvents members = new MemberEvents(id("self"));
  private Set<String> leaves = Set.of();
  private long nowMillis;

  private static NodeId id(String name) {
    return NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
  }

  /** Shows a view for ten seconds, in which this node is one of the two owners of its region. */
  private List<String> see(boolean present, long incarnation) {
    ReportOwners owners =
        new ReportOwners(
            List.of(
                new ReportingNode(id("self"), "self", "ship", "", true, true),
                new ReportingNode(id("near"), "near", "ship", "", present, true),
                new ReportingNode(id("far"), "far", "port", "land", present, true),
                new ReportingNode(id("steady"), "steady", "port", "land", true, true)),
            (from, to) -> false,
            new ReportOwners.Fleet(leaves::contains, leaves::contains, node -> false));
    List<String> events = new ArrayList<>();
    for (int second = 0; second < 10; second++) {
      nowMillis += 1_000;
      members
          .tick(nowMillis, owners, node -> false, node -> incarnation)
          .forEach(seen -> events.add(seen.kind() + " " + seen.subject() + " " + seen.absence()));
    }
    return events;
  }

  @Test
  void theStartAndTheEndOfAnAbsenceNameTheIncarnationThatWasLost() {
    assertThat(see(true, 3)).isEmpty();

    assertThat(see(false, 3)).containsExactlyInAnyOrder("node-died near 3", "node-died far 3");
    assertThat(see(true, 5))
        .containsExactlyInAnyOrder("node-returned near 3", "node-returned far 3");
    assertThat(see(false, 5)).containsExactlyInAnyOrder("node-died near 5", "node-died far 5");
  }

  @Test
  void aLeafNamesOnlyTheAbsencesAtItsOwnSite() {
    leaves = Set.of("ship");
    assertThat(see(true, 3)).isEmpty();

    assertThat(see(false, 3)).containsExactlyInAnyOrder("node-died near 3", "node-died far 0");
  }
}
