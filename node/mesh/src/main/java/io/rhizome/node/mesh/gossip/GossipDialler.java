// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.StreamTransport;
import io.rhizome.mesh.v1.GossipPacket;
import io.rhizome.mesh.v1.GossipServiceGrpc;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.BackgroundTraffic;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.PathWatch;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Opens outbound streams for {@link GossipStreams}. Each stream owns its connection. */
final class GossipDialler {
  private static final Duration DIAL_TIME = Duration.ofSeconds(StreamTransport.DIAL_SECONDS);
  private static final long CLOSE_GRACE_SECONDS = 2;

  private final EventLoops loops;
  private final SslContext tls;
  private final LinkProfiles links;
  private final GossipStreams streams;

  /**
   * Creates a dialler.
   *
   * @param tls accepts any enrolled node as the server
   * @param streams receives the events of the opened streams
   */
  GossipDialler(EventLoops loops, SslContext tls, LinkProfiles links, GossipStreams streams) {
    this.loops = loops;
    this.tls = tls;
    this.links = links;
    this.streams = streams;
  }

  /** Starts opening a stream. The caller holds the lock of {@link GossipStreams}. */
  GossipStream dial(Endpoint at, @Nullable NodeId wanted) {
    EventLoop loop = loops.current();
    NettyChannelBuilder builder =
        links
            .tunnels()
            .channelTo(at)
            .channelType(loops.clientChannel())
            .eventLoopGroup(loop)
            .sslContext(tls)
            .directExecutor()
            .disableRetry()
            .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW); // Without pings.
    // The stream outlives the call that needs it, such as a request for a circuit.
    Context previous = Context.ROOT.attach();
    try {
      return new Dialled(builder, loop, at, wanted).start();
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  private final class Dialled extends ClientCall.Listener<GossipPacket>
      implements GossipStream.Call {
    private final ManagedChannel channel;
    private final EventLoop loop;
    private final ClientCall<GossipPacket, GossipPacket> call;
    private final GossipStream stream;
    private final @Nullable NodeId wanted;
    private volatile @Nullable NodeId peer;

    /** The connection while it has no meter: it leads to a seed, or to no known other site. */
    private volatile @Nullable Channel unmetered;

    private volatile @Nullable BackgroundTraffic lateMeter;

    Dialled(NettyChannelBuilder builder, EventLoop loop, Endpoint at, @Nullable NodeId wanted) {
      this.wanted = wanted;
      var sockets = links.tunnels().sockets(loops);
      if (wanted == null || links.traffic().to(wanted).isEmpty()) {
        ConnectionTimeouts.install(
            builder, () -> unmetered = sockets.newChannel(), loops, this::link, PathWatch.NONE);
      } else {
        links.equip(
            builder,
            sockets,
            loops,
            PeerPath.direct(wanted, at),
            () -> links.to(wanted),
            PathWatch.NONE);
      }
      this.channel = builder.build();
      this.loop = loop;
      this.call = channel.newCall(GossipServiceGrpc.getExchangeMethod(), PeerCalls.standing());
      this.stream = GossipStream.dialled(this, at, wanted);
    }

    private LinkProfile link() {
      NodeId known = wanted == null ? peer : wanted;
      return known == null ? LinkProfile.UNMEASURED : links.to(known);
    }

    GossipStream start() {
      call.start(this, new Metadata());
      call.request(1);
      schedule(this::onDialTimeout, link().allow(DIAL_TIME).toSeconds());
      return stream;
    }

    private void onDialTimeout() {
      if (peer == null) {
        channel.shutdownNow();
      }
    }

    private void schedule(Runnable task, long seconds) {
      try {
        var _ = loop.schedule(task, seconds, TimeUnit.SECONDS);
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
      count(packet);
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
        meterOnceKnown(from);
        count(packet);
        streams.onPacket(stream, from, packet);
      }
      call.request(1);
    }

    /** A stream of a node's first seconds may serve it for good, as the one to its relay. */
    private void meterOnceKnown(NodeId from) {
      Channel connection = unmetered;
      if (connection != null) {
        links
            .meter(connection, from)
            .ifPresent(link -> {
              unmetered = null;
              lateMeter = link.background();
            });
      }
    }

    private void count(GossipPacket packet) {
      BackgroundTraffic meter = lateMeter;
      if (meter != null) {
        meter.onMessage(BackgroundTraffic.Kind.GOSSIP, packet.getSerializedSize());
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      streams.onEnded(stream, peer != null, status.getCode() + ": " + status.getDescription());
      channel.shutdownNow();
    }
  }
}
