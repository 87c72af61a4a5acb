// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import io.grpc.StatusException;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.mesh.v1.CollectTicketsRequest;
import io.rhizome.mesh.v1.DialBackRequest;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.gossip.GossipStreams;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.node.mesh.paths.PeerPaths;
import io.rhizome.node.mesh.transport.Circuits;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.MeshServer;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.mesh.transport.RelayTicket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the parts with which nodes are reached that can only dial out, or whose link is broken.
 * Thread-safe.
 *
 * <ul>
 *   <li>As a node that can only dial out: {@link DialBackCheck} finds out that it is one, and
 *       gossip chooses its relays. When a relay sends a ticket, {@link MeshServer} connects to it
 *       and serves that connection like an accepted one.
 *   <li>As a relay: {@link RelayService} reserves {@link Circuits}, {@code TicketReader} recognises
 *       their connections, and {@code CircuitEnd} copies the bytes. {@link CircuitChain} joins the
 *       circuits of several relays.
 *   <li>As a caller: {@link MeshChannels} takes the best path. If that is a connection which the
 *       peer opens, this node is its own relay, and knocks: the peer then collects its ticket.
 * </ul>
 */
public final class Relays implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Relays.class);
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration DIAL_BACK_TIME = Duration.ofSeconds(30);

  private static final Duration COLLECT_TIME = Duration.ofSeconds(3);

  /** The connections that one knock may ask for. It covers all lanes of a peer several times. */
  private static final int MAX_TICKETS = 16;

  private final NodeId self;
  private final EventLoops loops;
  private final Supplier<MembershipView> membership;
  private final MeshChannels channels;
  private final GossipStreams streams;
  private final Circuits circuits;
  private final DialBackCheck check;
  private final ShutdownSequence ticks = new ShutdownSequence();
  private final Set<NodeId> collecting = ConcurrentHashMap.newKeySet();
  private volatile @Nullable CircuitChain chain;
  private volatile Runnable onChange = () -> {};
  private RelayAdvice advice = RelayAdvice.NONE;
  private List<NodeId> logged = List.of();

  public Relays(
      NodeId self,
      EventLoops loops,
      Supplier<MembershipView> membership,
      EnrolledMembers enrolled,
      MeshChannels channels,
      GossipStreams streams) {
    this.self = self;
    this.loops = loops;
    this.membership = membership;
    this.channels = channels;
    this.streams = streams;
    check =
        new DialBackCheck(
            loops.runtime().nanos(),
            peer -> channels.links().to(peer).isMetered(),
            peer -> channels.paths().isInDoubt(loops.runtime().nanos(), peer));
    this.circuits = new Circuits(self, loops, channels.links(), enrolled::isNode, this::invite);
  }

  public PeerService service() {
    return PeerService.of(new RelayService(circuits, () -> chain, channels, membership));
  }

  /**
   * Starts to relay, and to accept relayed connections.
   *
   * @param blocking resolves host names
   * @param mayCarry tests whether policy lets all data that may be on the first member pass through
   *     the second
   */
  public void start(
      MeshServer server,
      GossipLoop gossip,
      Executor blocking,
      BiPredicate<Member, Member> mayCarry) {
    serve(server, blocking, peer -> gossip.knock(peer.id(), peer.state().mesh()));
    gossip.onKnock(peer -> onKnock(server, blocking, peer));
    RoundDriver driver =
        ticks.add(loops.runtime().rounds("relays", new Ticks(() -> tick(gossip, mayCarry))));
    onChange = driver::onEvent;
    driver.wake();
    channels.startReviews();
  }

  /** Ends a sleep, since this node may have to find out again whether peers can reach it. */
  public void onMembershipChange() {
    onChange.run();
  }

  /** Starts the part that needs no gossip. {@code knock} leads to a peer's {@link #onKnock}. */
  void serve(MeshServer server, Executor blocking, Consumer<Member> knock) {
    server.relay(circuits);
    CircuitChain started =
        new CircuitChain(
            circuits, channels, membership, blocking, ticket -> answer(server, self, ticket));
    chain = started;
    channels.relayItself(server.localAddress(), path -> openOwnCircuit(path, started, knock));
    streams.keepOpen(this::isRelayOf);
    streams.onTicket((relay, ticket) -> blocking.execute(() -> answer(server, relay, ticket)));
  }

  /** Connects to a peer that cannot connect to this node, and finds out whether others can. */
  void onKnock(MeshServer server, Executor blocking, NodeId peer) {
    if (!collecting.add(peer)) {
      return;
    }
    var _ =
        channels
            .calls(Lane.CONTROL)
            .call(
                peer,
                RelayServiceGrpc.getCollectTicketsMethod(),
                CollectTicketsRequest.getDefaultInstance(),
                PeerCalls.within(COLLECT_TIME).withOption(MeshChannels.DIRECT_ONLY, true))
            .whenComplete((response, error) -> {
              collecting.remove(peer);
              if (error == null && response.getTicketsCount() > 0) {
                response.getTicketsList().stream()
                    .limit(MAX_TICKETS)
                    .filter(secret -> secret.size() == RelayTicket.BYTES)
                    .forEach(secret ->
                        blocking.execute(() -> answer(server, peer, new RelayTicket(secret))));
                blocking.execute(() -> doubtOwnAddress(peer));
              }
            });
  }

  private void doubtOwnAddress(NodeId knocker) {
    synchronized (this) {
      check.onKnock(loops.runtime().nanos(), knocker);
    }
    onChange.run();
  }

  private CompletableFuture<RelayTicket> openOwnCircuit(
      PeerPath path, CircuitChain onward, Consumer<Member> knock) {
    NodeId target = path.peer();
    Member member = membership.get().members().get(target);
    try {
      if (!path.onward().isEmpty()) {
        return CompletableFuture.completedFuture(
            onward.open(self, new RelayPath(path.onward(), target)));
      }
      if (member == null || member.relaying().dialsOutOnly()) {
        return CompletableFuture.completedFuture(circuits.open(self, target));
      }
      RelayTicket ticket = circuits.openForCollection(target);
      knock.accept(member);
      return CompletableFuture.completedFuture(ticket);
    } catch (StatusException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private boolean isRelayOf(NodeId node) {
    Member member = membership.get().members().get(node);
    return member != null && member.relaying().relays().contains(self);
  }

  private boolean invite(NodeId target, RelayTicket ticket) {
    MembershipView view = membership.get();
    Member member = view.members().get(target);
    if (member == null || target.equals(self)) {
      return false;
    }
    boolean mayDial = PeerPaths.relays(view, member).isEmpty();
    return streams.sendTicket(target, mayDial ? channels.addressOf(member) : null, ticket);
  }

  private void answer(MeshServer server, NodeId relay, RelayTicket ticket) {
    Member member = membership.get().members().get(relay);
    if (member != null) {
      server.acceptThrough(relay, channels.addressOf(member), ticket);
    }
  }

  private synchronized void tick(GossipLoop gossip, BiPredicate<Member, Member> mayCarry) {
    MembershipView view = membership.get();
    Member own = view.members().get(self);
    if (own == null) {
      return;
    }
    NodeId peer = check.onTick(loops.runtime().nanos(), view);
    if (peer != null) {
      askToDialBack(peer, own.state().mesh());
    }
    RelayAdvice next =
        check.isUnreachable() || own.relaying().dialsOutOnly()
            ? new RelayAdvice(
                check.isUnreachable(), members(view, member -> !mayCarry.test(own, member)))
            : RelayAdvice.NONE;
    if (!next.equals(advice)) {
      advice = next;
      gossip.adviseRelays(next);
    }
    List<NodeId> relays = own.relaying().relays();
    relays.stream().filter(relay -> !streams.isOpen(relay)).forEach(gossip::onStreamLost);
    if (!relays.equals(logged)) {
      logged = relays;
      logRelays(view, own);
    }
  }

  private synchronized boolean needsRelays() {
    return !advice.equals(RelayAdvice.NONE) || !logged.isEmpty();
  }

  private synchronized boolean isSettled() {
    return !needsRelays() && check.isSettled();
  }

  private final class Ticks implements RoundDriver.Rounds {
    private final Runnable tick;

    Ticks(Runnable tick) {
      this.tick = tick;
    }

    @Override
    public boolean hasWork() {
      return true;
    }

    @Override
    public void runRound() {
      tick.run();
    }

    /** A lost stream to a relay cuts this node off, so it looks twice as often. */
    @Override
    public long intervalNanos() {
      return TICK.toNanos() / (needsRelays() ? 2 : 1);
    }

    @Override
    public boolean canSleep() {
      return isSettled();
    }
  }

  private static Set<NodeId> members(MembershipView view, Predicate<Member> which) {
    return view.members().values().stream()
        .filter(which)
        .map(Member::id)
        .collect(Collectors.toSet());
  }

  private static void logRelays(MembershipView view, Member own) {
    if (own.relaying().dialsOutOnly()) {
      log.info(
          "peers cannot connect to {}; they reach this node through the relays {}",
          own.state().mesh(),
          PeerPaths.relayNames(view, own.id()));
    } else {
      log.info("peers can connect to {}; this node needs no relays", own.state().mesh());
    }
  }

  /** A peer behind a broken link would fail to dial back, and this node would assume a NAT. */
  private void askToDialBack(NodeId peer, Endpoint address) {
    var _ =
        channels
            .calls(Lane.CONTROL)
            .call(
                peer,
                RelayServiceGrpc.getDialBackMethod(),
                DialBackRequest.newBuilder().setAddress(address.toString()).build(),
                PeerCalls.within(channels.links().to(peer).allow(DIAL_BACK_TIME))
                    .withOption(MeshChannels.DIRECT_ONLY, true))
            .whenComplete((response, error) -> {
              synchronized (this) {
                if (error == null) {
                  check.onAnswer(loops.runtime().nanos(), response.getReached());
                } else {
                  check.onNoAnswer(loops.runtime().nanos());
                }
              }
            });
  }

  /** Returns the count of circuits that is nearest to its limit. */
  public Circuits.Usage fullest() {
    return circuits.fullest();
  }

  /** The number of circuits that this node relays. */
  public int circuits() {
    return circuits.size();
  }

  /** Closes the circuits of nodes that are no longer enrolled. */
  public void closeRevoked() {
    circuits.closeRevoked();
  }

  @Override
  public void close() {
    ticks.close();
    circuits.closeAll();
  }
}
