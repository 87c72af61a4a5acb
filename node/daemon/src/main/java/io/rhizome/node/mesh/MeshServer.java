// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyServerBuilder;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.node.identity.AdmittedMembers;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.models.ModelExports;
import io.rhizome.node.runtime.BlockingCalls;
import io.rhizome.node.runtime.EventLoops;
import io.rhizome.node.serving.CallMemory;
import io.rhizome.node.serving.Serving;
import io.rhizome.node.sites.LinkTraffic;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The gRPC server of the mesh port, which requires mutual TLS. Offers the join service to any
 * caller, and all other services to admitted peers.
 */
public final class MeshServer implements AutoCloseable {
  private static final int FLOW_CONTROL_WINDOW = 1 << 20;
  private static final long MAX_BUDGET_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long MIN_KEEPALIVE_SECONDS = 5;
  private static final long KEEPALIVE_SECONDS = 10;
  private static final long KEEPALIVE_TIMEOUT_SECONDS = 5;
  private static final long HANDSHAKE_SECONDS = 10;

  /** The message size limit for callers that are not admitted yet. */
  private static final int JOIN_BYTES = 16 << 10;

  private final Server server;
  private final MeshConnections connections;

  private MeshServer(Server server, MeshConnections connections) {
    this.server = server;
    this.connections = connections;
  }

  /**
   * Starts the server.
   *
   * @param admitted the nodes that may call services other than {@code join}
   * @param services further services for admitted peers, such as policy and gossip
   * @param join open to any caller that completes the TLS handshake
   * @param blocking runs the calls that block
   * @throws IOException if the port cannot be bound
   */
  public static MeshServer start(
      InetSocketAddress address,
      MeshTls tls,
      NodeId self,
      AdmittedMembers admitted,
      LinkTraffic traffic,
      Serving serving,
      ModelExports models,
      List<? extends BindableService> services,
      JoinService join,
      EventLoops loops,
      BlockingCalls blocking,
      int maxMessageBytes)
      throws IOException {
    MeshConnections connections = new MeshConnections(admitted, traffic);
    AdmittedPeerInterceptor admittedOnly = new AdmittedPeerInterceptor(admitted);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .channelFactory(() -> connections.watched(loops.newServerChannel()))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .sslContext(tls.server())
            .addTransportFilter(new PeerIdentity(connections))
            .directExecutor()
            .callExecutor(blocking)
            .initialFlowControlWindow(FLOW_CONTROL_WINDOW)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxInboundMessageSize(maxMessageBytes)
            .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveTime(MIN_KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .addService(
                ServerInterceptors.intercept(
                    new ForwardService(self, serving, loops, MAX_BUDGET_NANOS).definition(),
                    admittedOnly))
            .addService(ServerInterceptors.intercept(new ModelService(models), admittedOnly))
            .addService(ServerInterceptors.intercept(join, new CallingPeer()));
    new CallMemory(serving.inFlightBytes(), method -> largestMessage(method, maxMessageBytes))
        .countCallsOf(builder);
    for (BindableService service : services) {
      builder.addService(ServerInterceptors.intercept(service, new CallingPeer(), admittedOnly));
    }
    return new MeshServer(builder.build().start(), connections);
  }

  /** Forwarded requests and joins count against the memory budget. Control traffic is exempt. */
  private static int largestMessage(String method, int requestBytes) {
    if (ForwardService.carriesRequest(method)) {
      return requestBytes;
    }
    return method.startsWith(JoinServiceGrpc.SERVICE_NAME + "/")
        ? JOIN_BYTES
        : CallMemory.UNCOUNTED;
  }

  /** Closes the connections of nodes that are not admitted any more. Thread-safe. */
  public void closeRevoked() {
    connections.closeRevoked();
  }

  /** Stops accepting calls. Running calls continue. */
  public void shutdown() {
    server.shutdown();
  }

  /** Waits for running calls until a deadline on the {@link System#nanoTime()} scale. */
  public void awaitEnd(long endNanos) throws InterruptedException {
    server.awaitTermination(Math.max(0, endNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
