// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.Probe;
import io.rhizome.gossip.swim.paths.LinkList.Need;
import io.rhizome.gossip.swim.port.SwimOutput;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides from the results of probes whether this node asks for lists of links. A crash, a
 * partition, a NAT or a lossy node in a large mesh is no reason, so a mesh in which all reach all
 * announces nothing.
 */
final class LinkListDemand {
  /** The probes in a row without a direct ack after which a link counts as missing. */
  private static final int MISSES = 3;

  /** A large mesh leaves a few broken links to the helpers of its probes. */
  private static final int MEMBERS_PER_MISSING_LINK = 32;

  /** A need outlasts its reason by this time, so that lists do not come and go. */
  private static final long HOLD_NANOS = 60_000_000_000L;

  private final MemberTable table;
  private final LossCheck lossCheck;
  private final Map<Peer, Misses> missed = new LinkedHashMap<>();
  private long answeredMembers;
  private Need need = Need.NONE;
  private long neededNanos;

  /**
   * The probes of one member since its last direct ack.
   *
   * @param incarnation its incarnation at the start of the latest
   * @param alive true if a helper got an ack to the latest, or the member refuted just before it
   * @param heard true if other members were heard during the latest
   */
  private record Misses(int count, long incarnation, boolean alive, boolean heard) {}

  LinkListDemand(MemberTable table, LossCheck lossCheck) {
    this.table = table;
    this.lossCheck = lossCheck;
  }

  /** Records a direct ack, before the member's link has it. */
  void onAnswer(Peer peer) {
    answeredMembers += peer.link.hasEverAnswered() ? 0 : 1;
    missed.remove(peer);
    lossCheck.onAnswer(peer);
  }

  /**
   * Records a probe without a direct ack.
   *
   * @return true if the member is alive, and another probe should confirm that its link is missing
   */
  boolean onMissed(Probe probe, boolean heard) {
    Peer peer = probe.peer;
    boolean relayed = probe.relayedBy() != null;
    if (relayed && peer.dialsOutOnly()) {
      missed.remove(peer);
      return false;
    }
    Misses before = missed.get(peer);
    if (before == null
        || before.incarnation() >>> Integer.SIZE != probe.incarnation >>> Integer.SIZE) {
      before = new Misses(0, probe.incarnation, false, heard);
    }
    boolean alive = relayed || (heard && probe.incarnation > before.incarnation());
    int count = Math.min(MISSES, before.count() + 1);
    missed.put(peer, new Misses(count, probe.incarnation, alive, heard));
    return alive && count < MISSES;
  }

  /**
   * Returns the need. {@code relayed} are the members that have left a direct ping unanswered, and
   * to which the lists give a path with relays. {@code lacksFreePaths} is true if they show no free
   * path to some near member that is alive.
   */
  Need review(
      long now,
      List<Peer> relayed,
      boolean hasFasterDetour,
      boolean lacksFreePaths,
      SwimOutput out) {
    Need found = find(relayed, hasFasterDetour);
    if (!found.isSparse() || need.isSparse() || !isLarge()) {
      lossCheck.cancel();
    } else if (!hasSoundLink(now, out)) {
      found = hasFasterDetour ? Need.SPEED : Need.NONE;
    }
    // Before its first need, a node has no lists that could show free paths.
    boolean mayLackFreePaths = lacksFreePaths || !need.isSparse();
    if (found == Need.NEAR && mayLackFreePaths && isLarge() && lossCheck.wasMetered()) {
      // Every path begins with that link, and its other end answers only this need.
      found = Need.ALL;
    }
    if (found.compareTo(need) >= 0 || now - neededNanos >= HOLD_NANOS) {
      need = found;
      neededNanos = now;
    }
    return need;
  }

  /** The dead count too, because a lossy node takes healthy members for dead. */
  private boolean isLarge() {
    return table.nearCount() + table.unusable(false).size() > MEMBERS_PER_MISSING_LINK;
  }

  /** Lists cost a large mesh much, and do not help a node whose own link loses the packets. */
  private boolean hasSoundLink(long now, SwimOutput out) {
    LossCheck.Verdict verdict = lossCheck.review(now, out);
    if (verdict == LossCheck.Verdict.LOSSY) {
      // Misses from a time of loss must not count once the link has recovered.
      missed.clear();
    }
    return verdict == LossCheck.Verdict.SOUND;
  }

  private Need find(List<Peer> relayed, boolean hasFasterDetour) {
    missed.keySet().removeIf(peer -> table.get(peer.id) != peer || peer.link.isNeighbour());
    Set<Peer> hidden = new LinkedHashSet<>(relayed);
    int strangers = 0;
    for (Map.Entry<Peer, Misses> entry : missed.entrySet()) {
      Peer peer = entry.getKey();
      Misses misses = entry.getValue();
      if (peer.status.usable() && !peer.isDistant()) {
        if (misses.alive() && misses.count() == MISSES) {
          hidden.add(peer);
        }
        strangers += misses.heard() && !peer.metered && !peer.link.hasEverAnswered() ? 1 : 0;
      }
    }
    // A leaf asks for itself. If the core did, every other leaf would pay.
    hidden.removeIf(peer -> peer.leaf);
    long metered = hidden.stream().filter(peer -> peer.metered).count();
    if (metered * MEMBERS_PER_MISSING_LINK >= table.usableCount()) {
      return Need.ALL;
    }
    // In a large sparse mesh, a new node would hardly ever draw a helper that it reaches.
    if ((hidden.size() - metered) * MEMBERS_PER_MISSING_LINK >= table.nearCount()
        || strangers >= MISSES + 2 * answeredMembers) {
      return Need.NEAR;
    }
    return hasFasterDetour ? Need.SPEED : Need.NONE;
  }
}
