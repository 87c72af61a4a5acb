// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.netty.util.NetUtil;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeState;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a member. Its alive record has one. A label lists the others, the best first,
 * and they have the same ports.
 */
public final class MemberAddresses {
  /** The label with the further addresses of a machine, as literals with commas between. */
  public static final String LABEL = "other-addresses";

  /** Covers a wired, a wireless and a VPN interface, each with IPv4 and IPv6. */
  public static final int MAX_OTHERS = 5;

  private MemberAddresses() {}

  /** Returns the further hosts in a node's labels. Leaves out those that cannot lead to a peer. */
  public static List<String> otherHosts(Map<String, String> labels) {
    String label = labels.get(LABEL);
    return label == null
        ? List.of()
        : Stream.of(label.split(",", -1))
            .limit(MAX_OTHERS)
            .filter(host -> host.indexOf('[') < 0 && host.indexOf('%') < 0)
            .filter(host -> isRemote(NetUtil.createInetAddressFromIpAddressString(host)))
            .toList();
  }

  private static boolean isRemote(@Nullable InetAddress address) {
    return address != null
        && !address.isLoopbackAddress()
        && !address.isAnyLocalAddress()
        && !address.isLinkLocalAddress()
        && !address.isMulticastAddress();
  }

  /** Returns all addresses of a node's mesh port, the advertised one first. */
  public static List<Endpoint> mesh(NodeState state) {
    return withOthers(state.mesh(), state);
  }

  /** Returns all addresses of a node's public gRPC port, the advertised one first. */
  public static List<Endpoint> api(NodeState state) {
    return state.api().host().equals(state.mesh().host())
        ? withOthers(state.api(), state)
        : List.of(state.api());
  }

  private static List<Endpoint> withOthers(Endpoint advertised, NodeState state) {
    List<String> others = otherHosts(state.labels());
    return others.isEmpty()
        ? List.of(advertised)
        : Stream.concat(Stream.of(advertised.host()), others.stream())
            .distinct()
            .map(host -> new Endpoint(host, advertised.port()))
            .toList();
  }
}
