// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.reports.ReportOwners;
import io.rhizome.node.reports.ReportingNode;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SitePresenceTest {
  /** The view of a ship that has lost its only other site. */
  private static SitePresence ship(String regionOfPort) {
    List<ReportingNode> nodes =
        List.of(
            new ReportingNode(
                NodeId.ofPublicKey(new byte[] {1}), "a", "ship", "eu", true, true, false),
            new ReportingNode(
                NodeId.ofPublicKey(new byte[] {2}), "b", "port", regionOfPort, false, true, false));
    return new SitePresence(new ReportOwners(nodes, (site, other) -> false));
  }

  private static List<String> alerts(String regionOfPort) {
    SitePresence presence = ship(regionOfPort);
    return presence.problems().stream()
        .filter(problem -> !presence.isSymptom(problem))
        .map(problem -> problem.kind() + " " + problem.subject())
        .toList();
  }

  @Test
  void aSideOfTwoSitesTellsEachRegionOnce() {
    assertThat(alerts("eu")).containsExactly("site-cut-off ship");
    assertThat(alerts("us")).containsExactly("site-cut-off ship", "site-absent port");
  }

  @Test
  void theRemedyOfAnAbsentSiteIsACompleteCommand() {
    assertThat(ship("us").problems())
        .anyMatch(problem -> problem.remedy().endsWith("`rhizome node retire b`"));
  }
}
