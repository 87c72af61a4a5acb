// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.mesh.members.Presence;
import io.rhizome.node.mesh.members.Sighting;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PeerAddressesTest {
  private final SortedMap<NodeId, Sighting> seen = new TreeMap<>();
  private final PeerAddresses addresses =
      new PeerAddresses(id(0), () -> seen, id -> seen.get(id) != null);

  private static NodeId id(int node) {
    return NodeId.ofPublicKey(new byte[] {(byte) node, (byte) (node >> 8)});
  }

  private static Endpoint at(int port) {
    return new Endpoint("10.0.0.1", port);
  }

  private void remember(int node, Presence presence) {
    NodeState state = new NodeState(at(node), at(node), new TreeMap<>(), List.of());
    seen.put(id(node), new Sighting(id(node), presence, 1, 0, state, List.of()));
  }

  @Test
  void givesEveryAbsentPeerInTurnAndNoPresentOne() {
    IntStream.rangeClosed(1, 20).forEach(node -> remember(node, Presence.ABSENT));
    remember(21, Presence.ALIVE);
    Supplier<List<Endpoint>> leads = addresses.inTurn();

    assertThat(Stream.generate(leads).limit(3).flatMap(List::stream).distinct())
        .hasSize(20)
        .doesNotContain(at(21));
  }

  @Test
  void aFloodOfStrangersHidesNoMemberAndStartsOneSearch() {
    remember(1, Presence.DEAD);
    assertThat(addresses.onAnnounced(0, id(1), at(2))).isTrue();
    for (int stranger = 100; stranger < 1_000; stranger++) {
      assertThat(addresses.onAnnounced(stranger, id(stranger), at(stranger))).isFalse();
    }

    assertThat(addresses.inTurn().get())
        .contains(at(1), at(2))
        .hasSize(PeerAddresses.ANNOUNCED_AT_ONCE + 1);
  }
}
