// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.ManagedChannel;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.Liveness;
import io.rhizome.node.mesh.link.PathWatch.Trust;
import io.rhizome.node.mesh.paths.GossipAddresses;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.paths.PathRanking;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the {@link PathTable}: gives it the evidence of connections, runs its probes, and moves
 * calls and connections to the paths that it ranks first. Reviews run on the event loop of control
 * traffic. Thread-safe; does not block.
 */
final class PathDriver implements ConnectionPool.Owner, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PathDriver.class);

  /** Gathers the changes of the membership, which come in bursts. */
  private static final long CHANGE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Gathers the evidence of the calls that fail together. */
  private static final long EVIDENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** The interval of reviews while there are connections, and nothing else is due. */
  private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Keeps a link that fails now and then from costing a new circuit each time. */
  private static final long MIN_DETOUR_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A path that is not the best may still carry the calls that residency restricts. */
  private static final long SPARE_IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final Duration OPEN_CIRCUIT_TIME = Duration.ofSeconds(3);

  private final EventLoops loops;
  private final Supplier<MembershipView> membership;
  private final PathTable table;
  private final ConnectionPool pool;
  private final GossipAddresses gossipAddresses;
  private volatile @Nullable OwnRelay ownRelay;

  /** The connections of the running probes, oldest first. Whoever removes one reports its end. */
  private final Queue<PeerConnection> probing = new ConcurrentLinkedQueue<>();

  /**
   * Reviews run between {@link #start} and {@link #close}. Guarded by this, as are the next two.
   */
  private boolean running;

  private @Nullable Future<?> timer;
  private long timerNanos;

  private record OwnRelay(
      Endpoint address, Function<PeerPath, CompletableFuture<RelayTicket>> openCircuit) {}

  PathDriver(
      EventLoops loops,
      MeshTls tls,
      Supplier<MembershipView> membership,
      int maxMessageBytes,
      LinkProfiles links) {
    this.loops = loops;
    this.membership = membership;
    table = new PathTable(peer -> links.forPaths(loops.runtime().nanos(), peer));
    links.setRelayPaths(table.relayPaths());
    gossipAddresses = new GossipAddresses(membership, loops.runtime()::nanos);
    pool = new ConnectionPool(loops, tls, membership, maxMessageBytes, links, this);
  }

  PathTable table() {
    return table;
  }

  ConnectionPool pool() {
    return pool;
  }

  GossipAddresses gossipAddresses() {
    return gossipAddresses;
  }

  MembershipView view() {
    return membership.get();
  }

  long nanos() {
    return loops.runtime().nanos();
  }

  void relayItself(
      Endpoint address, Function<PeerPath, CompletableFuture<RelayTicket>> openCircuit) {
    ownRelay = new OwnRelay(address, openCircuit);
  }

  synchronized void start() {
    running = true;
    reviewWithin(CHANGE_NANOS);
  }

  void onMembershipChange(MembershipView view) {
    pool.onMembershipChange(view);
    reviewWithin(CHANGE_NANOS);
  }

  void onFailed(PeerPath path, PathFault fault) {
    // Only a probe with full packets tells a path that stalls from one that is cut.
    PathFault seen = fault == PathFault.STALLED ? PathFault.UNREACHABLE : fault;
    log.debug("the path {} {}", describe(path), seen.text());
    table.onFailed(nanos(), path, seen);
    reviewWithin(EVIDENCE_NANOS);
  }

  void onAnswered(PeerConnection connection, long sentNanos) {
    if (table.isEmpty()) {
      return;
    }
    long nowNanos = nanos();
    table.onAnswerTime(nowNanos, connection.path().peer(), sentNanos);
    if (table.onAnswered(nowNanos, connection.path(), connection.madeNanos())) {
      reviewWithin(EVIDENCE_NANOS);
    }
  }

  /** The time of a request includes its run, so a call of its own measures the path. */
  void timePathIfDue(PeerConnection connection) {
    long sentNanos = nanos();
    RelayPath relayPath = table.startTiming(sentNanos, connection.path());
    if (relayPath != null) {
      PathProbe.run(
          connection,
          false,
          fault -> {
            if (fault == null) {
              table.relayPaths().onTimed(nanos(), view(), relayPath, nanos() - sentNanos);
            }
          });
    }
  }

  @Override
  public void onPinged(PeerPath path, long answerNanos) {
    table.onPinged(nanos(), path, answerNanos);
  }

  @Override
  public void onSilent(PeerPath path) {
    onFailed(path, PathFault.SILENT);
  }

  @Override
  public void onLateAnswer(PeerPath path, long sentNanos) {
    table.onPingAnswered(nanos(), path, sentNanos);
    cancelNeedlessProbes(path, /* mayStall= */ true);
    reviewWithin(EVIDENCE_NANOS);
  }

  @Override
  public Trust trust(PeerPath path) {
    return table.trust(path);
  }

  @Override
  public LinkProfile linkTo(NodeId peer) {
    return table.link(nanos(), peer);
  }

  @Override
  public void onNewConnection() {
    reviewWithin(EVIDENCE_NANOS);
  }

  /** Prefers an address that has carried calls to the one that gossip uses. */
  @Override
  public Endpoint addressOf(Member member) {
    MembershipView view = view();
    OwnRelay own = ownRelay;
    if (own != null && member.id().equals(view.self())) {
      return own.address();
    }
    PathRanking ranking = table.ranking(nanos(), view, member);
    PeerPath best = ranking.forCalls().get(0);
    return best.address() != null && ranking.works(best)
        ? best.address()
        : gossipAddresses.forStream(member.id(), member.state().mesh());
  }

  @Override
  public CompletableFuture<RelayTicket> openCircuit(PeerPath path) {
    OwnRelay own = ownRelay;
    if (path.firstHop().equals(view().self())) {
      return own == null
          ? CompletableFuture.failedFuture(new ConnectException("this node is starting"))
          : own.openCircuit().apply(path);
    }
    return new PeerCalls(relay -> channel(relay, Lane.CONTROL))
        .call(
            path.firstHop(),
            RelayServiceGrpc.getOpenCircuitMethod(),
            Circuits.request(new RelayPath(path.onward(), path.peer())).build(),
            PeerCalls.within(OPEN_CIRCUIT_TIME)
                .withOption(MeshChannels.DIRECT_ONLY, true)
                // The call may leave a stalled connection. An unused circuit expires.
                .withOption(MeshChannels.REPEATABLE, true))
        .thenApply(response -> new RelayTicket(response.getTicket()));
  }

  /** Returns the channel whose calls take the best path to a peer that they may use. */
  ManagedChannel channel(NodeId peer, Lane lane) {
    return new MultipathChannel(options ->
        new CallPaths(
            this,
            peer,
            lane,
            options,
            new AttemptPath(),
            options.getOption(MeshChannels.RELAY_RULE)));
  }

  private synchronized void reviewWithin(long delayNanos) {
    long dueNanos = nanos() + delayNanos;
    if (!running || (timer != null && timerNanos - dueNanos <= 0)) {
      return;
    }
    if (timer != null) {
      timer.cancel(false);
    }
    timerNanos = dueNanos;
    try {
      timer =
          ConnectionPool.controlLoop(loops)
              .schedule(this::review, delayNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      running = false; // The event loops have shut down.
    }
  }

  private void review() {
    synchronized (this) {
      timer = null;
    }
    long nowNanos = nanos();
    MembershipView view = view();
    List<PeerConnection> connections = pool.all();
    if (!connections.isEmpty() || !table.isEmpty()) {
      reviewWithin(SWEEP_NANOS);
    }
    Set<NodeId> connected = new HashSet<>();
    connections.forEach(connection -> connected.add(connection.path().peer()));
    PathTable.Due due = table.onTick(nowNanos, view, connected);
    if (due.nextTickNanos() < SWEEP_NANOS) {
      reviewWithin(due.nextTickNanos());
    }
    due.probes().forEach(probe -> run(view, probe));
    Set<PeerConnection> needless = new HashSet<>();
    List<PeerConnection> displaced = new ArrayList<>();
    for (PeerConnection connection : connections) {
      Member peer = view.members().get(connection.path().peer());
      if (peer == null) {
        continue;
      }
      PathRanking ranking = table.ranking(nowNanos, view, peer);
      PeerPath best = ranking.forCalls().get(0);
      boolean spare = !best.equals(connection.path());
      if (connection.isStalled(nowNanos)
          || (spare && !connection.isReady() && !connection.isRetired())) {
        connection.moveWaitingCalls();
      }
      if (ranking.fails(connection.path()) && connection.use() == Liveness.Use.CALL) {
        connection.onTrouble();
      }
      if (spare && isDisplacedStream(nowNanos, connection, ranking, best)) {
        displaced.add(connection);
        needless.add(connection);
      } else if (spare && connection.idleNanos(nowNanos) > SPARE_IDLE_NANOS) {
        needless.add(connection);
      }
    }
    pool.retireIf(nowNanos, needless::contains);
    displaced.forEach(connection -> connection.channel().shutdownNow());
  }

  /** A standing stream would keep its detour for ever. Its owner opens it again. */
  private static boolean isDisplacedStream(
      long nowNanos, PeerConnection connection, PathRanking ranking, PeerPath best) {
    return connection.use() == Liveness.Use.STREAM
        && best.isDirect()
        && !ranking.fails(best)
        && nowNanos - connection.madeNanos() > MIN_DETOUR_NANOS;
  }

  private String describe(PeerPath path) {
    return "to %s at %s"
        .formatted(
            PeerPaths.nameOf(view(), path.peer()),
            path.isDirect() ? path.address() : PeerPaths.nameOf(view(), path.firstHop()));
  }

  private void run(MembershipView view, PathTable.Probe probe) {
    PeerPath path = probe.path();
    PeerConnection connection =
        pool.connectOnce(
            path,
            view.member(path.peer()).orElseThrow(),
            view.member(path.firstHop()).orElseThrow());
    probing.add(connection);
    PathProbe.run(
        connection,
        probe.padded(),
        fault -> {
          connection.channel().shutdownNow();
          if (!probing.remove(connection)) {
            return;
          }
          log.debug(
              "the probe of the path {} {} after {} ms",
              describe(path),
              fault == null ? "passes" : fault.text(),
              TimeUnit.NANOSECONDS.toMillis(nanos() - probe.startedNanos()));
          table.onProbed(nanos(), probe, fault, connection.connectRttNanos());
          if (fault == null && path.isDirect()) {
            cancelNeedlessProbes(path, /* mayStall= */ !probe.padded());
          }
          reviewWithin(0);
        });
  }

  /**
   * Ends the probes that a slow path has caused. They would fill its link, so that further pings
   * came late and caused further probes.
   *
   * @param mayStall true to spare one probe of the path, since only full packets refute a stall. It
   *     must have heard from the peer, which it does at once unless the path is slow.
   */
  private void cancelNeedlessProbes(PeerPath answered, boolean mayStall) {
    MembershipView view = view();
    List<PeerPath> wanted =
        view.member(answered.peer())
            .map(peer -> table.ranking(nanos(), view, peer).toProbe())
            .orElse(List.of());
    boolean spareNext = mayStall;
    for (PeerConnection connection : List.copyOf(probing)) {
      PeerPath path = connection.path();
      boolean needed = !path.peer().equals(answered.peer()) || wanted.contains(path);
      if (path.equals(answered)) {
        needed = spareNext && connection.silentNanos(nanos()) < Long.MAX_VALUE;
        spareNext &= !needed;
      }
      if (!needed && probing.remove(connection)) {
        table.onProbeCancelled(nanos(), path);
        connection.channel().shutdownNow();
      }
    }
  }

  /** Probes an address because its member asks for that. The result is evidence here too. */
  void dialBack(Member member, Endpoint address, Consumer<@Nullable PathFault> result) {
    PeerPath path = PeerPath.direct(member.id(), address);
    PeerConnection connection = pool.connectOnce(path, member, member);
    PathProbe.run(
        connection,
        false,
        fault -> {
          connection.channel().shutdownNow();
          if (fault == null) {
            onAnswered(connection, connection.madeNanos());
          } else if (table.works(path) && !table.hasWorkedSince(path, connection.madeNanos())) {
            onFailed(path, fault);
          }
          result.accept(fault);
        });
  }

  @Override
  public void close() {
    synchronized (this) {
      running = false;
      if (timer != null) {
        timer.cancel(false);
      }
    }
    pool.close();
  }
}
