// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyServerBuilder;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.BlockingCalls;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.inbound.ProgressLimit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The gRPC server of the mesh port, which requires mutual TLS. Offers joining and pairing to any
 * caller, and all other services to enrolled peers.
 */
public final class MeshServer implements AutoCloseable {
  private static final int FLOW_CONTROL_WINDOW = 1 << 20;
  private static final long MIN_KEEPALIVE_SECONDS = 5;

  private final Server server;
  private final MeshConnections connections;
  private final EventLoops loops;

  private MeshServer(Server server, MeshConnections connections, EventLoops loops) {
    this.loops = loops;
    this.server = server;
    this.connections = connections;
  }

  /**
   * Starts the server.
   *
   * @param enrolled the nodes that may call the services that are not open
   * @param lookup finds the enrollment of a peer that connects. The peer's calls wait for it, so
   *     the number of lookups and their time must be bounded.
   * @param inFlight the memory budget for forwarded requests and joins
   * @param join open to any caller that completes the TLS handshake
   * @param maxMessageBytes the size limit of messages, unless a service states a higher one
   * @throws IOException if the port cannot be bound
   */
  public static MeshServer start(
      InetSocketAddress address,
      MeshTls tls,
      EnrolledMembers enrolled,
      Function<NodeId, CompletableFuture<Void>> lookup,
      LinkProfiles links,
      InFlightBytes inFlight,
      List<PeerService> services,
      BindableService join,
      EventLoops loops,
      int maxMessageBytes)
      throws IOException {
    MeshConnections connections =
        new MeshConnections(enrolled, lookup, links, loops.runtime()::nanos);
    EnrolledPeerInterceptor enrolledOnly = new EnrolledPeerInterceptor(enrolled);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .channelFactory(() -> connections.watched(loops.newServerChannel()))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .sslContext(tls.server())
            .addTransportFilter(new PeerIdentity(connections))
            .intercept(new BackgroundCalls.Inbound(links.traffic()))
            .directExecutor()
            .callExecutor(
                services.stream()
                    .map(PeerService::blocking)
                    .reduce(BlockingCalls.NONE, BlockingCalls::and))
            .initialFlowControlWindow(FLOW_CONTROL_WINDOW)
            .handshakeTimeout(ProgressLimit.MAX_TIME.toSeconds(), TimeUnit.SECONDS)
            .keepAliveTime(Long.MAX_VALUE, TimeUnit.NANOSECONDS) // See ConnectionTimeouts.
            .permitKeepAliveTime(MIN_KEEPALIVE_SECONDS, TimeUnit.SECONDS);
    Map<String, Integer> countedBytes = new HashMap<>();
    List<PeerService> all = new ArrayList<>(services);
    all.add(PeerService.forStrangers(join));
    for (PeerService service : all) {
      builder.addService(
          service.open()
              ? service.definition()
              : ServerInterceptors.intercept(service.definition(), enrolledOnly));
      countedBytes.putAll(service.countedBytes());
    }
    builder.maxInboundMessageSize(
        countedBytes.values().stream().reduce(maxMessageBytes, Math::max));
    new CallMemory(inFlight, method -> countedBytes.getOrDefault(method, CallMemory.UNCOUNTED))
        .countCallsOf(builder);
    return new MeshServer(builder.build().start(), connections, loops);
  }

  /** The address at which this process reaches the server. */
  public Endpoint localAddress() {
    InetSocketAddress bound = (InetSocketAddress) server.getListenSockets().get(0);
    InetAddress host =
        bound.getAddress().isAnyLocalAddress()
            ? InetAddress.getLoopbackAddress()
            : bound.getAddress();
    return new Endpoint(host.getHostAddress(), bound.getPort());
  }

  /** Hands connections that begin with a ticket to these circuits. */
  public void relay(Circuits circuits) {
    connections.relay(circuits);
  }

  /**
   * Connects to a relay that sent a ticket, and serves the caller at the circuit's other end. May
   * block to look up a name.
   */
  public void acceptThrough(NodeId relay, Endpoint at, RelayTicket ticket) {
    connections.acceptThrough(relay, at, ticket, loops);
  }

  /** Closes the connections of nodes that are not enrolled any more. Thread-safe. */
  public void closeRevoked() {
    connections.closeRevoked();
  }

  /** Stops accepting calls. Running calls continue. */
  public void shutdown() {
    server.shutdown();
  }

  /** Waits for running calls until a deadline on the {@link System#nanoTime()} scale. */
  public void awaitEnd(long endNanos) throws InterruptedException {
    server.awaitTermination(Math.max(0, endNanos - loops.runtime().nanos()), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
