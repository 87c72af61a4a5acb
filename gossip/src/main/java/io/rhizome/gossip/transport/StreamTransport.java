// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;

/**
 * Ordered packet streams for members that datagrams do not reach. Streams are bidirectional and
 * authenticated by mutual TLS, so their packets need no replay protection.
 *
 * <p>Methods never block or throw. Packets on a stream arrive in order and at most once. They are
 * dropped silently if the stream cannot be opened, breaks, or already buffers {@link
 * #MAX_UNSENT_BYTES}. Streams open on demand and close after {@link #IDLE_SECONDS} without a
 * packet. Above {@link #MAX_STREAMS}, the least recently used is closed. Thread-safe.
 */
public interface StreamTransport {
  /** Maximum number of open streams, inbound and outbound together. */
  int MAX_STREAMS = 64;

  /** Maximum buffered bytes per stream. */
  int MAX_UNSENT_BYTES = 64 << 10;

  /** The idle time-out of a stream. */
  int IDLE_SECONDS = 60;

  /** The connect time-out. */
  int DIAL_SECONDS = 5;

  /** Receives incoming packets. */
  interface Receiver {
    /**
     * Handles a packet without blocking. Called from any thread, serially for each stream.
     *
     * @param peer the authenticated sender
     * @param from the remote address, which may not accept connections
     * @param packet the sealed packet, now owned by the receiver
     */
    void onPacket(NodeId peer, Endpoint from, byte[] packet);
  }

  /** Sets the receiver. Packets that arrived earlier are lost. */
  void receive(Receiver receiver);

  /**
   * Sends a packet to a member, opening a stream if necessary.
   *
   * @param to the only node that may receive the packet
   * @param at the unresolved address to dial
   * @param packet the sealed packet, which the caller must not modify afterwards
   */
  void send(NodeId to, Endpoint at, byte[] packet);

  /**
   * Sends a packet to whichever enrolled node answers at an address, over the stream that was
   * dialled there before, if it is still open.
   */
  void sendToSeed(Endpoint at, byte[] packet);
}
