// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.StreamTransport;
import io.rhizome.mesh.v1.GossipPacket;
import io.rhizome.node.mesh.transport.RelayTicket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A dialled or accepted gossip stream, with its peer and send queue. Guarded by the lock of {@link
 * GossipStreams}.
 */
final class GossipStream {
  private final Call call;
  private final Endpoint remoteAddress;
  private final boolean dialled;
  private final Deque<GossipPacket> waiting = new ArrayDeque<>();
  private int waitingBytes;
  private @Nullable NodeId wanted;
  private @Nullable NodeId peer;
  private long usedNanos;
  private boolean open;
  private boolean closed;

  /** The underlying gRPC call. No method blocks. */
  interface Call {
    boolean isReady();

    void send(GossipPacket packet);

    void end();
  }

  private GossipStream(
      Call call, Endpoint far, boolean dialled, @Nullable NodeId wanted, @Nullable NodeId peer) {
    this.call = call;
    this.remoteAddress = far;
    this.dialled = dialled;
    this.wanted = wanted;
    this.peer = peer;
    this.open = !dialled;
  }

  /**
   * Creates an outbound stream that is not open yet.
   *
   * @param wanted the expected peer; null for any enrolled node
   */
  static GossipStream dialled(Call call, Endpoint at, @Nullable NodeId wanted) {
    return new GossipStream(call, at, true, wanted, wanted);
  }

  /** Creates an inbound stream. */
  static GossipStream accepted(Call call, Endpoint from, NodeId peer) {
    return new GossipStream(call, from, false, peer, peer);
  }

  /** The remote address. */
  Endpoint remoteAddress() {
    return remoteAddress;
  }

  boolean isDialled() {
    return dialled;
  }

  /** Returns whether the node is this stream's authenticated or expected peer. */
  boolean isTo(NodeId node) {
    NodeId there = peer;
    return there != null && there.equals(node);
  }

  /** Returns whether the stream is open, and its authenticated peer passes a test. */
  boolean isOpenTo(Predicate<NodeId> test) {
    NodeId there = peer;
    return open && there != null && test.test(there);
  }

  /** The time of the last packet in either direction, on the {@link System#nanoTime()} scale. */
  long usedNanos() {
    return usedNanos;
  }

  void used(long nowNanos) {
    usedNanos = nowNanos;
  }

  /** Records the authenticated peer. Returns false if another peer was expected. */
  boolean opened(NodeId proved) {
    if (wanted != null && !wanted.equals(proved)) {
      return false;
    }
    wanted = proved;
    peer = proved;
    open = true;
    return true;
  }

  /** Queues a packet, or drops it if the queue is full. */
  void send(byte[] packet) {
    send(GossipPacket.newBuilder().setSealed(UnsafeByteOperations.unsafeWrap(packet)).build());
  }

  /** Queues a relay's ticket, or drops it if the queue is full. */
  void send(RelayTicket ticket) {
    send(GossipPacket.newBuilder().setRelayTicket(ticket.secret()).build());
  }

  private static int bytes(GossipPacket packet) {
    return packet.getSealed().size() + packet.getRelayTicket().size();
  }

  private void send(GossipPacket packet) {
    if (!closed && waitingBytes + bytes(packet) <= StreamTransport.MAX_UNSENT_BYTES) {
      waiting.addLast(packet);
      waitingBytes += bytes(packet);
      flush();
    }
  }

  /** Sends queued packets while the call is ready. */
  void flush() {
    while (open && !closed && call.isReady()) {
      GossipPacket next = waiting.pollFirst();
      if (next == null) {
        return;
      }
      waitingBytes -= bytes(next);
      call.send(next);
    }
  }

  /** Ends the call, unless it has ended. */
  void end() {
    if (!closed) {
      closed = true;
      call.end();
    }
  }

  /** The call has ended. */
  void ended() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }
}
