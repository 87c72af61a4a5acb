// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import java.util.List;

/** The effects that {@code Swim} requests from its driver. Methods must not block. */
public interface SwimOutput {
  /**
   * Sends one datagram: may lose, delay, reorder or duplicate it.
   *
   * @param to the only node that may read it
   * @param at a name or address, unresolved
   * @param packet messages of at most {@link Message#PACKET_BYTES} together
   */
  void send(NodeId to, Endpoint at, List<Message> packet);

  /** As {@link #send}, to whichever enrolled node is at an address. */
  void sendToSeed(Endpoint at, List<Message> packet);

  /**
   * Sends a packet over a stream opened by either side, dialling one if necessary. Packets arrive
   * in order. They are dropped silently if the stream cannot be opened, breaks or has a full
   * buffer.
   *
   * @param to the receiver
   * @param at the address to dial
   * @param packet messages of at most {@link Message#PACKET_BYTES} together
   */
  void stream(NodeId to, Endpoint at, List<Message> packet);

  /** As {@link #stream}, to a seed of which only the address is known: always dialled. */
  void streamToSeed(Endpoint at, List<Message> packet);

  /** Reports an event, for logs and traces. */
  void onEvent(SwimEvent event);
}
