// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusResponse;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A node's id starts with its site. */
class PolicyStatusesTest {
  private static String risk(String nodes, String voters) {
    return risk(nodes, voters, new TreeMap<>());
  }

  private static String risk(
      String nodes, String voters, SortedMap<String, PolicyStatusResponse> answers) {
    return new PolicyStatuses(
            PolicyStatusResponse.newBuilder().addAllVoters(List.of(voters.split(" ", -1))).build(),
            Stream.of(nodes.split(" ", -1))
                .map(id ->
                    NodeInfo.newBuilder()
                        .setNodeId(id)
                        .setStatus("ALIVE")
                        .putLabels("site", id.substring(0, 1))
                        .build())
                .toList(),
            answers)
        .siteRisk()
        .orElse("");
  }

  @Test
  void warnsIfWritesDependOnOneOfSeveralSites() {
    assertThat(risk("a1 a2 b1 c1", "a1 a2 b1"))
        .contains("if site a is lost: it holds 2 of 3 votes", "no priced, capped or thin link");
    assertThat(risk("a1 b1 b2", "a1 b1 b2")).contains("site b", "add a node at a third site");
    assertThat(risk("a1 b1 c1", "b1")).contains("site b", "voters: 3");
  }

  @Test
  void isSilentAboutAHeadOfficeWhoseOtherSitesAreAllMetered() {
    List<String> office = List.of("h1", "h2", "h3");
    PolicyStatusResponse free = PolicyStatusResponse.newBuilder().addAllVoters(office).build();
    TreeMap<String, PolicyStatusResponse> answers = new TreeMap<>();
    answers.put("a1", free.toBuilder().addAllMeteredVoters(office).build());
    assertThat(risk("h1 h2 h3 a1 b1", "h1 h2 h3", answers)).isEmpty();

    answers.put("b1", free);
    assertThat(risk("h1 h2 h3 a1 b1", "h1 h2 h3", answers)).contains("site h");
  }

  @Test
  void namesTheCostOfAMeteredLinkOnlyBetweenVoters() {
    PolicyStatusResponse free =
        PolicyStatusResponse.newBuilder().addAllVoters(List.of("a1", "a2", "b1")).build();
    PolicyStatusResponse metered = free.toBuilder().addMeteredVoters("a1").build();
    TreeMap<String, PolicyStatusResponse> answers = new TreeMap<>();
    answers.put("a1", free);
    answers.put("c1", metered);
    assertThat(new PolicyStatuses(free, List.of(), answers).warnings()).isEmpty();

    answers.put("b1", metered);
    assertThat(new PolicyStatuses(free, List.of(), answers).warnings())
        .singleElement()
        .asString()
        .contains("voters b1 and a1", "several GB a month", "add nodes");
  }

  @Test
  void aFollowerNamesTheLeaderOfTheHighestTerm() {
    PolicyStatusResponse follower = PolicyStatusResponse.newBuilder().setRole("FOLLOWER").build();
    PolicyStatusResponse.Builder leader = PolicyStatusResponse.newBuilder().setRole("LEADER");
    List<PolicyStatusResponse> answers =
        List.of(
            follower,
            leader.setLeader("new").setTerm(4).build(),
            leader.setLeader("deposed").setTerm(3).build());

    assertThat(PolicyStatuses.withLeader(follower, answers))
        .isEqualTo(follower.toBuilder().setLeader("new").setTerm(4).build());
    assertThat(PolicyStatuses.withLeader(follower, List.of(follower))).isEqualTo(follower);
  }

  @Test
  void isSilentIfVotesAreSpreadOrThereIsOneSite() {
    assertThat(risk("a1 a2 b1 c1", "a1 b1 c1")).isEmpty();
    assertThat(risk("a1 a2 b1 b2 c1", "a1 a2 b1 b2 c1")).isEmpty();
    assertThat(risk("a1 a2 a3", "a1 a2 a3")).isEmpty();
  }

  @Test
  void namesARevokedVoterAndDoesNotAdviseItsReturn() {
    assertThat(troubleAtC("aaaaaaaa"))
        .endsWith(
            "desktop (revoked); a revoked voter cannot return, so run: rhizome policy recover --from cccccccc");
    assertThat(troubleAtC("aaaaaaaa", "bbbbbbbb", "cccccccc"))
        .contains("desktop (revoked), bbbbbbbb; bring bbbbbbbb back", "policy recover");
  }

  private static String troubleAtC(String... voters) {
    PolicyStatusResponse here =
        PolicyStatusResponse.newBuilder()
            .addAllVoters(List.of(voters))
            .putRevokedVoters("aaaaaaaa", "desktop")
            .build();
    TreeMap<String, PolicyStatusResponse> answers = new TreeMap<>();
    answers.put("cccccccc", here);
    return new PolicyStatuses(here, List.of(), answers).quorumProblem().orElseThrow();
  }
}
