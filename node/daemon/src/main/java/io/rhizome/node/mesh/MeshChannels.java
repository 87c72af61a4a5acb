// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoop;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.runtime.EventLoops;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps at most one connection per peer, path, lane and event loop. Thread-safe; does not block.
 *
 * <p>A connection opens on first use. It closes when the peer or its relay leaves, restarts or
 * changes its address. A failing connection is replaced on use, because gRPC would back off for up
 * to two minutes.
 */
public final class MeshChannels implements AutoCloseable {
  /** Marks a call that counts as a request in the {@link LinkTraffic}. */
  public static final CallOptions.Key<Boolean> FORWARDS_REQUEST =
      CallOptions.Key.createWithDefault("rhizome-forwards-request", false);

  /** Marks a call that may be sent again through another relay until its answer begins. */
  public static final CallOptions.Key<Boolean> REPEATABLE =
      CallOptions.Key.createWithDefault("rhizome-repeatable", false);

  /** Restricts the relays through which the data of a call may pass. */
  public static final CallOptions.Key<RelayRule> RELAY_RULE =
      CallOptions.Key.createWithDefault("rhizome-relay-rule", RelayRule.ANY);

  private static final int FLOW_CONTROL_WINDOW = 1 << 20;

  /** The time for which a path that failed is tried last. */
  private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final Duration OPEN_CIRCUIT_TIME = Duration.ofSeconds(3);

  private final EventLoops loops;
  private final MeshTls tls;
  private final Supplier<MembershipView> membership;
  private final int maxMessageBytes;
  private final LinkProfiles links;
  private final ConcurrentMap<Key, PeerConnection> connections = new ConcurrentHashMap<>();
  private final ConcurrentMap<NodeId, SslContext> contexts = new ConcurrentHashMap<>();
  private final ConcurrentMap<Path, Long> failedNanos = new ConcurrentHashMap<>();
  private volatile @Nullable OwnRelay ownRelay;

  /** A way to a peer; see {@link PeerPaths}. */
  private record Path(NodeId peer, NodeId firstHop) {
    boolean isDirect() {
      return peer.equals(firstHop);
    }
  }

  private record Key(Path path, Lane lane, EventLoop loop) {}

  private record OwnRelay(
      Endpoint address, Function<NodeId, CompletableFuture<RelayTicket>> openCircuit) {}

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

  /** Lets this node be its own relay to the peers that keep a stream open to it. */
  void relayItself(Endpoint address, Function<NodeId, CompletableFuture<RelayTicket>> openCircuit) {
    ownRelay = new OwnRelay(address, openCircuit);
  }

  /**
   * Returns the channel to a peer, directly or through relays; null if the node is not a usable
   * member.
   */
  public @Nullable ManagedChannel to(NodeId peer, Lane lane) {
    MembershipView view = membership.get();
    Member member = view.members().get(peer);
    if (member == null || !member.status().usable()) {
      return null;
    }
    List<NodeId> hops = PeerPaths.firstHops(view, member);
    return hops.size() == 1 && hops.get(0).equals(peer)
        ? over(new Path(peer, peer), lane)
        : new MultipathChannel(options -> new CallPaths(peer, lane, options.getOption(RELAY_RULE)));
  }

  /**
   * Returns the connection over one path; null unless both its nodes are usable. Direct requests
   * and bulk data stay on the calling event loop. Other traffic has one connection for all loops.
   */
  private @Nullable ManagedChannel over(Path path, Lane lane) {
    boolean perLoop = path.isDirect() && lane != Lane.CONTROL;
    Key key = new Key(path, lane, perLoop ? loops.current() : loops.of(path.peer()));
    PeerConnection connection = connections.get(key);
    if (connection != null && !connection.isStuck()) {
      return connection.channel();
    }
    if (connection != null && connections.remove(key, connection)) {
      connection.channel().shutdown();
    }
    MembershipView view = membership.get();
    Member peer = view.members().get(path.peer());
    Member hop = view.members().get(path.firstHop());
    if (peer == null || hop == null || !peer.status().usable() || !hop.status().usable()) {
      return null;
    }
    PeerConnection made = connections.computeIfAbsent(key, k -> connect(k, peer, hop));
    // The membership listener may have run before the connection was registered.
    if (made.fate(membership.get()) != PeerConnection.Fate.KEEP && connections.remove(key, made)) {
      made.channel().shutdown();
      return null;
    }
    return made.channel();
  }

  /** Drops the connections that no longer lead to a usable member. */
  public void onMembershipChange(MembershipView view) {
    contexts.keySet().retainAll(view.members().keySet());
    failedNanos.keySet().removeIf(path -> !isAvoided(path));
    connections.forEach(
        (key, connection) -> {
          PeerConnection.Fate fate = connection.fate(view);
          if (fate != PeerConnection.Fate.KEEP && connections.remove(key, connection)) {
            if (fate == PeerConnection.Fate.ABORT) {
              connection.channel().shutdownNow();
            } else {
              connection.channel().shutdown();
            }
          }
        });
  }

  /** Reports whether a member's key answers at its advertised address, on a new connection. */
  void tryDirect(Member member, Consumer<Boolean> reached) {
    Key key = new Key(new Path(member.id(), member.id()), Lane.CONTROL, loops.current());
    awaitConnected(connect(key, member, member).channel(), reached);
  }

  private static void awaitConnected(ManagedChannel channel, Consumer<Boolean> reached) {
    ConnectivityState state = channel.getState(true);
    if (state == ConnectivityState.IDLE || state == ConnectivityState.CONNECTING) {
      channel.notifyWhenStateChanged(state, () -> awaitConnected(channel, reached));
    } else {
      channel.shutdownNow();
      reached.accept(state == ConnectivityState.READY);
    }
  }

  private SslContext context(NodeId peer) {
    try {
      return tls.client(peer);
    } catch (SSLException e) {
      throw new IllegalStateException("cannot set up TLS to " + peer.shortName(), e);
    }
  }

  private PeerConnection connect(Key key, Member peer, Member hop) {
    OwnRelay own = hop.id().equals(membership.get().self()) ? ownRelay : null;
    Endpoint address = own != null ? own.address() : hop.state().mesh();

    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(address.host(), address.port())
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
    AtomicLong readNanos = new AtomicLong(System.nanoTime());
    ChannelFactory<Channel> sockets = new ReflectiveChannelFactory<>(loops.clientChannel());
    if (!key.path().isDirect()) {
      sockets =
          TicketWriter.install(
              sockets,
              () -> own != null ? own.openCircuit().apply(peer.id()) : openCircuit(key.path()),
              () -> readNanos.set(System.nanoTime()));
    }
    links.equip(builder, sockets, loops, peer.id(), hop.id());
    return new PeerConnection(builder.build(), peer, hop, System.nanoTime(), readNanos);
  }

  private CompletableFuture<RelayTicket> openCircuit(Path path) {
    return new PeerCalls(relay -> over(new Path(relay, relay), Lane.CONTROL))
        .call(
            path.firstHop(),
            RelayServiceGrpc.getOpenCircuitMethod(),
            OpenCircuitRequest.newBuilder()
                .setTarget(ByteString.copyFrom(path.peer().bytes()))
                .build(),
            PeerCalls.within(OPEN_CIRCUIT_TIME))
        .thenApply(response -> new RelayTicket(response.getTicket()));
  }

  private boolean isAvoided(Path path) {
    Long failed = failedNanos.get(path);
    return failed != null && System.nanoTime() - failed < AVOID_NANOS;
  }

  /** The paths of one call, from the membership as it is at each attempt. */
  private final class CallPaths implements FailoverCall.Paths {
    private final NodeId peer;
    private final Lane lane;
    private final RelayRule rule;
    private final List<Path> tried = new ArrayList<>(2);
    private Status whyNone = Status.UNAVAILABLE.withDescription("no path leads to the node");

    CallPaths(NodeId peer, Lane lane, RelayRule rule) {
      this.peer = peer;
      this.lane = lane;
      this.rule = rule;
    }

    @Override
    public @Nullable ManagedChannel next() {
      MembershipView view = membership.get();
      List<Path> left = new ArrayList<>();
      Member member = view.members().get(peer);
      for (NodeId hop : member == null ? List.<NodeId>of() : PeerPaths.firstHops(view, member)) {
        Path path = new Path(peer, hop);
        if (!tried.contains(path) && isAllowed(view, path)) {
          left.add(path);
        }
      }
      List<Path> avoided = left.stream().filter(MeshChannels.this::isAvoided).toList();
      left.removeAll(avoided);
      left.addAll(avoided);
      for (Path path : left) {
        tried.add(path);
        ManagedChannel channel = over(path, lane);
        if (channel != null) {
          return channel;
        }
      }
      return null;
    }

    private boolean isAllowed(MembershipView view, Path path) {
      if (path.isDirect() || path.firstHop().equals(view.self())) {
        return true;
      }
      String objection = view.member(path.firstHop()).map(rule::objectionTo).orElse(null);
      if (objection != null) {
        whyNone =
            Status.FAILED_PRECONDITION.withDescription(
                "node %s is behind a relay: %s".formatted(PeerPaths.nameOf(view, peer), objection));
      }
      return objection == null;
    }

    @Override
    public void onFailed() {
      failedNanos.put(tried.get(tried.size() - 1), System.nanoTime());
    }

    @Override
    public Status whyNone() {
      return whyNone;
    }
  }

  @Override
  public void close() {
    connections.values().forEach(connection -> connection.channel().shutdownNow());
    connections.clear();
  }
}
