// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.identity.EnrolledMembers;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks inbound mesh connections. Closes those of revoked nodes, and limits the number and
 * lifetime of those that are unauthenticated or not admitted. Thread-safe.
 */
final class MeshConnections {
  private static final int MAX_UNADMITTED = 64;
  private static final long UNADMITTED_SECONDS = 30;

  private final EnrolledMembers enrolled;
  private final LinkProfiles links;
  private final ConcurrentMap<SocketAddress, Connection> open = new ConcurrentHashMap<>();
  private final AtomicInteger unadmitted = new AtomicInteger();
  private final HandshakeLimit handshakes = new HandshakeLimit();

  private static final class Connection {
    final Channel channel;
    final AtomicBoolean inHandshake = new AtomicBoolean(true);
    volatile boolean known;
    volatile NodeId peer = NodeId.of(new byte[NodeId.BYTES]);

    Connection(Channel channel) {
      this.channel = channel;
    }
  }

  MeshConnections(EnrolledMembers enrolled, LinkProfiles links) {
    this.enrolled = enrolled;
    this.links = links;
  }

  /** Tracks the connections that a server socket accepts. Call before binding it. */
  <C extends ServerChannel> C watched(C socket) {
    socket
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                Channel channel = (Channel) accepted;
                if (accepted(channel)) {
                  context.fireChannelRead(accepted);
                } else {
                  channel.unsafe().closeForcibly();
                }
              }
            });
    return socket;
  }

  private boolean accepted(Channel channel) {
    if (!(channel.remoteAddress() instanceof InetSocketAddress from)) {
      return true;
    }
    if (!handshakes.begin(from.getAddress())) {
      return false;
    }
    Connection connection = new Connection(channel);
    open.put(from, connection);
    channel
        .closeFuture()
        .addListener(
            closed -> {
              open.remove(from, connection);
              endHandshake(from, connection);
            });
    return true;
  }

  private void endHandshake(SocketAddress from, Connection connection) {
    if (connection.inHandshake.getAndSet(false)) {
      handshakes.end(((InetSocketAddress) from).getAddress());
    }
  }

  /** Records a connection's peer after the TLS handshake. */
  void identified(SocketAddress from, NodeId peer) {
    Connection connection = open.get(from);
    if (connection == null) {
      return;
    }
    endHandshake(from, connection);
    connection.peer = peer;
    connection.known = true;
    ConnectionTimeouts.install(connection.channel, () -> links.to(peer));
    if (enrolled.isNode(peer)) {
      links.traffic().to(peer).ifPresent(link -> LinkMeter.install(connection.channel, link));
      return;
    }
    Channel channel = connection.channel;
    int count = unadmitted.incrementAndGet();
    channel.closeFuture().addListener(closed -> unadmitted.decrementAndGet());
    if (count > MAX_UNADMITTED) {
      var unused = channel.close();
      return;
    }
    var unused =
        channel
            .eventLoop()
            .schedule(() -> closeUnlessAdmitted(connection), UNADMITTED_SECONDS, TimeUnit.SECONDS);
  }

  private void closeUnlessAdmitted(Connection connection) {
    if (!enrolled.isNode(connection.peer)) {
      var unused = connection.channel.close();
    }
  }

  /** Closes the connections of nodes that are no longer admitted. */
  void closeRevoked() {
    open.values().stream()
        .filter(connection -> connection.known)
        .forEach(this::closeUnlessAdmitted);
  }
}
