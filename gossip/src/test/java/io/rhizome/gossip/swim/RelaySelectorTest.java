// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import static io.rhizome.gossip.swim.Fixtures.authority;
import static io.rhizome.gossip.swim.Fixtures.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RecordVerifier;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.MutableSwimCounters;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.spread.Dissemination;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RelaySelectorTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final MutableSwimCounters counters = new MutableSwimCounters();
  private final MemberTable table =
      new MemberTable(
          GossipConfig.defaults(),
          id(0),
          authority(0),
          new RecordVerifier(authority(0), counters),
          new Dissemination(),
          counters);
  private final Fixtures.Recorder out = new Fixtures.Recorder();
  private RelayAdvice advice = new RelayAdvice(true, Set.of());
  private final RelaySelector selector = new RelaySelector(table, () -> advice, 0);

  @Test
  void choosesTheNearestMembersOfDifferentSites() {
    meet(1, "a", 20);
    meet(2, "a", 21);
    meet(3, "b", 50);
    meet(4, "c", 90);
    meet(5, "d", 200);
    assertThat(selector.onTick(0)).isTrue();
    assertThat(selector.relays()).containsExactly(id(1), id(3), id(4));
  }

  @Test
  void keepsItsRelaysUnlessAnotherIsMuchNearer() {
    meet(1, "a", 20);
    meet(2, "b", 50);
    meet(3, "c", 90);
    selector.onTick(0);
    meet(4, "d", 80);
    assertThat(selector.onTick(20 * SECOND)).isFalse();
    meet(5, "e", 30);
    assertThat(selector.onTick(40 * SECOND)).isTrue();
    assertThat(selector.relays()).containsExactlyInAnyOrder(id(1), id(2), id(5));
  }

  @Test
  void choosesTwoRelaysThatPolicyAllowsHoweverFarTheyAre() {
    for (int node = 1; node <= 5; node++) {
      meet(node, "site" + node, 20L * node);
    }
    advice = new RelayAdvice(true, Set.of(id(1), id(2), id(3)));
    selector.onTick(0);
    assertThat(selector.relays()).containsExactly(id(4), id(5), id(1));
  }

  @Test
  void replacesARelayThatLeftWithinASecondButNeverByNothing() {
    meet(1, "a", 20);
    selector.onTick(0);
    table.onLeave(0, Fixtures.own(1, 1).leave(), out);
    assertThat(selector.onTick(SECOND)).isFalse();
    meet(2, "b", 90);
    assertThat(selector.onTick(2 * SECOND)).isTrue();
    assertThat(selector.relays()).containsExactly(id(2));
  }

  @Test
  void dropsItsRelaysWhenPeersCanConnectAgain() {
    meet(1, "a", 20);
    selector.onTick(0);
    advice = RelayAdvice.NONE;
    assertThat(selector.onTick(SECOND)).isTrue();
    assertThat(selector.relays()).isEmpty();
  }

  @Test
  void keepsTwoRelaysAcrossAMeteredLinkAndPingsThemRarely() {
    meet(1, "a", 20);
    meet(2, "b", 30);
    meet(3, "c", 40);
    for (Peer peer : table.usable()) {
      table.usable().setMetered(peer, true);
    }
    selector.onTick(0);
    assertThat(selector.takeKeepAlives(0)).containsExactly(id(1), id(2));
    selector.onStreamLost(id(2));
    assertThat(selector.takeKeepAlives(39 * SECOND)).containsExactly(id(2));
    assertThat(selector.takeKeepAlives(40 * SECOND)).containsExactly(id(1));
  }

  private Peer meet(int node, String site, long rttMillis) {
    NodeState state = Fixtures.state(node, 0).withLabels(new TreeMap<>(Map.of("site", site)));
    OwnRecords records = new OwnRecords(id(node), 1, state, authority(node));
    table.onAlive(0, records.alive(), out);
    records.announce().forEach(table::onRecord);
    Peer peer = Objects.requireNonNull(table.get(id(node)));
    table.links().onAnswer(0, peer, PacketSource.Link.DATAGRAM, out);
    table.links().onRoundTrip(peer, rttMillis * MILLI);
    return peer;
  }
}
