// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import java.util.concurrent.CompletableFuture;

/** A stream transport into which the test injects packets. */
final class HeldStreams implements StreamTransport {
  private final CompletableFuture<Receiver> receiver = new CompletableFuture<>();

  void deliver(NodeId peer, byte[] packet) {
    receiver.join().onPacket(peer, new Endpoint("127.0.0.1", 50_000), packet);
  }

  @Override
  public void receive(Receiver taker) {
    receiver.complete(taker);
  }

  @Override
  public void send(NodeId to, Endpoint at, byte[] packet) {}

  @Override
  public void sendToSeed(Endpoint at, byte[] packet) {}
}
