// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a connection, as they were when it was made.
 *
 * @param firstHop the relay, or the peer if the connection is direct
 * @param self this node; null if the membership did not list it yet
 * @param dialled the address of the first hop
 */
record PathEnds(Member peer, Member firstHop, @Nullable Member self, Endpoint dialled) {
  /** Bytes within this time outweigh the suspicion of a relay. */
  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** What happens to a connection after a change of the membership, from mild to severe. */
  enum Fate {
    KEEP,
    /** Running calls may finish. */
    FINISH,
    /** Running calls fail, so that they are retried. */
    ABORT
  }

  /** Judges a connection on which nothing has arrived for {@code silentNanos}. */
  Fate fate(MembershipView view, long silentNanos) {
    Member target = view.members().get(peer.id());
    Member hop = view.members().get(firstHop.id());
    boolean relayed = !firstHop.id().equals(peer.id());
    if (target == null || hop == null || isGone(peer, target) || isGone(firstHop, hop)) {
      return Fate.ABORT;
    }
    // Calls need not wait for a relay's death if they have another path.
    if (relayed
        && PeerPaths.seemsDown(hop)
        && silentNanos > RECENT_NANOS
        && hasOtherPath(view, target)) {
      return Fate.ABORT;
    }
    // A connection from or to an address that is gone is silent, and a call would time out.
    boolean moved =
        hasMoved(self, view.members().get(view.self()))
            || (relayed && hasMoved(peer, target))
            || (hasMoved(firstHop, hop) && !MemberAddresses.mesh(hop.state()).contains(dialled));
    return moved || !target.status().usable() || !hop.status().usable() ? Fate.FINISH : Fate.KEEP;
  }

  /** True if an end can only dial out, or the path has relays that may be such nodes. */
  boolean passesNat(MembershipView view) {
    return !firstHop.id().equals(peer.id())
        || dialsOutOnly(peer, view)
        || (self != null && dialsOutOnly(self, view));
  }

  /** A node learns of its NAT only some seconds after its first connections. */
  private static boolean dialsOutOnly(Member then, MembershipView view) {
    return then.relaying().dialsOutOnly()
        || view.member(then.id()).filter(now -> now.relaying().dialsOutOnly()).isPresent();
  }

  private static boolean isGone(Member then, Member now) {
    return now.status() == Member.Status.DEAD
        || now.incarnation() >>> 32 != then.incarnation() >>> 32;
  }

  private static boolean hasMoved(@Nullable Member then, @Nullable Member now) {
    return then != null
        && now != null
        && !MemberAddresses.mesh(now.state()).equals(MemberAddresses.mesh(then.state()));
  }

  /** A peer that accepts connections may have its direct path again, or another detour. */
  private static boolean hasOtherPath(MembershipView view, Member target) {
    return !target.relaying().dialsOutOnly() || PeerPaths.behindNat(view, target).size() > 1;
  }
}
