// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import static io.rhizome.gossip.swim.Fixtures.authority;
import static io.rhizome.gossip.swim.Fixtures.id;
import static io.rhizome.gossip.swim.Fixtures.own;
import static io.rhizome.gossip.swim.Fixtures.sender;
import static io.rhizome.gossip.swim.Fixtures.state;
import static io.rhizome.gossip.swim.Fixtures.suspectMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.Fixtures;
import io.rhizome.gossip.swim.Swim;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Node 0 receives node 1's suspicions of other members. */
class UnconfirmedSuspicionsTest {
  private static final int MEMBERS = 64;
  private static final long INCARNATION = 1L << 32;

  private final Swim swim =
      new Swim(0, id(0), 1, state(0, 0), GossipConfig.defaults(), authority(0), new Random(1));
  private final Fixtures.Recorder out = new Fixtures.Recorder();
  private final List<OwnRecords> owners = new ArrayList<>();

  @Test
  void oneSourceCanMakeAtMostAnEighthOfTheMeshAvoided() {
    meet(MEMBERS - 1);
    suspect(1, 2, MEMBERS - 1);
    assertThat(avoided()).hasSize(MEMBERS / 8);
    assertThat(swim.counters().suspicionsIgnored()).isEqualTo(MEMBERS - 2 - MEMBERS / 8);
    assertThat(out.events).doesNotHaveAnyElementsOfTypes(SwimEvent.Suspected.class);
  }

  @Test
  void acceptsThreeUnconfirmedSuspicionsPerSourceInASmallMesh() {
    meet(7);
    suspect(1, 2, 7);
    assertThat(avoided()).hasSize(3);
  }

  @Test
  void aConfirmedSuspicionCountsDespiteTheLimit() {
    meet(MEMBERS - 1);
    suspect(1, 2, MEMBERS - 1);
    suspect(2, 40, 50);
    assertThat(avoided()).contains(id(40), id(50)).hasSize(MEMBERS / 8 + 11);
    assertThat(swim.status(id(45))).contains(Member.Status.SUSPECT);
  }

  @Test
  void theLimitAppliesPerSourceSoMassFailuresAreStillAvoided() {
    meet(MEMBERS - 1);
    for (int source = 1; source <= 8; source++) {
      suspect(source, 20 + 5 * source, 24 + 5 * source);
    }
    assertThat(avoided()).hasSize(40 - 1);
    assertThat(swim.counters().suspicionsIgnored()).isZero();
  }

  @Test
  void refutationsBringASourceBackBelowItsLimit() {
    meet(MEMBERS - 1);
    suspect(1, 2, 9);
    suspect(1, 20, 20);
    assertThat(avoided()).doesNotContain(id(20));
    for (int node = 2; node <= 5; node++) {
      OwnRecords owner = owners.get(node - 1);
      hear(node, new Message.Statement(owner.raiseIncarnation(owner.incarnation())));
    }
    suspect(1, 21, 21);
    assertThat(avoided()).contains(id(21)).doesNotContain(id(2));
  }

  private void meet(int members) {
    for (int node = 1; node <= members; node++) {
      owners.add(own(node, 1));
      hear(node, new Message.Statement(owners.get(node - 1).alive()));
    }
  }

  private void suspect(int source, int first, int last) {
    for (int suspectedNode = first; suspectedNode <= last; suspectedNode++) {
      hear(source, new Message.Suspect(suspectMessage(suspectedNode, INCARNATION, source)));
    }
  }

  private List<NodeId> avoided() {
    return swim.view().members().values().stream()
        .filter(member -> member.reachability().equals(Reachability.NONE))
        .map(Member::id)
        .toList();
  }

  private void hear(int from, Message message) {
    swim.onPacket(0, sender(from), List.of(message), out);
  }
}
