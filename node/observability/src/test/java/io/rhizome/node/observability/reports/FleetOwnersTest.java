// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An office of three nodes in the region land, and ships of two in the region sea. */
class FleetOwnersTest {
  private static ReportOwners view(int ships, boolean officeUp) {
    List<ReportingNode> nodes = new ArrayList<>();
    for (int i = 0; i < 3 + 2 * ships; i++) {
      boolean office = i < 3;
      nodes.add(
          new ReportingNode(
              NodeId.ofPublicKey(Integer.toString(i).getBytes(StandardCharsets.UTF_8)),
              "n" + i,
              office ? "hq" : "ship-" + (i - 3) / 2,
              office ? "land" : "sea",
              officeUp || !office,
              !office));
    }
    return new ReportOwners(
        nodes,
        (site, other) -> true,
        new ReportOwners.Fleet(
            site -> !site.equals("hq"), site -> !site.equals("hq"), id -> false));
  }

  @Test
  void theOfficeSumsTheShipsAndAShipThatSeesOnlyItselfAgrees() {
    ReportOwners all = view(2_000, true);

    assertThat(all.keepersOf("sea")).extracting(ReportingNode::site).containsExactly("hq", "hq");
    assertThat(view(1, true).keepersOf("sea")).isEqualTo(all.keepersOf("sea"));
    assertThat(all.regionsHelpedBy(all.ofRegion("sea").get(1), 2)).containsExactly("sea");
    assertThat(all.regionsHelpedBy(all.regionOrder("sea").get(2), 2)).isEmpty();
  }

  @Test
  void noShipKeepsTheOfficesHistory() {
    assertThat(view(1, true).keepersOf("land"))
        .extracting(ReportingNode::site)
        .containsExactly("hq", "hq");
    assertThat(view(1, false).keepersOf("land")).isEmpty();
  }

  @Test
  void shipsSumThemselvesWithoutAnOffice() {
    assertThat(view(4, false).ofRegion("sea")).hasSize(2).allMatch(ReportingNode::dialsOutOnly);
  }
}
