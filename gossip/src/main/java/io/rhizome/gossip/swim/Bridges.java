// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RemoteSite;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.spread.PacketSink;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replaces epidemic gossip across metered links by a few {@link Bridge}s along the {@link
 * SiteTree}. A speaker calls its parent with a <em>heartbeat</em>: a probe that carries a checksum
 * of its state. A node that receives such a summary opens a bridge to the caller, and probes the
 * caller if the calls stop. Both ends forward every update that is new to them.
 *
 * <p>An idle bridge costs 282 bytes of IP traffic for each heartbeat, or 24 bytes per second. Only
 * messages of plain SWIM are used, so the other end need not know that the link is metered.
 */
final class Bridges {
  private static final long SECOND = 1_000_000_000L;

  /** Short enough to keep the UDP mapping of a NAT, which lasts 30 s, even if one is lost. */
  private static final long HEARTBEAT_NANOS = 12 * SECOND;

  /** The time without a call after which a caller is probed and its bridge is closed. */
  private static final long OVERDUE_NANOS = 2 * HEARTBEAT_NANOS + SECOND;

  /** The delay of a heartbeat after a member came or went, to fetch the records that go with it. */
  private static final long CATCH_UP_NANOS = 2 * SECOND;

  private static final int MAX_BRIDGES = 8_192;

  private final NodeId self;
  private final OwnRecords own;
  private final Random random;
  private final MemberTable table;
  private final PacketSender sender;
  private final Map<NodeId, Bridge> open = new LinkedHashMap<>();
  private final LeafUpdates leafUpdates;
  private SiteTree tree = SiteTree.NONE;
  private @Nullable Peer called;
  private List<Peer> alsoCalled = List.of();
  private long heartbeatNanos;
  private long churn;

  /** Starts a probe, and returns false if too many run. */
  @FunctionalInterface
  interface Prober {
    boolean probe(long now, Peer peer);
  }

  Bridges(NodeId self, OwnRecords own, Random random, MemberTable table, PacketSender sender) {
    this.self = self;
    this.own = own;
    this.random = random;
    this.table = table;
    this.sender = sender;
    this.leafUpdates = new LeafUpdates(self, table);
  }

  SiteTree tree() {
    return tree;
  }

  /** True if this node is an end of any bridge. */
  boolean isAnyOpen() {
    return !open.isEmpty();
  }

  /** True if pings to the member are heartbeats. */
  boolean isCalled(Peer peer) {
    return peer == called || alsoCalled.contains(peer);
  }

  /**
   * Finds this node's place in the tree, and starts the probes that are due. Call each second.
   *
   * @param further the members to call beside the parent, if some sites do not reach each other
   */
  void review(long now, List<Peer> further, Prober prober) {
    SiteTree before = tree;
    tree =
        table.sites().wasEverMetered()
            ? SiteTree.of(self, table.sites(), own.dialsOutOnly(), table.usable())
            : SiteTree.NONE;
    if (tree.first() && !before.first()) {
      // The children still call the former first member, and would learn of its end only by
      // silence.
      before.children().forEach(child -> open(now, child));
    }
    Peer next = chooseCalled();
    if (next != called || !further.equals(alsoCalled)) {
      alsoCalled = further;
      called = next;
      heartbeatNanos = now;
    }
    if (churn != table.usable().churn()) {
      churn = table.usable().churn();
      heartbeatNanos = Math.min(heartbeatNanos, now + CATCH_UP_NANOS);
    }
    if (now - heartbeatNanos >= 0) {
      heartbeatNanos = now + HEARTBEAT_NANOS;
      for (Peer peer : Stream.concat(Stream.ofNullable(next), further.stream()).toList()) {
        open(now, peer);
        prober.probe(now, peer);
      }
    }
    closeUnused(now, prober);
  }

  /** A root that nobody calls makes a call itself, in case the two sides disagree on the tree. */
  private @Nullable Peer chooseCalled() {
    boolean uncalled = open.values().stream().allMatch(bridge -> bridge.caller == null);
    return tree.isRoot() && uncalled ? tree.best() : tree.parent();
  }

  private void closeUnused(long now, Prober prober) {
    for (Bridge bridge : List.copyOf(open.values())) {
      Peer peer = bridge.peer;
      if (!peer.metered || !peer.status.usable() || peer.isSuspectedBy(self)) {
        open.remove(peer.id);
      } else if (!isCalled(peer)
          && now - bridge.calledNanos >= OVERDUE_NANOS
          && prober.probe(now, peer)) {
        open.remove(peer.id);
      }
    }
  }

  /** Opens or renews the bridge to a metered member that sent a summary. */
  void onSummary(long now, Peer peer, PacketSource from) {
    Bridge bridge = open(now, peer);
    if (bridge != null) {
      bridge.calledNanos = now;
      bridge.caller = from;
    }
  }

  /** A new bridge begins with the ends of near members, which an earlier one may have missed. */
  private @Nullable Bridge open(long now, Peer peer) {
    Bridge bridge = open.get(peer.id);
    if (bridge == null && open.size() < MAX_BRIDGES && peer.status.usable()) {
      bridge = new Bridge(peer, now);
      open.put(peer.id, bridge);
      for (Message end : table.recentNearEnds(now - OVERDUE_NANOS)) {
        bridge.add(now, end);
      }
    }
    return bridge;
  }

  /**
   * Forwards a new update, except to the site that made it and the site that it came from.
   *
   * @param from the member that sent it, or null
   */
  void forward(long now, Message update, NodeId author, @Nullable Peer from) {
    Peer made = table.get(author);
    Function<Peer, List<Message>> forPart = leafUpdates.select(update);
    for (Bridge bridge : open.values()) {
      RemoteSite site = bridge.peer.site;
      if ((made == null || made.site != site) && (from == null || from.site != site)) {
        if (table.sites().sharesPart(bridge.peer)) {
          forPart.apply(bridge.peer).forEach(message -> bridge.add(now, message));
        } else {
          bridge.add(now, update);
        }
      }
    }
  }

  void onAck(NodeId from, long nonce) {
    Bridge bridge = open.get(from);
    if (bridge != null) {
      bridge.onAck(nonce);
    }
  }

  /** Sends the updates that are due. */
  void onTick(long now, SwimOutput out) {
    for (Bridge bridge : open.values()) {
      if (!bridge.isIdle()) {
        bridge.onTick(now, random, sink(now, bridge, out));
      }
    }
  }

  /** Sends a leave record at once, since this node will not wait for acks. */
  void leave(long now, SignedRecord leave, SwimOutput out) {
    for (Bridge bridge : open.values()) {
      sink(now, bridge, out).send(List.of(new Message.Statement(leave)));
    }
    open.clear();
  }

  long nextDeadlineNanos(long fallback) {
    long next = fallback;
    for (Bridge bridge : open.values()) {
      next = bridge.nextDeadlineNanos(next);
    }
    return next;
  }

  private PacketSink sink(long now, Bridge bridge, SwimOutput out) {
    PacketSource caller = bridge.caller;
    return caller != null && now - bridge.calledNanos < OVERDUE_NANOS
        ? PacketSender.replyTo(caller, out)
        : sender.to(now, bridge.peer, out);
  }
}
