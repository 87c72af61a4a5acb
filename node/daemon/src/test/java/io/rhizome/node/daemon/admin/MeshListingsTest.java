// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MeshListingsTest {
  @Test
  void namesAMemberWhoseLabelsHaveNotArrived(@TempDir Path dir) throws IOException {
    Roster.Entry ship =
        Roster.Entry.of(
            "ship-1",
            Identity.loadOrCreate(dir.resolve("key")),
            new TreeMap<>(Map.of("site", "ship")));
    Enrollments enrolled = EnrollmentFixtures.of(new Roster(List.of(ship), List.of()));
    Endpoint address = new Endpoint("ship-1", 7700);
    NodeState unlabelled = new NodeState(address, address, new TreeMap<>(), List.of());
    Member member = new Member(ship.id(), Member.Status.ALIVE, 1, unlabelled, -1);
    MembershipView view =
        new MembershipView(ship.id(), 1, new TreeMap<>(Map.of(ship.id(), member)));
    KnownMembers members =
        new KnownMembers(
            new Sightings(() -> view, enrolled::isNode, () -> 0),
            () -> enrolled,
            FarMembers.none());

    List<NodeInfo> listed =
        MeshListings.nodes(view, members, Map.of(), node -> MeshChannels.PathText.NONE);

    assertThat(listed)
        .extracting(NodeInfo::getLabelsMap)
        .containsExactly(Map.of("name", "ship-1", "site", "ship"));
  }
}
