// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;

/** Drops all packets. For nodes that use only datagrams. */
public final class NoStreamTransport implements StreamTransport {
  @Override
  public void receive(Receiver receiver) {}

  @Override
  public void send(NodeId to, Endpoint at, byte[] packet) {}

  @Override
  public void sendToSeed(Endpoint at, byte[] packet) {}
}
