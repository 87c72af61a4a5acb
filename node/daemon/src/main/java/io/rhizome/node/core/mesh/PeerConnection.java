// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.core.mesh.link.CallTimeouts;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An outbound connection, with its nodes as they were when it was made.
 *
 * @param firstHop the relay, or the peer if the connection is direct
 * @param self this node; null if the membership did not list it yet
 * @param calls knows the open calls, and when bytes last arrived
 */
record PeerConnection(
    ManagedChannel channel,
    Member peer,
    Member firstHop,
    @Nullable Member self,
    long madeNanos,
    CallTimeouts calls) {
  /** The minimum age at which a failing connection is replaced. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Bytes within this time outweigh the suspicion of a relay, and a call that was given up. */
  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** What happens to a connection after a change of the membership, from mild to severe. */
  enum Fate {
    KEEP,
    /** Running calls may finish. */
    FINISH,
    /** Running calls fail, so that they are retried. */
    ABORT
  }

  /** Returns the time since bytes last arrived; {@link Long#MAX_VALUE} if none did. */
  long silentNanos(long nowNanos) {
    long readNanos = calls.readNanos();
    return readNanos - madeNanos > 0 ? Math.max(0, nowNanos - readNanos) : Long.MAX_VALUE;
  }

  boolean isStuck(long nowNanos) {
    return channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
        && nowNanos - madeNanos > RETRY_NANOS;
  }

  /** True if it has been silent for a while, in which a call was given up. */
  boolean isStalled(long nowNanos) {
    return calls.isUnanswered() && nowNanos - calls.readNanos() > RECENT_NANOS;
  }

  /** True if it was made after that time, and is connected. */
  boolean hasConnectedSince(long nanos) {
    return madeNanos - nanos > 0 && channel.getState(false) == ConnectivityState.READY;
  }

  Fate fate(MembershipView view, long nowNanos) {
    Member target = view.members().get(peer.id());
    Fate ofPeer = fate(peer, target);
    if (ofPeer == Fate.KEEP && hasMoved(view)) {
      ofPeer = Fate.FINISH;
    }
    if (firstHop.id().equals(peer.id()) || target == null) {
      return ofPeer;
    }
    Member relay = view.members().get(firstHop.id());
    Fate ofRelay =
        isSilent(relay, nowNanos) && hasOtherPath(view, target)
            ? Fate.ABORT
            : fate(firstHop, relay);
    return ofRelay.compareTo(ofPeer) > 0 ? ofRelay : ofPeer;
  }

  /** A connection from an address that this node has lost is silent, and a call would time out. */
  private boolean hasMoved(MembershipView view) {
    Member now = view.members().get(view.self());
    return self != null && now != null && !now.state().mesh().equals(self.state().mesh());
  }

  /** A peer that accepts connections may have its direct path again, or another detour. */
  private static boolean hasOtherPath(MembershipView view, Member target) {
    return !target.relaying().dialsOutOnly()
        || PeerPaths.firstHops(view, target, PeerPaths.Findings.NONE).size() > 1;
  }

  /** Calls need not wait for a relay's death if they have another path. */
  private boolean isSilent(@Nullable Member relay, long nowNanos) {
    return relay != null
        && relay.status() == Member.Status.SUSPECT
        && relay.reachability() instanceof Reachability.None
        && nowNanos - calls.readNanos() > RECENT_NANOS;
  }

  private static Fate fate(Member then, @Nullable Member now) {
    if (now == null
        || now.status() == Member.Status.DEAD
        || now.incarnation() >>> 32 != then.incarnation() >>> 32) {
      return Fate.ABORT;
    }
    return now.status().usable() && now.state().mesh().equals(then.state().mesh())
        ? Fate.KEEP
        : Fate.FINISH;
  }
}
