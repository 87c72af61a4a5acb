// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.netty.util.NetUtil;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeState;
import java.net.Inet4Address;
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

  /** Returns whether a host is an address that the Internet does not route. */
  public static boolean isPrivate(String host) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    return literal != null
        && (isPrivate(literal) || literal.isLinkLocalAddress() || isShared(literal));
  }

  /** 100.64.0.0/10 of RFC 6598, which carriers' NATs and some VPNs use. */
  public static boolean isShared(InetAddress address) {
    byte[] bytes = address.getAddress();
    return address instanceof Inet4Address && bytes[0] == 100 && (bytes[1] & 0xc0) == 64;
  }

  /** RFC 1918, or a unique local address, RFC 4193. */
  public static boolean isPrivate(InetAddress address) {
    return address.isSiteLocalAddress()
        || (!(address instanceof Inet4Address) && (address.getAddress()[0] & 0xfe) == 0xfc);
  }
}
