// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class GossipAddressesTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Endpoint HOME = new Endpoint("host2", 7700);
  private static final Endpoint VPN = new Endpoint("100.64.0.2", 7700);

  private final Member plain = member(2, "");
  private final Member peer =
      plain.withState(
          plain.state().withLabels(new TreeMap<>(Map.of(MemberAddresses.LABEL, VPN.host()))));
  private long nowNanos;
  private final GossipAddresses addresses =
      new GossipAddresses(() -> view(member(1, ""), peer, member(3, "")), () -> nowNanos);

  @Test
  void followsTheAddressThatAnswersAndTriesAllAfterASilence() {
    assertThat(addresses.forDatagram(HOME, id(2))).containsExactly(HOME, VPN);
    addresses.onDatagram(id(2), VPN);
    assertThat(addresses.forDatagram(HOME, null)).containsExactly(VPN);
    assertThat(addresses.forStream(id(2), HOME)).isEqualTo(VPN);
    assertThat(addresses.forDatagram(HOME, id(2))).containsExactly(VPN);

    nowNanos += SECOND;
    assertThat(addresses.forDatagram(HOME, id(2))).containsExactly(HOME, VPN);
    nowNanos += 5 * SECOND;
    assertThat(addresses.forStream(id(2), HOME)).isEqualTo(HOME);
  }

  @Test
  void takesNoAddressThatTheMemberHasNotAnnounced() {
    addresses.onDatagram(id(2), new Endpoint("203.0.113.9", 7700));
    assertThat(addresses.forDatagram(HOME, null)).containsExactly(HOME);

    Endpoint only = new Endpoint("host3", 7700);
    assertThat(addresses.forDatagram(only, id(3))).containsExactly(only);
  }
}
