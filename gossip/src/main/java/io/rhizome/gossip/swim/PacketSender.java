// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.spread.Dissemination;
import io.rhizome.gossip.swim.spread.PacketPacker;
import io.rhizome.gossip.swim.spread.PacketSink;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Chooses the transport for each packet and piggybacks updates. Datagrams are the default. A stream
 * is used for a member that answers only over streams, or that opened one because it is otherwise
 * unreachable. If no datagram of this node is answered, all packets use streams.
 */
final class PacketSender {
  /** A stream in use within that time is taken to be open. */
  private static final long OPEN_NANOS = 55_000_000_000L;

  /** UDP is considered blocked after this many consecutive acks over streams. */
  private static final int BLOCKED = 3;

  private final GossipConfig config;
  private final OwnRecords own;
  private final MemberTable table;
  private final Dissemination dissemination;
  private int streamAnswers;

  PacketSender(
      GossipConfig config, OwnRecords own, MemberTable table, Dissemination dissemination) {
    this.own = own;
    this.config = config;
    this.table = table;
    this.dissemination = dissemination;
  }

  /** Returns a sink for a member, using the transport that currently works. */
  PacketSink to(long now, Peer peer, SwimOutput out) {
    boolean stream = isStreamed(peer) || (usesRelays(peer) && peer.link.hasStream(now, OPEN_NANOS));
    return stream
        ? packet -> out.stream(peer.id, peer.contact.mesh(), packet)
        : packet -> out.send(peer.id, peer.contact.mesh(), packet);
  }

  /** Returns a sink for replies to a packet. */
  static PacketSink replyTo(PacketSource from, SwimOutput out) {
    return from.link() == PacketSource.Link.STREAM
        ? packet -> out.stream(from.id(), from.address(), packet)
        : packet -> out.send(from.id(), from.address(), packet);
  }

  /** True if datagrams are known not to reach the member. */
  boolean isStreamed(Peer peer) {
    return streamAnswers >= BLOCKED || peer.link.isStreamed();
  }

  /** False if the member is reachable only through relays. */
  boolean isOpen(long now, Peer peer) {
    return !usesRelays(peer) || peer.link.hasStream(now, OPEN_NANOS);
  }

  /**
   * Samples gossip partners from the directly reachable near members. If there are none, includes
   * the others, which may still receive packets.
   *
   * @param fits an additional filter
   */
  List<Peer> partners(long now, Random random, int count, Predicate<Peer> fits) {
    Predicate<Peer> open = peer -> !peer.metered && fits.test(peer) && isOpen(now, peer);
    List<Peer> direct =
        table
            .usable()
            .sample(
                random,
                count,
                peer -> open.test(peer) && peer.shownReachability.equals(Reachability.DIRECT));
    return direct.isEmpty() ? table.usable().sample(random, count, open) : direct;
  }

  /** True if the member can only dial out, and is not known to share this node's network. */
  boolean usesRelays(Peer peer) {
    return peer.dialsOutOnly()
        && !peer.isIn(own.site())
        && !(mayShareNetwork(peer) && peer.link.answersDatagrams());
  }

  /** True if both nodes can only dial out, and no site says whether one NAT hides them both. */
  boolean mayShareNetwork(Peer peer) {
    return own.dialsOutOnly() && own.site().isEmpty() && peer.site().isEmpty();
  }

  /** Records the transport on which an ack arrived. */
  void onAnswer(PacketSource.Link how) {
    streamAnswers = how == PacketSource.Link.STREAM ? Math.min(BLOCKED, streamAnswers + 1) : 0;
  }

  /** Sends messages with piggybacked updates. Sends nothing if there are neither. */
  void send(NodeId to, PacketSink sink, List<Message> messages) {
    PacketPacker packer = new PacketPacker(sink);
    messages.forEach(packer::add);
    send(to, packer);
  }

  /** Sends the last packet, filled with updates unless it crosses a metered link. */
  void send(NodeId to, PacketPacker packer) {
    if (!table.isMetered(to)) {
      dissemination.push(packer, config.retransmits(table.usableCount()));
      dissemination.announce(packer);
    }
    packer.flush();
  }

  /**
   * Sends eager updates only. Record ids are announced often enough elsewhere, and each unknown id
   * costs two more packets.
   */
  void push(PacketSink sink) {
    PacketPacker packer = new PacketPacker(sink);
    dissemination.push(packer, config.retransmits(table.usableCount()));
    packer.flush();
  }
}
