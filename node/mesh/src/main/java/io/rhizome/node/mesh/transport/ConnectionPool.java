// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.ConnectivityState;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.CallTimeouts;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.Liveness;
import io.rhizome.node.mesh.link.PathWatch;
import io.rhizome.node.mesh.paths.PeerPath;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one connection per path, lane and event loop. It judges no path. Thread-safe; does not
 * block.
 *
 * <p>A connection opens on first use. It closes when it is idle, and when the peer or its relay
 * leaves, restarts or loses its address. A failed or stalled connection is replaced on use.
 */
final class ConnectionPool implements AutoCloseable {
  private static final int FLOW_CONTROL_WINDOW = 1 << 20;

  /** The key of the event loop that carries the control lane. */
  private static final int CONTROL_LOOP = 0;

  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Outlasts the pauses of periodic calls on a metered link, where a handshake costs money. */
  private static final long METERED_IDLE_NANOS = TimeUnit.MINUTES.toNanos(11);

  /**
   * From this round trip on, a lost packet holds up the other calls of its connection noticeably.
   */
  private static final long FAR_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MAX_SPARES = 4;

  private final EventLoops loops;
  private final MeshTls tls;
  private final Supplier<MembershipView> membership;
  private final int maxMessageBytes;
  private final LinkProfiles links;
  private final Owner owner;
  private final ConcurrentMap<Key, PeerConnection> connections = new ConcurrentHashMap<>();
  private final ConcurrentMap<NodeId, SslContext> contexts = new ConcurrentHashMap<>();

  /** The connections that take no new calls. Their last calls still end with the peer. */
  private final Set<PeerConnection> retired = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /** What the pool needs to know of paths. No method may block. */
  interface Owner extends PeerConnection.Listener {
    /** Returns the address at which a circuit's first hop is dialled. It may be this node. */
    Endpoint addressOf(Member firstHop);

    CompletableFuture<RelayTicket> openCircuit(PeerPath path);

    /** Returns the link from which the time-outs of a connection derive. */
    LinkProfile linkTo(NodeId peer);

    void onNewConnection();
  }

  /** A {@code spare} above 0 numbers a further connection for short calls. */
  private record Key(PeerPath path, Lane lane, EventLoop loop, int spare) {}

  ConnectionPool(
      EventLoops loops,
      MeshTls tls,
      Supplier<MembershipView> membership,
      int maxMessageBytes,
      LinkProfiles links,
      Owner owner) {
    this.loops = loops;
    this.tls = tls;
    this.membership = membership;
    this.maxMessageBytes = maxMessageBytes;
    this.links = links;
    this.owner = owner;
  }

  /** Control traffic is small and periodic, so one loop has all of it, and the others can sleep. */
  static EventLoop controlLoop(EventLoops loops) {
    return loops.of(CONTROL_LOOP);
  }

  /**
   * Returns the connection for a new call; null unless both nodes of the path are usable.
   *
   * @param unshared the call's option {@link MeshChannels#UNSHARED}. Bulk data is in no hurry, and
   *     further connections would only give it more of the link.
   */
  @Nullable PeerConnection choose(long nowNanos, PeerPath path, Lane lane, boolean unshared) {
    Lane first = lane == Lane.INTERACTIVE ? Lane.REQUESTS : lane;
    PeerConnection shared =
        unshared && lane != Lane.BULK
            ? getUnshared(nowNanos, path, first)
            : get(nowNanos, path, first);
    if (lane != Lane.INTERACTIVE || shared == null || !shared.isTransferring(nowNanos)) {
      return shared;
    }
    // Overtaking on the shared connection is quicker than waiting for a handshake.
    PeerConnection own = get(nowNanos, path, lane);
    return own != null && own.channel().getState(true) == ConnectivityState.READY ? own : shared;
  }

  /**
   * Returns the connection over one path; null unless both its nodes are usable. Direct requests
   * and bulk data stay on the calling event loop. Other traffic has one connection for all loops.
   */
  @Nullable PeerConnection get(long nowNanos, PeerPath path, Lane lane) {
    return get(nowNanos, new Key(path, lane, loopOf(path, lane), 0));
  }

  /**
   * Returns a connection without other calls if the peer is far, so that the call waits for no lost
   * packet but its own. A further connection is used only once it is ready. If all are busy, the
   * call shares one of them, since the usual connection may have a backlog of streams.
   */
  private @Nullable PeerConnection getUnshared(long nowNanos, PeerPath path, Lane lane) {
    PeerConnection usual = get(nowNanos, path, lane);
    if (usual == null
        || !isFar(usual, lane)
        || (usual.use() == Liveness.Use.IDLE && usual.isReady())
        || !path.isDirect()
        || links.to(path.peer()).priced()
        || links.dialsOutOnly(membership.get().self())) {
      return usual;
    }
    PeerConnection shared = usual;
    boolean opening = false;
    for (int number = 1; number <= MAX_SPARES; number++) {
      Key key = spareKey(path, lane, number);
      PeerConnection spare = (opening && !connections.containsKey(key)) ? null : get(nowNanos, key);
      if (spare == null || spare.channel().getState(true) != ConnectivityState.READY) {
        opening = true;
      } else if (spare.use() == Liveness.Use.IDLE) {
        return spare;
      } else {
        shared = spare;
      }
    }
    return shared;
  }

  /** A connection that replaces a stalled one has no round trip yet. */
  private boolean isFar(PeerConnection usual, Lane lane) {
    return usual.connectRttNanos() >= FAR_NANOS
        || (!usual.isReady() && connections.containsKey(spareKey(usual.path(), lane, 1)));
  }

  private Key spareKey(PeerPath path, Lane lane, int number) {
    return new Key(path, lane, loops.of(path.peer()), number);
  }

  private @Nullable PeerConnection get(long nowNanos, Key key) {
    PeerPath path = key.path();
    PeerConnection connection = connections.get(key);
    if (connection != null && !connection.hasFailed(nowNanos) && !connection.isStalled(nowNanos)) {
      return connection;
    }
    if (connection != null) {
      retire(key, connection);
    }
    MembershipView view = membership.get();
    Member peer = view.members().get(path.peer());
    Member hop = view.members().get(path.firstHop());
    if (closed
        || peer == null
        || hop == null
        || !peer.status().usable()
        || !hop.status().usable()) {
      return null;
    }
    PeerConnection made = connections.computeIfAbsent(key, k -> connect(k, peer, hop, owner));
    // The membership listener or close() may have run before the connection was registered.
    if (closed || made.ends().fate(membership.get(), 0) != PathEnds.Fate.KEEP) {
      retire(key, made);
      return null;
    }
    owner.onNewConnection();
    return made;
  }

  /** A node that can only dial out is one of many at its relays, so it dials once for each lane. */
  private EventLoop loopOf(PeerPath path, Lane lane) {
    if (lane == Lane.CONTROL) {
      return controlLoop(loops);
    }
    return path.isDirect() && !links.dialsOutOnly(membership.get().self())
        ? loops.current()
        : loops.of(path.peer());
  }

  /** Opens a connection outside the pool, which the caller must shut down. */
  PeerConnection connectOnce(PeerPath path, Member peer, Member hop) {
    return connect(new Key(path, Lane.CONTROL, loops.current(), 0), peer, hop, null);
  }

  private PeerConnection connect(
      Key key, Member peer, Member hop, PeerConnection.@Nullable Listener listener) {
    MembershipView view = membership.get();
    PeerPath path = key.path();
    boolean own = hop.id().equals(view.self());
    Endpoint address = path.address() == null || own ? owner.addressOf(hop) : path.address();
    NettyChannelBuilder builder =
        (own ? Tunnels.none() : links.tunnels())
            .channelTo(address)
            .channelType(loops.clientChannel())
            .eventLoopGroup(key.loop())
            .sslContext(contexts.computeIfAbsent(peer.id(), this::context))
            .directExecutor()
            .disableRetry()
            .initialFlowControlWindow(FLOW_CONTROL_WINDOW)
            .maxInboundMessageSize(maxMessageBytes);
    if (key.lane() == Lane.CONTROL) {
      builder.flowControlWindow(FLOW_CONTROL_WINDOW); // Tuning it costs a ping for each message.
    }
    ChannelFactory<Channel> plain = links.tunnels().sockets(loops);
    ChannelFactory<Channel> sockets =
        path.isDirect() ? plain : TicketWriter.install(plain, () -> owner.openCircuit(path));
    Supplier<LinkProfile> link = () -> owner.linkTo(peer.id());
    return new PeerConnection(
        path,
        new PathEnds(peer, hop, view.members().get(view.self()), address),
        key.loop(),
        loops.runtime()::nanos,
        link,
        listener == null ? owner : listener,
        connection -> {
          CallTimeouts calls =
              links.equip(
                  builder,
                  () -> connection.watch(sockets.newChannel()),
                  loops,
                  path,
                  link,
                  listener == null ? PathWatch.NONE : connection);
          return new PeerConnection.Opened(builder.build(), calls);
        });
  }

  private SslContext context(NodeId peer) {
    try {
      return tls.client(peer);
    } catch (SSLException e) {
      throw new IllegalStateException("cannot set up TLS to " + peer.shortName(), e);
    }
  }

  private void retire(Key key, PeerConnection connection) {
    if (connections.remove(key, connection)) {
      connection.retire();
      retired.removeIf(earlier -> earlier.channel().isTerminated());
      retired.add(connection);
    }
  }

  /** Retires the connections that pass a test, and those that have failed or are idle. */
  void retireIf(long nowNanos, Predicate<PeerConnection> needless) {
    retired.removeIf(connection -> connection.channel().isTerminated());
    connections.forEach((key, connection) -> {
      if (connection.hasFailed(nowNanos)
          || isIdle(nowNanos, connection, key.lane())
          || needless.test(connection)) {
        retire(key, connection);
      }
    });
  }

  private boolean isIdle(long nowNanos, PeerConnection connection, Lane lane) {
    long idleNanos = connection.idleNanos(nowNanos);
    if (idleNanos <= IDLE_NANOS) {
      return false;
    }
    NodeId peer = connection.path().peer();
    boolean withLeaf =
        links.prices().isLeaf(links.traffic().site())
            || links.prices().isLeaf(links.traffic().siteOf(peer));
    return idleNanos > idleLimitNanos(lane, links.to(peer).isMetered(), withLeaf);
  }

  /**
   * The time for which an unused connection stays open. A whole fleet fetches a new model at once,
   * and then needs those connections no more.
   */
  static long idleLimitNanos(Lane lane, boolean metered, boolean withLeaf) {
    return metered && !(withLeaf && lane == Lane.BULK) ? METERED_IDLE_NANOS : IDLE_NANOS;
  }

  /** Returns all connections, also those that only finish their calls. */
  List<PeerConnection> all() {
    return Stream.concat(connections.values().stream(), retired.stream()).toList();
  }

  /** Drops the connections that no longer lead to a usable member. */
  void onMembershipChange(MembershipView view) {
    long nowNanos = loops.runtime().nanos();
    contexts.keySet().retainAll(view.members().keySet());
    Function<PeerConnection, PathEnds.Fate> fate =
        connection -> connection.ends().fate(view, nowNanos - connection.readNanos());
    retired.stream()
        .filter(connection -> fate.apply(connection) == PathEnds.Fate.ABORT)
        .forEach(connection -> connection.channel().shutdownNow());
    connections.forEach((key, connection) -> {
      switch (fate.apply(connection)) {
        case KEEP -> {}
        case FINISH -> retire(key, connection);
        case ABORT -> {
          connections.remove(key, connection);
          connection.channel().shutdownNow();
        }
      }
    });
  }

  /** Implements {@link MeshChannels#silentNanos}. */
  long silentNanos(NodeId peer) {
    long nowNanos = loops.runtime().nanos();
    return connections.entrySet().stream()
        .filter(entry ->
            entry.getKey().lane() != Lane.CONTROL && entry.getKey().path().peer().equals(peer))
        .mapToLong(entry -> entry.getValue().silentNanos(nowNanos))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  @Override
  public void close() {
    closed = true;
    all().forEach(connection -> connection.channel().shutdownNow());
    connections.clear();
    retired.clear();
  }
}
