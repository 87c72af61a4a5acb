// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.FarMembers.Question;
import io.rhizome.node.mesh.members.FarMembers.Subject;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.scheduler.Place;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class DirectoryQueriesTest {
  private static final NodeId OFFICE = NodeId.ofPublicKey(new byte[] {0});
  private final SortedMap<NodeId, Member> members = new TreeMap<>();

  private final DirectoryQueries answers =
      new DirectoryQueries(
          this::view,
          new Sightings(this::view, node -> true, () -> 0)::current,
          site -> site.startsWith("ship"),
          DirectoryQueriesTest::place);

  private static Place place(Member member) {
    String site = member.state().labels().getOrDefault("site", "");
    return new Place("sea", site, "edge", site.equals("ship-eu") ? "eu" : "us", 0);
  }

  private MembershipView view() {
    return new MembershipView(OFFICE, members.size(), members);
  }

  private void add(String site, Member.Status status, List<NodeId> relays, String... models) {
    NodeId id = NodeId.ofPublicKey(new byte[] {(byte) members.size()});
    Endpoint at = new Endpoint(site, 7700);
    NodeState state =
        new NodeState(
            at,
            at,
            new TreeMap<>(Map.of("site", site)),
            Arrays.stream(models)
                .map(model -> new Residency(model, 1, "0".repeat(64), Residency.State.READY))
                .toList());
    members.put(
        id, new Member(id, status, 1, state, -1, Reachability.DIRECT, null, new Relaying(relays)));
  }

  @BeforeEach
  void addFleet() {
    add("hq", Member.Status.ALIVE, List.of(), "common");
    for (int i = 0; i < 100; i++) {
      add("ship" + i, Member.Status.ALIVE, List.of(OFFICE), "common", "afloat");
    }
    add("ship-open", Member.Status.ALIVE, List.of(), "common", "rare");
    add("ship-lost", Member.Status.DEAD, List.of(), "afloat", "sunk");
  }

  private List<Member> find(Subject subject, String name) {
    return answers.find(OFFICE, "ship0", new Question(subject, name, 0)).getMembersList().stream()
        .map(DirectoryClient::read)
        .toList();
  }

  @Test
  void namesThreeLivingHoldersWithTheirRelaysAndOnlyThatModel() {
    assertThat(find(Subject.MODEL, "afloat"))
        .hasSize(DirectoryQueries.HOLDERS)
        .allSatisfy(holder -> {
          assertThat(holder.status()).isEqualTo(Member.Status.ALIVE);
          assertThat(holder.relaying()).isEqualTo(new Relaying(List.of(OFFICE)));
          assertThat(holder.state().models())
              .extracting(Residency::model)
              .containsExactly("afloat");
        });
    assertThat(find(Subject.MODEL, "sunk"))
        .extracting(Member::status)
        .containsExactly(Member.Status.DEAD);
    assertThat(find(Subject.MODEL, "typo")).isEmpty();
  }

  @Test
  void namesHoldersOfEachResidencyZone() {
    add("ship-eu", Member.Status.ALIVE, List.of(OFFICE), "afloat");
    assertThat(find(Subject.MODEL, "afloat"))
        .extracting(member -> place(member).zone())
        .containsExactlyInAnyOrder("us", "us", "us", "eu");
  }

  @Test
  void theCatalogueHasOneHolderOfEachModelThatTheCallerDoesNotFollow() {
    assertThat(find(Subject.CATALOGUE, ""))
        .flatExtracting(member -> member.state().models())
        .extracting(Residency::model)
        .containsExactly("rare");
  }

  @Test
  void anOperatorGetsAllOtherLeavesAndOnlyThoseThatAcceptConnectionsAreMeetingPoints() {
    assertThat(find(Subject.ALL, "")).hasSize(101);
    assertThat(answers.meetingPoints().orElseThrow().getAddressesList())
        .containsExactly("ship-open:7700");
  }
}
