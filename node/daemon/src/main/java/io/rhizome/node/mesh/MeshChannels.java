// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.runtime.EventLoops;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps at most one connection per peer, lane and event loop. Thread-safe; does not block.
 *
 * <p>A connection opens on first use. It closes when the peer leaves, restarts or changes its
 * address. A failing connection is replaced on use, because gRPC would back off for up to two
 * minutes.
 */
public final class MeshChannels implements AutoCloseable {
  /** Marks a call that counts as a request in the {@link LinkTraffic}. */
  public static final CallOptions.Key<Boolean> FORWARDS_REQUEST =
      CallOptions.Key.createWithDefault("rhizome-forwards-request", false);

  private static final int FLOW_CONTROL_WINDOW = 1 << 20;

  /** The minimum age at which a failing connection is replaced. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final EventLoops loops;
  private final MeshTls tls;
  private final Supplier<MembershipView> membership;
  private final int maxMessageBytes;
  private final LinkProfiles links;
  private final ConcurrentMap<Key, Connection> connections = new ConcurrentHashMap<>();
  private final ConcurrentMap<NodeId, SslContext> contexts = new ConcurrentHashMap<>();

  private record Key(NodeId peer, Lane lane, EventLoop loop) {}

  private record Connection(
      ManagedChannel channel, Endpoint address, long incarnation, long madeNanos) {
    boolean isStuck() {
      return channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
          && System.nanoTime() - madeNanos > RETRY_NANOS;
    }

    boolean leadsTo(@Nullable Member member) {
      return member != null
          && member.status().usable()
          && member.incarnation() >>> 32 == incarnation >>> 32
          && member.state().mesh().equals(address);
    }
  }

  public MeshChannels(
      EventLoops loops,
      MeshTls tls,
      Supplier<MembershipView> membership,
      int maxMessageBytes,
      LinkTraffic traffic) {
    this.loops = loops;
    this.tls = tls;
    this.membership = membership;
    this.maxMessageBytes = maxMessageBytes;
    this.links = new LinkProfiles(membership, traffic);
  }

  /** What is known of the links that the connections cross. */
  public LinkProfiles links() {
    return links;
  }

  /** Returns the channel for control traffic, as {@link #to(NodeId, Lane)} does. */
  public @Nullable ManagedChannel to(NodeId peer) {
    return to(peer, Lane.CONTROL);
  }

  /** Returns a caller whose calls travel in one lane. */
  public PeerCalls calls(Lane lane) {
    return new PeerCalls(peer -> to(peer, lane));
  }

  /**
   * Returns the channel to a peer on the calling event loop; null if the node is not a usable
   * member. Control traffic has one connection for all loops.
   */
  public @Nullable ManagedChannel to(NodeId peer, Lane lane) {
    Key key = new Key(peer, lane, lane == Lane.CONTROL ? loops.of(peer) : loops.current());
    Connection connection = connections.get(key);
    if (connection != null && !connection.isStuck()) {
      return connection.channel();
    }
    if (connection != null && connections.remove(key, connection)) {
      connection.channel().shutdown();
    }
    Member member = membership.get().members().get(peer);
    if (member == null || !member.status().usable()) {
      return null;
    }
    Connection made = connections.computeIfAbsent(key, k -> connect(k, member));
    // The membership listener may have run before the connection was registered.
    if (!made.leadsTo(membership.get().members().get(peer)) && connections.remove(key, made)) {
      made.channel().shutdown();
      return null;
    }
    return made.channel();
  }

  /** Drops the connections that no longer lead to a usable member. */
  public void onMembershipChange(MembershipView view) {
    contexts.keySet().retainAll(view.members().keySet());

    Iterator<Map.Entry<Key, Connection>> all = connections.entrySet().iterator();
    while (all.hasNext()) {
      Map.Entry<Key, Connection> entry = all.next();
      Member member = view.members().get(entry.getKey().peer());
      if (!entry.getValue().leadsTo(member)) {
        all.remove();
        drop(entry.getValue(), member);
      }
    }
  }

  /** Aborts calls to a dead or restarted peer so that they are retried. Other calls may finish. */
  private static void drop(Connection connection, @Nullable Member member) {
    boolean gone =
        member == null
            || member.status() == Member.Status.DEAD
            || member.incarnation() >>> 32 != connection.incarnation() >>> 32;
    if (gone) {
      connection.channel().shutdownNow();
    } else {
      connection.channel().shutdown();
    }
  }

  private SslContext context(NodeId peer) {
    try {
      return tls.client(peer);
    } catch (SSLException e) {
      throw new IllegalStateException("cannot set up TLS to " + peer.shortName(), e);
    }
  }

  private Connection connect(Key key, Member member) {
    Endpoint address = member.state().mesh();

    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(address.host(), address.port())
            .channelType(loops.clientChannel())
            .eventLoopGroup(key.loop())
            .sslContext(contexts.computeIfAbsent(key.peer(), this::context))
            .directExecutor()
            .disableRetry()
            .initialFlowControlWindow(FLOW_CONTROL_WINDOW)
            .maxInboundMessageSize(maxMessageBytes);
    if (key.lane() == Lane.CONTROL) {
      builder.flowControlWindow(FLOW_CONTROL_WINDOW); // Tuning it costs a ping for each message.
    }
    links.equip(builder, new ReflectiveChannelFactory<>(loops.clientChannel()), loops, key.peer());
    return new Connection(builder.build(), address, member.incarnation(), System.nanoTime());
  }

  @Override
  public void close() {
    connections.values().forEach(connection -> connection.channel().shutdownNow());
    connections.clear();
  }
}
