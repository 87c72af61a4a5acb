// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SitePresenceTest {
  /** The view of a ship that has lost its only other site. */
  private static SitePresence ship(String regionOfPort) {
    List<ReportingNode> nodes =
        List.of(
            new ReportingNode(NodeId.ofPublicKey(new byte[] {1}), "a", "ship", "eu", true, false),
            new ReportingNode(
                NodeId.ofPublicKey(new byte[] {2}), "b", "port", regionOfPort, false, false));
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

  private static List<String> fleetProblems(List<String> present, List<String> absent) {
    List<ReportingNode> nodes =
        Stream.concat(present.stream(), absent.stream())
            .map(site ->
                new ReportingNode(
                    NodeId.ofPublicKey(site.getBytes(StandardCharsets.UTF_8)),
                    site,
                    site,
                    "",
                    present.contains(site),
                    false))
            .toList();
    ReportOwners.Fleet fleet =
        new ReportOwners.Fleet(site -> !site.equals("hq"), site -> !site.equals("hq"), id -> false);
    return new SitePresence(new ReportOwners(nodes, (site, other) -> true, fleet))
        .problems().stream().map(problem -> problem.kind() + " " + problem.subject()).toList();
  }

  @Test
  void anOfficeIsCutOffOnlyOnceNoLeafIsLeftAndALeafBlamesItsOwnLink() {
    assertThat(fleetProblems(List.of("hq", "a"), List.of("b", "c", "d")))
        .containsExactly("site-absent b", "site-absent c", "site-absent d");
    assertThat(fleetProblems(List.of("hq"), List.of("a", "b", "c", "d")))
        .containsExactly("site-cut-off hq");
    assertThat(fleetProblems(List.of("a"), List.of("hq"))).containsExactly("site-cut-off a");
  }
}
