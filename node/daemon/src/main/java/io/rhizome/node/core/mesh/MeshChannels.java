// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.core.identity.MeshTls;
import io.rhizome.node.core.mesh.link.CallTimeouts;
import io.rhizome.node.core.mesh.link.LinkTraffic;
import io.rhizome.node.core.mesh.link.Liveness;
import io.rhizome.node.core.mesh.link.PathWatch;
import io.rhizome.node.core.mesh.link.PathWatch.Trust;
import java.net.NoRouteToHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps at most one connection per peer, path, lane and event loop. Thread-safe; does not block.
 *
 * <p>A connection opens on first use. It closes when the peer or its relay leaves, restarts or
 * changes its address, and when this node changes its own. A failing connection is replaced on use,
 * because gRPC would back off for up to two minutes.
 */
public final class MeshChannels implements AutoCloseable {
  /** Marks a call that counts as a request in the {@link LinkTraffic}. */
  public static final CallOptions.Key<Boolean> FORWARDS_REQUEST =
      CallOptions.Key.createWithDefault("rhizome-forwards-request", false);

  /** Marks a call that may be sent again over another path until its answer begins. */
  public static final CallOptions.Key<Boolean> REPEATABLE =
      CallOptions.Key.createWithDefault("rhizome-repeatable", false);

  /** Restricts the relays through which the data of a call may pass. */
  public static final CallOptions.Key<RelayRule> RELAY_RULE =
      CallOptions.Key.createWithDefault("rhizome-relay-rule", RelayRule.ANY);

  private static final Status NO_PATH =
      Status.UNAVAILABLE.withDescription("no path leads to the node");

  private static final int FLOW_CONTROL_WINDOW = 1 << 20;

  /** The key of the event loop that carries the control lane. */
  private static final int CONTROL_LOOP = 0;

  /** Exceeds the time for which a relay waits for the other end of a circuit. */
  private static final Duration CHECK_TIME = Duration.ofSeconds(6);

  /** Keeps a link that fails now and then from costing a new circuit each time. */
  private static final long MIN_DETOUR_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final Duration REVIEW_INTERVAL = Duration.ofMillis(500);
  private static final Duration FIRST_REVIEW = Duration.ofMillis(250);
  private static final Duration OPEN_CIRCUIT_TIME = Duration.ofSeconds(3);

  private final EventLoops loops;
  private final MeshTls tls;
  private final Supplier<MembershipView> membership;
  private final int maxMessageBytes;
  private final LinkProfiles links;
  private final ConcurrentMap<Key, PeerConnection> connections = new ConcurrentHashMap<>();
  private final ConcurrentMap<NodeId, SslContext> contexts = new ConcurrentHashMap<>();
  private final PathChecks checks;

  /** The stalled connections that take no new calls. Their last calls still end with the peer. */
  private final Set<PeerConnection> finishing = ConcurrentHashMap.newKeySet();

  private volatile @Nullable OwnRelay ownRelay;
  private volatile boolean closed;

  /** True while a review is scheduled, and until {@link #startReviews}. */
  private final AtomicBoolean reviewDue = new AtomicBoolean(true);

  private volatile Consumer<PeerPath> troubled = path -> {};

  private record Key(PeerPath path, Lane lane, EventLoop loop) {}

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
    this.checks = new PathChecks(peer -> links.to(peer).isMetered());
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
  public void relayItself(
      Endpoint address, Function<NodeId, CompletableFuture<RelayTicket>> openCircuit) {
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
    return view.members().size() <= 2 && !member.relaying().dialsOutOnly()
        ? over(PeerPath.direct(peer), lane)
        : new MultipathChannel(options -> new CallPaths(peer, lane, options.getOption(RELAY_RULE)));
  }

  /**
   * Returns the connection over one path; null unless both its nodes are usable. Direct requests
   * and bulk data stay on the calling event loop. Other traffic has one connection for all loops.
   */
  private @Nullable ManagedChannel over(PeerPath path, Lane lane) {
    boolean perLoop = path.isDirect() && lane != Lane.CONTROL;
    Key key = new Key(path, lane, perLoop ? loops.current() : sharedLoop(path, lane));
    PeerConnection connection = connections.get(key);
    if (connection != null && !connection.isStuck(loops.runtime().nanos())) {
      return connection.channel();
    }
    if (connection != null && connections.remove(key, connection)) {
      connection.channel().shutdown();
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
    PeerConnection made =
        connections.computeIfAbsent(key, k -> connect(k, peer, hop, new Watch(path)));
    // The membership listener or close() may have run before the connection was registered.
    if ((closed || made.fate(membership.get(), loops.runtime().nanos()) != PeerConnection.Fate.KEEP)
        && connections.remove(key, made)) {
      made.channel().shutdown();
      return null;
    }
    if (!path.isDirect()) {
      reviewAfter(REVIEW_INTERVAL);
    }
    return made.channel();
  }

  /** Control traffic is small and periodic, so one loop has all of it, and the others can sleep. */
  private EventLoop sharedLoop(PeerPath path, Lane lane) {
    return loops.of(lane == Lane.CONTROL ? CONTROL_LOOP : path.peer());
  }

  /**
   * Runs a short task later: on the calling event loop, or else on that of control traffic. Does
   * nothing once the loops have shut down.
   */
  public Future<?> scheduleControl(Runnable task, long delayNanos) {
    EventLoop loop = loops.isCurrentThread() ? loops.current() : loops.of(CONTROL_LOOP);
    try {
      return loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Drops the connections that no longer lead to a usable member. */
  public void onMembershipChange(MembershipView view) {
    reviewAfter(FIRST_REVIEW);
    contexts.keySet().retainAll(view.members().keySet());
    finishing.stream()
        .filter(
            connection ->
                connection.fate(view, loops.runtime().nanos()) == PeerConnection.Fate.ABORT)
        .forEach(connection -> connection.channel().shutdownNow());
    connections.forEach(
        (key, connection) -> {
          PeerConnection.Fate fate = connection.fate(view, loops.runtime().nanos());
          if (fate != PeerConnection.Fate.KEEP && connections.remove(key, connection)) {
            if (fate == PeerConnection.Fate.ABORT) {
              connection.channel().shutdownNow();
            } else {
              connection.channel().shutdown();
            }
          }
        });
  }

  /**
   * Reviews the paths from now on: soon after any trouble or change, and then twice a second while
   * a path is in doubt or a detour is open.
   */
  public void startReviews() {
    reviewDue.set(false);
    reviewAfter(FIRST_REVIEW);
  }

  private void reviewAfter(Duration delay) {
    if (!closed && reviewDue.compareAndSet(false, true)) {
      loops.runtime().delayed(delay).execute(this::review);
    }
  }

  private void review() {
    reviewDue.set(false);
    try {
      reviewPaths();
    } finally {
      if (checks.needsTicks()
          || connections.keySet().stream().anyMatch(key -> !key.path().isDirect())) {
        reviewAfter(REVIEW_INTERVAL);
      }
    }
  }

  /** Starts the checks that are due, and ends needless detours and stalled connections. */
  private void reviewPaths() {
    MembershipView view = membership.get();
    checks.onTick(loops.runtime().nanos(), view).forEach(this::run);
    connections.forEach(
        (key, connection) -> {
          if (isNeedlessDetour(view, key.path(), connection)) {
            // A standing stream would keep its detour for ever. Its owner opens it again.
            Liveness.Use use = connection.calls().use();
            if (use == Liveness.Use.STREAM && connections.remove(key, connection)) {
              connection.channel().shutdownNow();
            } else if (use == Liveness.Use.IDLE && connections.remove(key, connection)) {
              connection.channel().shutdown();
            }
          }
        });
    closeStalled(path -> isAvoided(view, path));
  }

  /** A relay that is not the first choice may still carry the calls that residency restricts. */
  private boolean isAvoided(MembershipView view, PeerPath path) {
    Member peer = view.members().get(path.peer());
    if (peer == null) {
      return false;
    }
    int rank = PeerPaths.firstHops(view, peer, checks.findings(peer.id())).indexOf(path.firstHop());
    return rank < 0 || (rank > 0 && path.isDirect());
  }

  /**
   * Lets the calls that return to a path open new connections. TCP doubles its pause after each
   * lost packet, so an old connection can stay silent for as long again as its link was down.
   */
  private void closeStalled(Predicate<PeerPath> paths) {
    finishing.removeIf(connection -> connection.channel().isTerminated());
    connections.forEach(
        (key, connection) -> {
          if (connection.isStalled(loops.runtime().nanos())
              && paths.test(key.path())
              && connections.remove(key, connection)) {
            finishing.add(connection);
            connection.channel().shutdown();
          }
        });
  }

  private boolean isNeedlessDetour(MembershipView view, PeerPath path, PeerConnection connection) {
    Member peer = path.isDirect() ? null : view.members().get(path.peer());
    return peer != null
        && loops.runtime().nanos() - connection.madeNanos() > MIN_DETOUR_NANOS
        && PeerPaths.firstHops(view, peer, checks.findings(peer.id())).equals(List.of(peer.id()));
  }

  private void run(PathChecks.Check check) {
    long beganNanos = loops.runtime().nanos();
    Consumer<Boolean> result =
        connected -> {
          // The link may have healed after the check's last packet.
          boolean works = connected || hasConnectedSince(check.path(), beganNanos);
          if (works) {
            closeStalled(check.path()::equals);
          }
          PathChecks.Check next = checks.onResult(loops.runtime().nanos(), check, works);
          if (next != null) {
            run(next);
          }
        };
    MembershipView view = membership.get();
    Member peer = view.members().get(check.path().peer());
    Member hop = view.members().get(check.path().firstHop());
    if (peer == null || hop == null || closed) {
      result.accept(false);
      return;
    }
    ManagedChannel channel = connectOnce(peer, hop);
    long limitNanos = links.to(peer.id()).allow(CHECK_TIME).toNanos();
    try {
      var unused = loops.current().schedule(channel::shutdownNow, limitNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      channel.shutdownNow(); // The event loops have shut down.
    }
    awaitConnected(channel, result);
  }

  private boolean hasConnectedSince(PeerPath path, long nanos) {
    return connections.entrySet().stream()
        .anyMatch(
            entry ->
                entry.getKey().path().equals(path) && entry.getValue().hasConnectedSince(nanos));
  }

  /**
   * Returns the time since bytes last came from a peer in a lane; {@link Long#MAX_VALUE} if none
   * did.
   */
  public long silentNanos(NodeId peer, Lane lane) {
    long now = loops.runtime().nanos();
    return connections.entrySet().stream()
        .filter(entry -> entry.getKey().lane() == lane && entry.getKey().path().peer().equals(peer))
        .mapToLong(entry -> entry.getValue().silentNanos(now))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Returns the peers whose direct path was replaced by a relay. */
  public List<Detour> detours() {
    return checks.detours(loops.runtime().nanos());
  }

  /** Reports whether a member's key answers at its advertised address, on a new connection. */
  public void tryDirect(Member member, Consumer<Boolean> reached) {
    awaitConnected(connectOnce(member, member), reached);
  }

  /** Sets the listener for time-outs and lost packets on a path. It must not block. */
  public void onTrouble(Consumer<PeerPath> listener) {
    troubled = listener;
  }

  /** Opens a new connection to a peer through a first hop, which the caller must shut down. */
  public ManagedChannel connectOnce(Member peer, Member hop) {
    Key key = new Key(new PeerPath(peer.id(), hop.id()), Lane.CONTROL, loops.current());
    return connect(key, peer, hop, PathWatch.NONE).channel();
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

  private PeerConnection connect(Key key, Member peer, Member hop, PathWatch watch) {
    OwnRelay own = hop.id().equals(membership.get().self()) ? ownRelay : null;
    Endpoint address = own != null ? own.address() : hop.state().mesh();

    NettyChannelBuilder builder =
        (own == null ? links.tunnels() : Tunnels.none())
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
    ChannelFactory<Channel> sockets = links.tunnels().sockets(loops);
    if (!key.path().isDirect()) {
      sockets =
          TicketWriter.install(
              sockets,
              () -> own != null ? own.openCircuit().apply(peer.id()) : openCircuit(key.path()));
    }
    CallTimeouts calls = links.equip(builder, sockets, loops, key.path(), watch);
    MembershipView view = membership.get();
    Member self = view.members().get(view.self());
    return new PeerConnection(builder.build(), peer, hop, self, loops.runtime().nanos(), calls);
  }

  private CompletableFuture<RelayTicket> openCircuit(PeerPath path) {
    return new PeerCalls(relay -> over(PeerPath.direct(relay), Lane.CONTROL))
        .call(
            path.firstHop(),
            RelayServiceGrpc.getOpenCircuitMethod(),
            OpenCircuitRequest.newBuilder()
                .setTarget(ByteString.copyFrom(path.peer().bytes()))
                .build(),
            PeerCalls.within(OPEN_CIRCUIT_TIME))
        .thenApply(response -> new RelayTicket(response.getTicket()));
  }

  private final class Watch implements PathWatch {
    private final PeerPath path;

    Watch(PeerPath path) {
      this.path = path;
    }

    @Override
    public void onTrouble() {
      checks.onTrouble(loops.runtime().nanos(), path);
      reviewAfter(FIRST_REVIEW);
      troubled.accept(path);
    }

    @Override
    public Trust trust() {
      return checks.trust(path);
    }
  }

  /** The paths of one call, from the membership as it is at each attempt. */
  private final class CallPaths implements FailoverCall.Paths {
    private final NodeId peer;
    private final Lane lane;
    private final RelayRule rule;
    private final List<PeerPath> tried = new ArrayList<>(2);
    private Status whyNone = NO_PATH;

    /** True if the latest path was the direct one, and its host did not answer at all. */
    private boolean hostIsSilent;

    CallPaths(NodeId peer, Lane lane, RelayRule rule) {
      this.peer = peer;
      this.lane = lane;
      this.rule = rule;
    }

    @Override
    public @Nullable ManagedChannel next() {
      MembershipView view = membership.get();
      Member member = view.members().get(peer);
      for (NodeId hop : member == null ? List.<NodeId>of() : firstHops(view, member)) {
        PeerPath path = new PeerPath(peer, hop);
        boolean mayTry = path.isDirect() || tried.size() <= PeerPaths.MAX_RELAYS;
        if (mayTry && !tried.contains(path) && isAllowed(view, path)) {
          tried.add(path);
          ManagedChannel channel = over(path, lane);
          if (channel != null) {
            return channel;
          }
        }
      }
      return null;
    }

    /**
     * If the peer's host ignores connections while it answers gossip, the call tries a detour
     * before any check has ended. On a metered link, gossip's last answer may be too old for that.
     */
    private List<NodeId> firstHops(MembershipView view, Member member) {
      PeerPaths.Findings known = checks.findings(peer);
      List<NodeId> hops = PeerPaths.firstHops(view, member, known);
      return hostIsSilent
              && hops.equals(List.of(peer))
              && PeerPaths.hasAnswered(member)
              && !links.to(peer).isMetered()
          ? PeerPaths.detours(view, member, known)
          : hops;
    }

    private boolean isAllowed(MembershipView view, PeerPath path) {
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
    public void onFailed(Status status) {
      PeerPath path = tried.get(tried.size() - 1);
      Throwable cause = status.getCause();
      hostIsSilent =
          path.isDirect()
              && (cause instanceof ConnectTimeoutException
                  || cause instanceof NoRouteToHostException);
      checks.onFailed(loops.runtime().nanos(), path);
      reviewAfter(FIRST_REVIEW);
    }

    @Override
    public Status whyNone() {
      return whyNone;
    }
  }

  @Override
  public void close() {
    closed = true;
    connections.values().forEach(connection -> connection.channel().shutdownNow());
    connections.clear();
    finishing.forEach(connection -> connection.channel().shutdownNow());
  }
}
