// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.StreamTransport;
import io.rhizome.mesh.v1.GossipPacket;
import io.rhizome.mesh.v1.GossipServiceGrpc;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.runtime.EventLoops;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Opens outbound streams for {@link GossipStreams}. Each stream owns its connection. */
final class GossipDialler {
  private static final long KEEPALIVE_SECONDS = 10;
  private static final long KEEPALIVE_TIMEOUT_SECONDS = 5;
  private static final long CLOSE_GRACE_SECONDS = 2;

  private final EventLoops loops;
  private final SslContext tls;
  private final GossipStreams streams;

  /**
   * Creates a dialler.
   *
   * @param tls accepts any enrolled node as the server
   * @param streams receives the events of the opened streams
   */
  GossipDialler(EventLoops loops, SslContext tls, GossipStreams streams) {
    this.loops = loops;
    this.tls = tls;
    this.streams = streams;
  }

  /** Starts opening a stream. The caller holds the lock of {@link GossipStreams}. */
  GossipStream dial(Endpoint at, @Nullable NodeId wanted) {
    EventLoop loop = loops.current();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(at.host(), at.port())
            .channelType(loops.clientChannel())
            .eventLoopGroup(loop)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) TimeUnit.SECONDS.toMillis(StreamTransport.DIAL_SECONDS))
            .sslContext(tls)
            .directExecutor()
            .disableRetry()
            .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .build();
    return new Dialled(channel, loop, at, wanted).start();
  }

  private final class Dialled extends ClientCall.Listener<GossipPacket>
      implements GossipStream.Call {
    private final ManagedChannel channel;
    private final EventLoop loop;
    private final ClientCall<GossipPacket, GossipPacket> call;
    private final GossipStream stream;
    private volatile @Nullable NodeId peer;

    Dialled(ManagedChannel channel, EventLoop loop, Endpoint at, @Nullable NodeId wanted) {
      this.channel = channel;
      this.loop = loop;
      this.call = channel.newCall(GossipServiceGrpc.getExchangeMethod(), CallOptions.DEFAULT);
      this.stream = GossipStream.dialled(this, at, wanted);
    }

    GossipStream start() {
      call.start(this, new Metadata());
      call.request(1);
      schedule(this::onDialTimeout, StreamTransport.DIAL_SECONDS);
      return stream;
    }

    private void onDialTimeout() {
      if (peer == null) {
        channel.shutdownNow();
      }
    }

    private void schedule(Runnable task, long seconds) {
      try {
        var unused = loop.schedule(task, seconds, TimeUnit.SECONDS);
      } catch (RejectedExecutionException e) {
        // The event loops have shut down.
        channel.shutdownNow();
      }
    }

    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public void send(GossipPacket packet) {
      call.sendMessage(packet);
    }

    @Override
    public void end() {
      call.halfClose();
      channel.shutdown();
      schedule(channel::shutdownNow, CLOSE_GRACE_SECONDS);
    }

    @Override
    public void onHeaders(Metadata headers) {
      SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      try {
        if (session == null) {
          throw new SSLPeerUnverifiedException("no TLS");
        }
        NodeId proved = MeshTls.peer(session);
        peer = proved;
        streams.onOpened(stream, proved);
      } catch (SSLPeerUnverifiedException e) {
        channel.shutdownNow();
      }
    }

    @Override
    public void onReady() {
      streams.onReady(stream);
    }

    @Override
    public void onMessage(GossipPacket packet) {
      NodeId from = peer;
      if (from != null) {
        streams.onPacket(stream, from, packet);
      }
      call.request(1);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      streams.onEnded(stream, peer != null, status.getCode() + ": " + status.getDescription());
      channel.shutdownNow();
    }
  }
}
