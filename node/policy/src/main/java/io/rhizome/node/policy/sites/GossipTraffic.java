// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.DatagramObserver;
import io.rhizome.node.mesh.link.LinkTraffic;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** Adds gossip datagrams to the traffic of their links. Confined to the gossip thread. */
public final class GossipTraffic implements DatagramObserver {
  private static final int MAX_ADDRESSES = 16_384;

  private final LinkTraffic traffic;
  private final Supplier<MembershipView> membership;
  private final Map<Endpoint, LinkTraffic.Counters> byAddress = new HashMap<>();

  public GossipTraffic(LinkTraffic traffic, Supplier<MembershipView> membership) {
    this.traffic = traffic;
    this.membership = membership;
  }

  @Override
  public void onSent(Endpoint to, int bytes) {
    LinkTraffic.Counters link = byAddress.get(to);
    if (link != null) {
      link.sentBytes().add(bytes);
      link.background().onDatagram(bytes);
    }
  }

  @Override
  public void onReceived(NodeId sender, Endpoint from, int bytes) {
    LinkTraffic.Counters link = traffic.to(sender).orElse(null);
    if (link == null) {
      byAddress.remove(from);
      return;
    }
    link.receivedBytes().add(bytes);
    link.background().onDatagram(bytes);
    if (byAddress.size() >= MAX_ADDRESSES) {
      byAddress.clear();
    }
    // Acks go to the source address, and probes to the advertised address.
    byAddress.put(from, link);
    membership.get().member(sender).ifPresent(peer -> byAddress.put(peer.state().mesh(), link));
  }
}
