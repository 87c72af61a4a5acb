// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.v1.NodeInfo;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The hosts that the certificates of nodes name without the operator's word. */
final class AdvertisedHosts {
  /** The number of nodes that announce each host. */
  private final Map<String, Long> announcers;

  AdvertisedHosts(List<NodeInfo> up) {
    announcers =
        up.stream()
            .flatMap(node -> Stream.concat(main(node), further(node)).distinct())
            .collect(Collectors.groupingBy(host -> host, Collectors.counting()));
  }

  /**
   * Returns a node's main addresses, and the further ones that are private and its alone. A node
   * can announce any further address, and could otherwise pose as a public server or as a member.
   * Only the operator can name a wildcard.
   */
  Set<String> of(NodeInfo node) {
    return Stream.concat(
            main(node).filter(host -> HostNames.comparable(host).isPresent()),
            further(node)
                .filter(MemberAddresses::isPrivate)
                .filter(host -> announcers.getOrDefault(host, 0L) <= 1))
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Returns the stable names and the ids of nodes, by which clients tell them apart. */
  static Set<String> reservedFor(Collection<Roster.Entry> nodes) {
    return nodes.stream()
        .flatMap(node -> Stream.of(HostNames.stableName(node.id()), node.id().toString()))
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether a host is a spelling of a site's name, or of one of the names from {@link
   * #reservedFor}.
   */
  static boolean isReserved(String host, Set<String> reserved) {
    return HostNames.isSiteName(host)
        || HostNames.comparable(host).filter(reserved::contains).isPresent();
  }

  private static Stream<String> main(NodeInfo node) {
    return Stream.of(node.getApiAddress(), node.getMeshAddress())
        .map(address -> Endpoint.parse(address).host());
  }

  private static Stream<String> further(NodeInfo node) {
    return MemberAddresses.otherHosts(node.getLabelsMap()).stream();
  }
}
