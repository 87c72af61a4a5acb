// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.inbound.HeldReads;
import io.rhizome.node.mesh.inbound.InboundHandshakeTime;
import io.rhizome.node.mesh.inbound.ProgressLimit;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks inbound mesh connections. Closes those of revoked nodes, and limits the number and
 * lifetime of those that are unauthenticated or not enrolled. Thread-safe.
 */
final class MeshConnections {
  private static final int MAX_UNENROLLED = 64;

  /**
   * The silence of a peer that is not enrolled yet. Covers two lost packets behind queues of 2 s.
   */
  private static final Duration SILENCE = Duration.ofSeconds(30);

  /** The time for the last answer to a node that leaves or replaces its key. */
  private static final Duration LAST_ANSWER = Duration.ofSeconds(5);

  private final EnrolledMembers enrolled;
  private final LinkProfiles links;

  /** By remote address, or by {@link Dialled} addresses. */
  private final ConcurrentMap<Object, Connection> open = new ConcurrentHashMap<>();

  private final AtomicInteger unenrolled = new AtomicInteger();
  private final HandshakeLimit handshakes = new HandshakeLimit();
  private final LongSupplier nanoClock;
  private volatile Function<RelayTicket, @Nullable CircuitEnd> circuits = ticket -> null;
  private volatile @Nullable ServerChannel listening;
  private final Function<NodeId, CompletableFuture<Void>> lookup;

  /** The addresses of a connection that this node opened to a relay. */
  private record Dialled(@Nullable SocketAddress local, SocketAddress relay) {}

  private static final class Connection {
    final Channel channel;
    final InetAddress from;
    final @Nullable NodeId relay;
    final AtomicBoolean inHandshake = new AtomicBoolean(true);
    volatile boolean known;
    volatile boolean wasEnrolled;
    volatile NodeId peer = NodeId.of(new byte[NodeId.BYTES]);

    Connection(Channel channel, InetAddress from, @Nullable NodeId relay) {
      this.from = from;
      this.relay = relay;
      this.channel = channel;
    }
  }

  MeshConnections(
      EnrolledMembers enrolled,
      Function<NodeId, CompletableFuture<Void>> lookup,
      LinkProfiles links,
      LongSupplier nanoClock) {
    this.enrolled = enrolled;
    this.lookup = lookup;
    this.links = links;
    this.nanoClock = nanoClock;
  }

  /** Tracks the connections that a server socket accepts. Call before binding it. */
  <C extends ServerChannel> C watched(C socket) {
    listening = socket;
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
    Connection connection = new Connection(channel, from.getAddress(), null);
    track(from, connection);
    // The ticket reader comes first, because it removes the handlers behind it for a circuit.
    channel.pipeline().addFirst(new InboundHandshakeTime(SILENCE));
    channel.pipeline().addFirst(new TicketReader(ticket -> claim(ticket, connection)));
    return true;
  }

  private void track(Object key, Connection connection) {
    open.put(key, connection);
    connection
        .channel
        .closeFuture()
        .addListener(closed -> {
          open.remove(key, connection);
          endHandshake(connection);
        });
  }

  /** Hands connections that begin with a ticket to these circuits. */
  void relay(Circuits to) {
    circuits = to::claim;
  }

  private @Nullable CircuitEnd claim(RelayTicket ticket, Connection connection) {
    CircuitEnd end = circuits.apply(ticket);
    if (end != null) {
      endHandshake(connection);
    }
    return end;
  }

  /** Connects a new socket to a relay, and gives it to the server as if it had been accepted. */
  void acceptThrough(NodeId relay, Endpoint address, RelayTicket ticket, EventLoops loops) {
    ServerChannel server = listening;
    Tunnels tunnels = links.tunnels();
    InetSocketAddress at = tunnels.address(address);
    // The handshakes through a proxy share the limit of one address.
    InetAddress from =
        tunnels.mayTunnel(address) ? InetAddress.getLoopbackAddress() : at.getAddress();
    if (server == null || !server.isOpen() || from == null || !handshakes.begin(from)) {
      return;
    }
    Channel socket = tunnels.sockets(loops).newChannel();
    Connection connection = new Connection(socket, from, relay);
    socket
        .pipeline()
        .addLast(
            new InboundHandshakeTime(SILENCE),
            new TicketWriter(() -> CompletableFuture.completedFuture(ticket)),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRegistered(ChannelHandlerContext context) {
                socket.closeFuture().addListener(closed -> endHandshake(connection));
                socket.connect(at).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
                context.fireChannelRegistered();
              }

              @Override
              public void channelActive(ChannelHandlerContext context) {
                track(new Dialled(socket.localAddress(), socket.remoteAddress()), connection);
                context.fireChannelActive();
              }
            });
    server.pipeline().fireChannelRead(socket);
  }

  private void endHandshake(Connection connection) {
    if (connection.inHandshake.getAndSet(false)) {
      handshakes.end(connection.from);
    }
  }

  /** Returns the relay that this node dialled for a connection, or null. */
  @Nullable NodeId relayOf(@Nullable SocketAddress local, SocketAddress from) {
    Connection connection = open.get(new Dialled(local, from));
    return connection == null ? null : connection.relay;
  }

  /** Records a connection's peer after the TLS handshake. */
  void identified(@Nullable SocketAddress local, SocketAddress from, NodeId peer) {
    Connection connection = open.getOrDefault(new Dialled(local, from), open.get(from));
    if (connection == null) {
      return;
    }
    endHandshake(connection);
    connection.peer = peer;
    CompletableFuture<Void> found = lookup.apply(peer);
    if (found.isDone()) {
      enroll(connection, peer);
      return;
    }
    // The peer's first call follows this event by a round trip, so it waits for the lookup.
    Channel channel = connection.channel;
    HeldReads held = new HeldReads();
    channel.pipeline().addFirst(held);
    var _ =
        found.whenCompleteAsync(
            (done, failure) -> {
              if (channel.isActive()) {
                channel.pipeline().remove(held);
                enroll(connection, peer);
              }
            },
            channel.eventLoop());
  }

  private void enroll(Connection connection, NodeId peer) {
    connection.known = true;
    ConnectionTimeouts.install(connection.channel, () -> links.to(peer));
    if (enrolled.isNode(peer)) {
      connection.wasEnrolled = true;
      NodeId firstHop = connection.relay == null ? peer : connection.relay;
      links
          .traffic()
          .through(firstHop, peer)
          .ifPresent(link -> LinkMeter.install(connection.channel, link, nanoClock));
      return;
    }
    Channel channel = connection.channel;
    int count = unenrolled.incrementAndGet();
    channel.closeFuture().addListener(closed -> unenrolled.decrementAndGet());
    if (count > MAX_UNENROLLED) {
      var _ = channel.close();
      return;
    }
    channel.pipeline().addFirst(new ProgressLimit(SILENCE, any -> enrolled.isNode(peer)));
  }

  private void closeUnlessEnrolled(Connection connection) {
    if (enrolled.isNode(connection.peer)) {
      connection.wasEnrolled = true;
      return;
    }
    Channel channel = connection.channel;
    // gRPC delays this close for as long as the peer keeps a call open, so a running join survives.
    var _ = channel.close();
    if (connection.wasEnrolled) {
      var unusedTimer =
          channel
              .eventLoop()
              .schedule(
                  () -> channel.unsafe().close(channel.voidPromise()),
                  LAST_ANSWER.toMillis(),
                  TimeUnit.MILLISECONDS);
    }
  }

  /** Closes the connections of nodes that are no longer enrolled, at the latest after 5 s. */
  void closeRevoked() {
    open.values().stream()
        .filter(connection -> connection.known)
        .forEach(this::closeUnlessEnrolled);
  }
}
