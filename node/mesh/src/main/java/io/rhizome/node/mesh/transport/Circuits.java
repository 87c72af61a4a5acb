// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.node.base.runtime.EventLoops;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The circuits that this node relays. A circuit joins a connection from a caller with one from its
 * target. Each has its own sockets, so that none waits for another. Thread-safe; does not block.
 */
public final class Circuits {
  /** Counts the circuits from and to one node. Each buffers about 100 KiB at most. */
  public static final int MAX_PER_NODE = 512;

  private static final int MAX = 2_048;

  /** One circuit for each lane. */
  private static final int PER_MEMBER = Lane.values().length;

  /** The time for both ends to connect, beyond the round trips of their links. */
  private static final Duration CONNECT_TIME = Duration.ofSeconds(5);

  private final NodeId self;
  private final EventLoops loops;
  private final LinkProfiles links;
  private final Predicate<NodeId> enrolled;
  private final BiPredicate<NodeId, RelayTicket> invite;
  private final Set<Circuit> open = new HashSet<>();
  private final Map<NodeId, Integer> counts = new HashMap<>();
  private final Map<RelayTicket, CircuitEnd> unclaimed = new HashMap<>();

  /** One end of a circuit, with its node. */
  private record Party(NodeId node, RelayTicket ticket, CircuitEnd end) {}

  private final class Circuit {
    final List<Party> parties;

    /** True until the target has fetched its ticket, if it was not sent one. */
    boolean awaitsCollection;

    Circuit(NodeId caller, NodeId target) {
      parties = List.of(party(caller), party(target));
      CircuitEnd.join(parties.get(0).end(), parties.get(1).end());
    }

    private Party party(NodeId node) {
      return new Party(
          node, RelayTicket.random(), new CircuitEnd(socket -> prepare(this, node, socket)));
    }
  }

  /**
   * Creates a relay without circuits.
   *
   * @param invite sends a ticket to a node; returns false if there is no path to that node
   */
  public Circuits(
      NodeId self,
      EventLoops loops,
      LinkProfiles links,
      Predicate<NodeId> enrolled,
      BiPredicate<NodeId, RelayTicket> invite) {
    this.self = self;
    this.loops = loops;
    this.links = links;
    this.enrolled = enrolled;
    this.invite = invite;
  }

  /** Reserves a circuit, invites its target, and returns the caller's ticket. */
  public RelayTicket open(NodeId caller, NodeId target) throws StatusException {
    return open(caller, target, Handover.INVITED).parties.get(0).ticket();
  }

  /** Reserves a circuit from this node, whose target has to {@link #collect} its ticket. */
  public RelayTicket openForCollection(NodeId target) throws StatusException {
    return open(self, target, Handover.COLLECTED).parties.get(0).ticket();
  }

  /** Returns the request for a circuit. The path begins after the relay that is asked. */
  public static OpenCircuitRequest.Builder request(RelayPath rest) {
    OpenCircuitRequest.Builder request =
        OpenCircuitRequest.newBuilder().setTarget(ByteString.copyFrom(rest.peer().bytes()));
    rest.relays().forEach(relay -> request.addOnward(ByteString.copyFrom(relay.bytes())));
    return request;
  }

  /** The tickets of both ends of a circuit, and the action that closes it. */
  public record Reserved(RelayTicket caller, RelayTicket next, Runnable abort) {}

  /** Reserves a circuit that is one part of a longer path. Nobody is invited. */
  public Reserved openPart(NodeId caller, NodeId next) throws StatusException {
    Circuit circuit = open(caller, next, Handover.BY_CALLER);
    return new Reserved(
        circuit.parties.get(0).ticket(), circuit.parties.get(1).ticket(), () -> abort(circuit));
  }

  /**
   * Joins the end {@code own} of a circuit here with the end {@code theirs} at another relay. If
   * that fails, both circuits expire. May block to look up a name.
   */
  public void dial(RelayTicket own, Endpoint relay, RelayTicket theirs) {
    InetSocketAddress address = links.tunnels().address(relay);
    Channel socket = links.tunnels().sockets(loops).newChannel();
    socket
        .pipeline()
        .addLast(
            new TicketWriter(() -> CompletableFuture.completedFuture(theirs)),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelActive(ChannelHandlerContext context) {
                CircuitEnd end = claim(own);
                if (end == null) {
                  var _ = context.close();
                } else {
                  context.pipeline().addLast(end).remove(this);
                }
              }
            });
    loops
        .current()
        .register(socket)
        .addListener(registered ->
            socket.connect(address).addListener(ChannelFutureListener.CLOSE_ON_FAILURE));
  }

  /** Returns the tickets that wait for a node, each once. */
  public synchronized List<RelayTicket> collect(NodeId target) {
    List<RelayTicket> tickets = new ArrayList<>();
    for (Circuit circuit : open) {
      if (circuit.awaitsCollection && circuit.parties.get(1).node().equals(target)) {
        circuit.awaitsCollection = false;
        tickets.add(circuit.parties.get(1).ticket());
      }
    }
    return tickets;
  }

  /** The way in which the second end of a circuit gets its ticket. */
  private enum Handover {
    INVITED,
    COLLECTED,
    BY_CALLER
  }

  private Circuit open(NodeId caller, NodeId target, Handover handover) throws StatusException {
    if (!enrolled.test(caller) || !enrolled.test(target)) {
      throw EnrolledPeerInterceptor.refusal(enrolled.test(caller) ? target : caller).asException();
    }
    Circuit circuit = new Circuit(caller, target);
    circuit.awaitsCollection = handover == Handover.COLLECTED;
    reserve(circuit);
    if (handover == Handover.INVITED && !invite.test(target, circuit.parties.get(1).ticket())) {
      release(circuit);
      throw Status.UNAVAILABLE
          .withDescription("node " + target.shortName() + " has no connection to it")
          .asException();
    }
    Duration limit = links.to(target).allow(links.to(caller).allow(CONNECT_TIME));
    var _ = loops.current().schedule(() -> expire(circuit), limit.toNanos(), TimeUnit.NANOSECONDS);
    return circuit;
  }

  private synchronized void reserve(Circuit circuit) throws StatusException {
    int most = limit();
    if (open.size() >= most) {
      throw full("it relays %d connections already".formatted(most));
    }
    int mostPerNode = limitPerNode();
    for (Party party : circuit.parties) {
      if (!party.node().equals(self) && counts.getOrDefault(party.node(), 0) >= mostPerNode) {
        throw full(
            "it relays %d connections of node %s already"
                .formatted(mostPerNode, party.node().shortName()));
      }
    }
    open.add(circuit);
    for (Party party : circuit.parties) {
      counts.merge(party.node(), 1, Integer::sum);
      unclaimed.put(party.ticket(), party.end());
    }
  }

  /** The most circuits in all. A larger mesh has a higher limit. */
  private int limit() {
    return Math.max(MAX, PER_MEMBER * links.memberCount());
  }

  /** A node that sums a region calls every site, so that alone stays well below the limit. */
  private int limitPerNode() {
    return Math.max(MAX_PER_NODE, 2 * links.memberCount());
  }

  /** A count of circuits, with its limit. */
  public record Usage(String what, int used, int most) {}

  /**
   * Returns the count that is nearest to its limit: that of all circuits, or of one other node's.
   */
  public synchronized Usage fullest() {
    Usage fullest = new Usage("relayed connections", open.size(), limit());
    int most = limitPerNode();
    for (Map.Entry<NodeId, Integer> count : counts.entrySet()) {
      if (!count.getKey().equals(self)
          && (long) count.getValue() * fullest.most() > (long) fullest.used() * most) {
        fullest =
            new Usage(
                "relayed connections of node " + count.getKey().shortName(),
                count.getValue(),
                most);
      }
    }
    return fullest;
  }

  private static StatusException full(String why) {
    return Status.RESOURCE_EXHAUSTED.withDescription(why).asException();
  }

  private synchronized void release(Circuit circuit) {
    if (open.remove(circuit)) {
      for (Party party : circuit.parties) {
        counts.computeIfPresent(party.node(), (node, count) -> count == 1 ? null : count - 1);
        unclaimed.remove(party.ticket());
      }
    }
  }

  /** Returns the end that a ticket stands for, once; null if there is none. */
  synchronized @Nullable CircuitEnd claim(RelayTicket ticket) {
    return unclaimed.remove(ticket);
  }

  private void prepare(Circuit circuit, NodeId node, Channel socket) {
    // TCP's probes find a vanished end, and keep the mapping of its NAT alive.
    loops.keepAliveOptions().forEach(socket.config()::setOption);
    links.traffic().to(node).ifPresent(link -> LinkMeter.count(socket, link));
    socket.closeFuture().addListener(closed -> onClosed(circuit));
  }

  /** The circuit counts against the limits until its other end has sent what it holds. */
  private void onClosed(Circuit circuit) {
    circuit.parties.forEach(party -> party.end().finish());
    if (circuit.parties.stream().noneMatch(party -> party.end().isOpen())) {
      release(circuit);
    }
  }

  private void expire(Circuit circuit) {
    if (!circuit.parties.stream().allMatch(party -> party.end().isAttached())) {
      abort(circuit);
    }
  }

  private void abort(Circuit circuit) {
    release(circuit);
    circuit.parties.forEach(party -> party.end().abort());
  }

  /** Closes the circuits from and to nodes that are no longer enrolled. */
  public void closeRevoked() {
    snapshot().stream()
        .filter(circuit -> !circuit.parties.stream().map(Party::node).allMatch(enrolled))
        .forEach(this::abort);
  }

  public void closeAll() {
    snapshot().forEach(this::abort);
  }

  private synchronized List<Circuit> snapshot() {
    return List.copyOf(open);
  }

  /** The number of open and opening circuits. */
  public synchronized int size() {
    return open.size();
  }
}
