// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.EventExecutor;
import io.rhizome.gossip.NodeId;
import io.rhizome.it.PinnedTls;
import io.rhizome.it.bench.BenchEventLoops;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A minimal, tuned grpc-java proxy for unary calls: the baseline for a mesh hop. Accepts plaintext
 * and forwards to one upstream over TLS.
 *
 * <p>A call stays on one event loop. Each loop has its own upstream connection, executors are
 * direct, and messages are forwarded in their original buffers.
 */
final class Proxy implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final MethodDescriptor<InputStream, InputStream> MODEL_INFER =
      GRPCInferenceServiceGrpc.getModelInferMethod().toBuilder(
              new DetachedStreams(), new DetachedStreams())
          .build();

  private final EventLoopGroup acceptor = BenchEventLoops.epoll("proxy-accept", 1);
  private final EventLoopGroup workers;
  private final Map<EventExecutor, ManagedChannel> upstreams = new LinkedHashMap<>();
  private final Server server;

  /**
   * Listens on a free loopback port.
   *
   * @param upstreamPort the upstream's TLS port on loopback
   * @param upstreamId the expected hash of the upstream's key
   * @param threads the number of event loops
   */
  Proxy(int upstreamPort, NodeId upstreamId, int threads) throws IOException {
    workers = BenchEventLoops.epoll("proxy", threads);
    SslContext tls = PinnedTls.client(upstreamId);
    for (EventExecutor loop : workers) {
      upstreams.put(loop, connect((EventLoop) loop, upstreamPort, tls));
    }
    server =
        NettyServerBuilder.forAddress(BenchEventLoops.loopback(0))
            .channelType(EpollServerSocketChannel.class)
            .bossEventLoopGroup(acceptor)
            .workerEventLoopGroup(workers)
            .directExecutor()
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .addService(modelInferOnly())
            .build()
            .start();
  }

  private static ManagedChannel connect(EventLoop loop, int port, SslContext tls) {
    return NettyChannelBuilder.forAddress(BenchEventLoops.loopback(port))
        .channelType(EpollSocketChannel.class)
        .eventLoopGroup(loop)
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
        .sslContext(tls)
        .build();
  }

  /**
   * Starts a proxy and prints {@code port PORT}. Exits when standard input closes, so that it does
   * not outlive its parent.
   *
   * @param args the upstream's port, the upstream's id and the number of event loops
   */
  public static void main(String[] args) throws IOException {
    int threads = Integer.parseInt(args[2]);
    try (Proxy proxy = new Proxy(Integer.parseInt(args[0]), NodeId.parse(args[1]), threads)) {
      System.out.println("port " + proxy.port());
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }

  int port() {
    return server.getPort();
  }

  private ServerServiceDefinition modelInferOnly() {
    return ServerServiceDefinition.builder(GRPCInferenceServiceGrpc.SERVICE_NAME)
        .addMethod(MODEL_INFER, this::relay)
        .build();
  }

  private ServerCall.Listener<InputStream> relay(
      ServerCall<InputStream, InputStream> in, Metadata headers) {
    ClientCall<InputStream, InputStream> out =
        upstreamOfThisLoop().newCall(MODEL_INFER, CallOptions.DEFAULT);
    out.start(new Backward(in), headers);
    in.request(2);
    out.request(2);
    return new Forward(out);
  }

  private ManagedChannel upstreamOfThisLoop() {
    for (Map.Entry<EventExecutor, ManagedChannel> upstream : upstreams.entrySet()) {
      if (upstream.getKey().inEventLoop()) {
        return upstream.getValue();
      }
    }
    throw new IllegalStateException("a call outside of the proxy's event loops");
  }

  /** Forwards the request to the upstream. */
  private static final class Forward extends ServerCall.Listener<InputStream> {
    private final ClientCall<InputStream, InputStream> out;

    Forward(ClientCall<InputStream, InputStream> out) {
      this.out = out;
    }

    @Override
    public void onMessage(InputStream message) {
      out.sendMessage(message);
    }

    @Override
    public void onHalfClose() {
      out.halfClose();
    }

    @Override
    public void onCancel() {
      out.cancel("cancelled by the client", null);
    }
  }

  /** Forwards the response to the client. */
  private static final class Backward extends ClientCall.Listener<InputStream> {
    private final ServerCall<InputStream, InputStream> in;

    Backward(ServerCall<InputStream, InputStream> in) {
      this.in = in;
    }

    @Override
    public void onHeaders(Metadata headers) {
      in.sendHeaders(headers);
    }

    @Override
    public void onMessage(InputStream message) {
      in.sendMessage(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      in.close(status, trailers);
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
    upstreams.values().forEach(ManagedChannel::shutdownNow);
    BenchEventLoops.stop(workers);
    BenchEventLoops.stop(acceptor);
  }
}
