// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.v1.NodeInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The nodes that a join token names as seeds, those that most machines can reach first. */
record TokenSeeds(List<NodeInfo> nodes) {
  private static final int MAX_SEEDS = 5;

  /** From where a node can be reached, as far as the mesh and its address tell. */
  private enum Reach {
    ANYWHERE,
    PRIVATE_NETWORK,
    OWN_SITE,
    OWN_MACHINE
  }

  /** Picks among the live nodes by reach, then preferring distinct sites. */
  static TokenSeeds choose(List<NodeInfo> known) {
    List<NodeInfo> usable =
        known.stream()
            .filter(NodeChoice::isUp)
            .sorted(Comparator.comparing(TokenSeeds::reach).thenComparing(node -> !node.getSelf()))
            .toList();
    List<NodeInfo> chosen = new ArrayList<>();
    List<NodeInfo> others = new ArrayList<>();
    List<String> sites = new ArrayList<>();
    for (NodeInfo node : usable) {
      String site = node.getLabelsOrDefault("site", "");
      (sites.contains(site) ? others : chosen).add(node);
      sites.add(site);
    }
    chosen.addAll(others);
    chosen.sort(Comparator.comparing(TokenSeeds::reach));
    // The node that was asked may be the only one that the new machine reaches.
    Optional<NodeInfo> omitted =
        chosen.stream().skip(MAX_SEEDS).filter(NodeInfo::getSelf).findAny();
    omitted.ifPresent(asked -> chosen.set(MAX_SEEDS - 1, asked));
    return new TokenSeeds(chosen.stream().limit(MAX_SEEDS).toList());
  }

  private static Reach reach(NodeInfo node) {
    String host = Endpoint.parse(node.getMeshAddress()).host();
    if (NodeAddress.isLoopback(host)) {
      return Reach.OWN_MACHINE;
    }
    if (node.getRelaysCount() > 0) {
      return Reach.OWN_SITE;
    }
    return MemberAddresses.isPrivate(host) ? Reach.PRIVATE_NETWORK : Reach.ANYWHERE;
  }

  private static String describeAddresses(NodeInfo node) {
    return Stream.concat(
            Stream.of(node.getMeshAddress()),
            MemberAddresses.otherHosts(node.getLabelsMap()).stream())
        .collect(Collectors.joining(" or "));
  }

  /** Says which machines can use the token, unless that is any. */
  Optional<String> limit() {
    String addresses =
        nodes.stream().map(TokenSeeds::describeAddresses).collect(Collectors.joining(", "));
    String forward = "forward a node's mesh.port, TCP and UDP, and set its mesh.advertise";
    return switch (nodes.isEmpty() ? Reach.ANYWHERE : reach(nodes.get(0))) {
      case ANYWHERE -> Optional.empty();
      case PRIVATE_NETWORK ->
          Optional.of(
              "its seeds have private addresses (%s), so it works only in their network; for other machines, %s"
                  .formatted(addresses, forward));
      case OWN_SITE ->
          Optional.of(
              "its seeds can only dial out (%s), so it works only in their sites; for other machines, %s"
                  .formatted(addresses, forward));
      case OWN_MACHINE ->
          Optional.of(
              "its seeds listen on loopback (%s), so it works only on their machine, with other ports: --api-port, --http-port, --mesh-port; for other machines, set mesh.bind to 0.0.0.0 on the nodes, or create the mesh with: rhizome mesh init --hosts"
                  .formatted(addresses));
    };
  }
}
