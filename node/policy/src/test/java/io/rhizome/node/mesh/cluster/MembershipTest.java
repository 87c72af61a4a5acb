// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.transport.RelayViews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembershipTest {
  @Test
  void leavesOutAMemberWhoseReleaseIsOlderThanTheLast(@TempDir Path directory) throws IOException {
    List<Roster.Entry> entries = new ArrayList<>();
    List<Member> members = new ArrayList<>();
    for (int protocol :
        List.of(
            Member.PROTOCOL,
            Member.OLDEST_PROTOCOL,
            Member.PROTOCOL + 1,
            Member.OLDEST_PROTOCOL - 1)) {
      Identity key = Identity.loadOrCreate(directory.resolve(protocol + ".key"));
      entries.add(Roster.Entry.of("n" + protocol, key, new TreeMap<>()));
      members.add(member(key.nodeId(), protocol));
    }

    MembershipView view =
        Membership.enrolledOnly(
            RelayViews.view(members.toArray(Member[]::new)),
            EnrollmentFixtures.of(new Roster(entries, List.of())));

    assertThat(view.members())
        .containsOnlyKeys(members.subList(0, 3).stream().map(Member::id).toList());
  }

  private static Member member(NodeId id, int protocol) {
    return new Member(
        id,
        Member.Status.ALIVE,
        1,
        GossipMembers.state(new Endpoint("192.0.2.1", 7700), ""),
        0,
        Reachability.DIRECT,
        null,
        Relaying.NONE,
        protocol);
  }
}
