// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.handler.ssl.SslContext;
import io.rhizome.node.base.memory.CallLimits;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.BlockingCalls;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.inbound.ConnectionLimit;
import io.rhizome.node.mesh.inbound.ProgressLimit;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.protocol.RequestIds;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.CommandRelayServiceGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** The public gRPC server, with a plaintext port, a TLS port or both. Set up by one thread. */
public final class ApiServer implements AutoCloseable {
  private static final int FLOW_CONTROL_WINDOW = 1 << 20;
  private static final Duration HANDSHAKE_SILENCE = Duration.ofSeconds(10);
  private static final int CALLS_A_CONNECTION = 1_024;
  private static final int RESETS_A_WINDOW = 10_000;
  private static final int RESET_WINDOW_SECONDS = 10;
  private static final long IDLE_MINUTES = 5;
  private static final long OPEN_ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The largest manifest, with room for its signer and signature. */
  static final int SIGNED_MANIFEST_BYTES = ManifestJson.MAX_BYTES + (1 << 10);

  /**
   * Keeps gRPC's own size limit above that of {@link CallMemory}, because gRPC reports a message
   * that decompresses beyond its limit as an unknown error.
   */
  private static final long MARGIN_BYTES = 64 << 10;

  private final HealthStatusManager health = new HealthStatusManager();
  private final List<ServerServiceDefinition> services;
  private final MethodPermissions permissions;
  private final AccessGuard guard;
  private final EventLoops loops;
  private final BlockingCalls blockingCalls;
  private final int maxMessageBytes;
  private final CallMemory memory;
  private final List<Server> servers = new CopyOnWriteArrayList<>();

  /**
   * Request limits.
   *
   * @param maxBytes the maximum message size
   * @param arrivalNanos the time limit for receiving a message; open methods have their own
   */
  public record Requests(int maxBytes, long arrivalNanos) {}

  /**
   * Creates a server that does not listen yet.
   *
   * @param offered the services besides health and reflection
   * @param inFlight the memory budget for calls
   * @param requests the size and time limits
   */
  public ApiServer(
      List<PublicService> offered,
      PortAuthenticator authenticator,
      OperatorProofs proofs,
      RequestIds ids,
      EventLoops loops,
      InFlightBytes inFlight,
      Requests requests) {
    List<PublicService> all = new ArrayList<>(offered);
    all.add(open(health.getHealthService()));
    all.add(open(ProtoReflectionServiceV1.newInstance()));
    all.add(open(olderReflection()));
    this.permissions =
        all.stream().map(PublicService::permissions).reduce(MethodPermissions::and).orElseThrow();
    this.guard = new AccessGuard(authenticator, proofs, permissions);
    CallLimits limits =
        new CallLimits(loops::timers, method -> arrivalNanos(method, requests.arrivalNanos()));
    this.services =
        all.stream()
            .map(service -> ServerInterceptors.intercept(service.definition(), guard))
            .map(service ->
                ServerInterceptors.intercept(
                    BoundedMessages.of(service), limits, new RequestIdInterceptor(ids)))
            .toList();
    this.memory =
        new CallMemory(
            inFlight,
            method -> permissions.maxBytes(method, requests.maxBytes()),
            ApiServer::maxFirstBytes);
    this.loops = loops;
    this.blockingCalls =
        all.stream().map(PublicService::blocking).reduce(BlockingCalls.NONE, BlockingCalls::and);
    this.maxMessageBytes = (int) Math.min(Integer.MAX_VALUE, requests.maxBytes() + MARGIN_BYTES);
    setReady(false);
  }

  private static PublicService open(BindableService service) {
    MethodDescriptor<?, ?>[] methods =
        service
            .bindService()
            .getServiceDescriptor()
            .getMethods()
            .toArray(MethodDescriptor<?, ?>[]::new);
    return PublicService.of(
        service, MethodPermissions.forClients().open(MethodPermissions.OPEN_QUERY_BYTES, methods));
  }

  /** An operator's proof covers the first message, so that is read before its sender is known. */
  private static int maxFirstBytes(String method) {
    if (method.equals(CommandRelayServiceGrpc.getRelayCommandMethod().getFullMethodName())) {
      return MethodPermissions.OPEN_QUERY_BYTES;
    }
    return method.equals(AdminServiceGrpc.getPushModelMethod().getFullMethodName())
        ? SIGNED_MANIFEST_BYTES
        : Integer.MAX_VALUE;
  }

  /** Many tools know only the first version of reflection. */
  @SuppressWarnings("deprecation")
  private static BindableService olderReflection() {
    return ProtoReflectionService.newInstance();
  }

  /** Returns the receive time limit; 0 (none) for uploads and calls with their own deadline. */
  private long arrivalNanos(MethodDescriptor<?, ?> method, long usual) {
    if (permissions.isOpen(method.getFullMethodName())) {
      return OPEN_ARRIVAL_NANOS;
    }
    boolean bounded = Context.current().getDeadline() != null;
    return bounded || !method.getType().clientSendsOneMessage() ? 0 : usual;
  }

  /** Listens in plaintext. An {@link IOException} names the address that could not be bound. */
  public void listen(InetSocketAddress address) throws IOException {
    servers.add(builder(address).build().start());
  }

  /** Listens with TLS. Fails like {@link #listen}. */
  public void listenSecure(InetSocketAddress address, SslContext tls) throws IOException {
    servers.add(builder(address).sslContext(tls).build().start());
  }

  /** Like {@link #listenSecure}, but callers on loopback may also speak plain text. */
  public void listenSecureOffLoopback(InetSocketAddress address, SslContext tls)
      throws IOException {
    servers.add(builder(address).protocolNegotiator(new PlainOnLoopback(tls)).build().start());
  }

  private NettyServerBuilder builder(InetSocketAddress address) {
    ConnectionLimit connections =
        new ConnectionLimit(ConnectionLimit.MAX_KEPT, ConnectionLimit.SHORT_LIFE, loops);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .channelFactory(() -> connections.onGrpc(loops.newServerChannel(), HANDSHAKE_SILENCE))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .addTransportFilter(guard.sourceFilter())
            .directExecutor()
            .initialFlowControlWindow(FLOW_CONTROL_WINDOW)
            .maxInboundMessageSize(maxMessageBytes)
            .decompressorRegistry(DeflateDecompressor.REGISTRY)
            .maxConcurrentCallsPerConnection(CALLS_A_CONNECTION)
            .maxRstFramesPerWindow(RESETS_A_WINDOW, RESET_WINDOW_SECONDS)
            .handshakeTimeout(ProgressLimit.MAX_TIME.toSeconds(), TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true);
    memory.countCallsOf(builder);
    services.forEach(builder::addService);
    builder.callExecutor(blockingCalls);
    return builder;
  }

  /** Returns the port that was opened first. */
  public int port() {
    return servers.get(0).getPort();
  }

  /** Sets the health status of the server and all its services. */
  public void setReady(boolean ready) {
    ServingStatus status = ready ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    services.forEach(service -> health.setStatus(service.getServiceDescriptor().getName(), status));
  }

  /** Stops accepting calls. Running calls continue. */
  public void shutdown() {
    health.enterTerminalState();

    servers.forEach(Server::shutdown);
  }

  /** Waits for running calls until a {@link System#nanoTime()} deadline. */
  public void awaitEnd(long endNanos) throws InterruptedException {
    for (Server server : servers) {
      server.awaitTermination(
          Math.max(0, endNanos - loops.runtime().nanos()), TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
  }
}
