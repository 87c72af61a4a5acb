// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the reachability and round-trip time of members, and decides when a change appears in the
 * view. Never changes a member's status; {@link MemberTable} does.
 */
public final class LinkTracker {
  private final UsableMembers usable;
  private final long probeIntervalNanos;
  private long changes;

  LinkTracker(UsableMembers usable, long probeIntervalNanos) {
    this.usable = usable;
    this.probeIntervalNanos = probeIntervalNanos;
  }

  /** The number of view changes that reachability and round-trip times have caused. */
  long changes() {
    return changes;
  }

  /** Records a direct ack. */
  public void onAnswer(long now, Peer peer, PacketSource.Link link, SwimOutput out) {
    peer.link.onAnswer(now, link);
    setRelayPath(peer, null, -1, out);
  }

  /**
   * Sets what the lists of links say of a member that is no neighbour.
   *
   * @param byLists null if this node's own probes decide
   * @param rttNanos the round trip of the path; -1 if there is none
   */
  public void setRelayPath(
      Peer peer, @Nullable Reachability byLists, long rttNanos, SwimOutput out) {
    peer.byLists = byLists;
    if (Math.abs(rttNanos - peer.pathRttNanos) > Math.max(0, peer.pathRttNanos / 8)) {
      peer.pathRttNanos = rttNanos;
      changes++;
    }
    publishReachability(peer, out);
  }

  /** Records that a probe was answered only through a helper. */
  public void onRelayed(long now, Probe probe, NodeId helper, SwimOutput out) {
    probe.peer.link.onRelayed(probe.startedNanos, now, helper);
    publishReachability(probe.peer, out);
  }

  /** Records that a probe got neither a direct nor a relayed ack. */
  public void onSilence(long now, Probe probe, SwimOutput out) {
    probe.peer.link.onSilence(probe.startedNanos, now);
    publishReachability(probe.peer, out);
  }

  /** Records another member's suspicion, unless an ack arrived within the last probe interval. */
  public void onSuspected(long now, Peer peer, SwimOutput out) {
    peer.link.onSuspected(now, probeIntervalNanos);
    publishReachability(peer, out);
  }

  /** Records that a suspicion was refuted or expired unconfirmed. */
  void onRefuted(Peer peer, SwimOutput out) {
    peer.link.onRefuted();
    publishReachability(peer, out);
  }

  /** Adds a sample, smoothed as in RFC 6298. The view changes if the mean moves by over 1/8. */
  public void onRoundTrip(Peer peer, long nanos) {
    long sample = Math.max(1, nanos);
    peer.rttNanos = peer.rttNanos < 0 ? sample : peer.rttNanos + (sample - peer.rttNanos) / 8;
    long moved = Math.abs(peer.rttNanos - peer.shownRttNanos);
    if (peer.shownRttNanos < 0 || moved > peer.shownRttNanos / 8) {
      peer.shownRttNanos = peer.rttNanos;
      changes++;
    }
  }

  /** Gives a metered member the measurements of its site, since it is rarely probed itself. */
  public void adoptSiteRoundTrip(Peer peer, RemoteSite site) {
    if (site.rttNanos >= 0 && site.rttNanos != peer.rttNanos) {
      peer.coordinate = site.coordinate;
      peer.rttNanos = -1;
      onRoundTrip(peer, site.rttNanos);
    }
  }

  /** Discards the round-trip time of a member that restarted. */
  void resetRoundTrip(Peer peer) {
    peer.rttNanos = -1;
    peer.shownRttNanos = -1;
  }

  private void publishReachability(Peer peer, SwimOutput out) {
    Reachability current = peer.byLists == null ? peer.link.reachability() : peer.byLists;
    if (!current.equals(peer.shownReachability)) {
      peer.shownReachability = current;
      usable.onReachability(peer);
      changes++;
      out.onEvent(new SwimEvent.ReachabilityChanged(peer.id, current));
    }
  }
}
