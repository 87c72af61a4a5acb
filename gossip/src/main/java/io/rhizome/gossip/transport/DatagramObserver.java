// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;

/** Receives the payload size of each gossip datagram, on the gossip thread. Must not block. */
public interface DatagramObserver {
  /** Reports a datagram that was passed to the socket. */
  void onSent(Endpoint to, int bytes);

  /** Reports an authentic datagram. */
  void onReceived(NodeId sender, Endpoint from, int bytes);
}
