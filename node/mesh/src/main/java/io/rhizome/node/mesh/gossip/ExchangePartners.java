// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Chooses the peers with which a node exchanges revocations or decisions, so that all members in
 * contact are linked while no node calls all others.
 *
 * <p>The usable members outside leaves form a ring in the order of their ids, and so do the members
 * of each leaf. A node's <em>partners</em> are the next two in its ring, so that one stolen node
 * stops nothing. A node at a leaf also has two partners in the first ring. If that is empty, all
 * members form one ring.
 *
 * @param isLeaf tests the name of a site
 * @param mayRelay false for a node whose word does not count on every subject. It stays outside the
 *     first ring, as a node at a leaf does.
 */
public record ExchangePartners(
    MembershipView view, Predicate<String> isLeaf, Predicate<NodeId> mayRelay) {
  private static final int PARTNERS = 2;

  /** Returns the members with which this node compares when it meets them. */
  public Set<NodeId> partners() {
    Set<NodeId> partners = new TreeSet<>();
    for (List<NodeId> ring : ownRings()) {
      partners.addAll(partnersIn(ring, view.self()));
    }
    return partners;
  }

  /**
   * Returns the members that this node tells of a change: its partners, the members at the
   * distances 4, 8, 16 and so on in its rings, and the nodes at leaves whose partner it is.
   */
  public Set<NodeId> audience() {
    Set<NodeId> audience = partners();
    for (List<NodeId> ring : ownRings()) {
      int own = Collections.binarySearch(ring, view.self());
      for (int distance = 2 * PARTNERS; own >= 0 && distance < ring.size(); distance *= 2) {
        audience.add(ring.get((own + distance) % ring.size()));
      }
    }
    if (!isOutside(view.self())) {
      // A leaf that is away counts too, because it may not notice that it was.
      List<NodeId> core = core();
      view.members().keySet().stream()
          .filter(node -> isOutside(node) && partnersIn(core, node).contains(view.self()))
          .forEach(audience::add);
    }
    return audience;
  }

  private boolean isOutside(NodeId node) {
    return isAtLeaf(node) || !mayRelay.test(node);
  }

  public boolean isAtLeaf(NodeId node) {
    return isLeaf.test(siteOf(node));
  }

  private String siteOf(NodeId node) {
    return view.member(node).map(member -> member.state().labels().get("site")).orElse("");
  }

  private List<NodeId> core() {
    return usable(node -> !isOutside(node));
  }

  private List<List<NodeId>> ownRings() {
    List<NodeId> core = core();
    if (!isOutside(view.self())) {
      return List.of(core);
    }
    String site = siteOf(view.self());
    return List.of(
        usable(node -> siteOf(node).equals(site)), core.isEmpty() ? usable(node -> true) : core);
  }

  private List<NodeId> usable(Predicate<NodeId> wanted) {
    return view.members().values().stream()
        .filter(member -> member.status().usable())
        .map(Member::id)
        .filter(wanted)
        .toList();
  }

  private static List<NodeId> partnersIn(List<NodeId> ring, NodeId node) {
    int found = Collections.binarySearch(ring, node);
    int first = found >= 0 ? found + 1 : -found - 1;
    return IntStream.range(0, Math.min(PARTNERS, ring.size() - (found >= 0 ? 1 : 0)))
        .mapToObj(step -> ring.get((first + step) % ring.size()))
        .toList();
  }
}
