// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.rhizome.gossip.NodeId;
import java.security.PublicKey;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses the nodes that release a node's {@link HostCertificates}: up to three voters, and one
 * node of its own site, so that a site renews while it is cut off. Other nodes stand in if there
 * are fewer than two. Only a node that is alone in its mesh renews its own host certificates.
 * Immutable.
 *
 * @param enrolled the mesh's nodes
 * @param voters the voters, or the nodes that are likely to stay
 */
public record Renewers(Collection<Roster.Entry> enrolled, Collection<NodeId> voters) {
  private static final int MAX_VOTERS = 3;
  private static final int MIN_RENEWERS = 2;

  /** Returns the keys of a node's renewers. */
  public List<PublicKey> of(Roster.Entry node) {
    List<Roster.Entry> others = othersThan(node);
    List<Roster.Entry> best =
        Stream.concat(
                others.stream().filter(other -> shareSite(node, other)).limit(1),
                others.stream().filter(other -> voters.contains(other.id())).limit(MAX_VOTERS))
            .distinct()
            .toList();
    return others.isEmpty()
        ? List.of(node.key())
        : Stream.concat(best.stream(), others.stream())
            .distinct()
            .limit(Math.max(MIN_RENEWERS, best.size()))
            .map(Roster.Entry::key)
            .toList();
  }

  /**
   * Returns whether a node should be certified again, because its renewers include no other node
   * that is still enrolled, or none of its site, although there is one.
   */
  public boolean areLacking(NodeId id, Collection<NodeId> renewers) {
    return !renewers.isEmpty()
        && enrolled.stream().anyMatch(node -> node.id().equals(id) && areLacking(node, renewers));
  }

  private boolean areLacking(Roster.Entry node, Collection<NodeId> renewers) {
    List<Roster.Entry> others = othersThan(node);
    List<Roster.Entry> mates = others.stream().filter(other -> shareSite(node, other)).toList();
    List<Roster.Entry> wanted = mates.isEmpty() ? others : mates;
    return !wanted.isEmpty() && wanted.stream().noneMatch(other -> renewers.contains(other.id()));
  }

  private List<Roster.Entry> othersThan(Roster.Entry node) {
    return enrolled.stream()
        .filter(other -> !other.id().equals(node.id()))
        .sorted(Comparator.comparing(Roster.Entry::name))
        .toList();
  }

  private static boolean shareSite(Roster.Entry node, Roster.Entry other) {
    String site = node.labels().get("site");
    return site != null && site.equals(other.labels().get("site"));
  }
}
