// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import io.grpc.BindableService;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.StreamTransport;
import io.rhizome.mesh.v1.GossipPacket;
import io.rhizome.mesh.v1.GossipServiceGrpc;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerIdentity;
import io.rhizome.node.mesh.transport.RelayTicket;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries gossip over gRPC streams on the mesh port, both outbound and inbound. Thread-safe.
 *
 * <p>Only the newest inbound stream of each peer is kept. Failed addresses are dialled again with
 * exponential backoff.
 */
public final class GossipStreams implements StreamTransport, BindableService, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(GossipStreams.class);
  private static final int MAX_PACKET_BYTES = 1_200;
  private static final int MAX_BACKOFFS = 256;
  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(1), TimeUnit.SECONDS.toNanos(30));
  private static final long SWEEP_SECONDS = 10;
  private static final Receiver NO_RECEIVER = (peer, from, packet) -> {};

  private final NodeId self;
  private final EnrolledMembers enrolled;
  private final LongSupplier nanoClock;
  private final GossipDialler dialler;
  private final java.util.concurrent.Future<?> sweep;
  private final List<GossipStream> streams = new ArrayList<>();
  private final Map<Endpoint, Pause> backoffs = new LinkedHashMap<>(16, 0.75f, true);
  private volatile Receiver receiver = NO_RECEIVER;
  private volatile BiConsumer<NodeId, RelayTicket> tickets = (relay, ticket) -> {};
  private volatile Predicate<NodeId> dependants = node -> false;
  private boolean closed;

  /** The backoff of an address: its end and its length. */
  private record Pause(long untilNanos, long nanos) {}

  /** Creates the transport. Throws {@link SSLException} if TLS cannot be set up. */
  public GossipStreams(
      NodeId self, EventLoops loops, MeshTls tls, EnrolledMembers enrolled, LinkProfiles links)
      throws SSLException {
    this(self, loops, tls, enrolled, links, loops.runtime()::nanos);
  }

  GossipStreams(
      NodeId self,
      EventLoops loops,
      MeshTls tls,
      EnrolledMembers enrolled,
      LinkProfiles links,
      LongSupplier nanoClock)
      throws SSLException {
    this.self = self;
    this.enrolled = enrolled;
    this.nanoClock = nanoClock;
    this.dialler = new GossipDialler(loops, tls.clientOfAny(), links, this);
    this.sweep =
        loops
            .current()
            .scheduleWithFixedDelay(
                this::closeIdle, SWEEP_SECONDS, SWEEP_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void receive(Receiver next) {
    receiver = next;
  }

  @Override
  public synchronized void send(NodeId to, Endpoint at, byte[] packet) {
    if (enrolled.isNode(to) && !to.equals(self)) {
      openTo(to)
          .or(() -> latest(stream -> stream.isTo(to)))
          .or(() -> dial(at, to))
          .ifPresent(stream -> send(stream, packet));
    }
  }

  /** Sets the receiver of the tickets that relays send. It must not block. */
  public void onTicket(BiConsumer<NodeId, RelayTicket> next) {
    tickets = next;
  }

  /** Exempts the streams of these nodes, of which each has one, from {@link #MAX_STREAMS}. */
  public void keepOpen(Predicate<NodeId> nodes) {
    dependants = nodes;
  }

  /**
   * Sends a ticket to a node; false if there is no stream to it.
   *
   * @param at the address to dial if no stream is open; null not to dial
   */
  public synchronized boolean sendTicket(NodeId to, @Nullable Endpoint at, RelayTicket ticket) {
    Optional<GossipStream> found =
        at == null
            ? openTo(to)
            : openTo(to).or(() -> latest(stream -> stream.isTo(to))).or(() -> dial(at, to));
    found.ifPresent(stream -> {
      stream.used(nanoClock.getAsLong());
      stream.send(ticket);
    });
    return found.isPresent();
  }

  public synchronized boolean isOpen(NodeId to) {
    return openTo(to).isPresent();
  }

  private Optional<GossipStream> openTo(NodeId node) {
    return latest(stream -> stream.isOpenTo(node::equals));
  }

  @Override
  public synchronized void sendToSeed(Endpoint at, byte[] packet) {
    latest(stream -> stream.isDialled() && stream.remoteAddress().equals(at))
        .or(() -> dial(at, null))
        .ifPresent(stream -> send(stream, packet));
  }

  private void send(GossipStream stream, byte[] packet) {
    stream.used(nanoClock.getAsLong());
    stream.send(packet);
  }

  private Optional<GossipStream> latest(Predicate<GossipStream> which) {
    return streams.stream().filter(which).max(Comparator.comparingLong(GossipStream::usedNanos));
  }

  private Optional<GossipStream> dial(Endpoint at, @Nullable NodeId wanted) {
    Pause backoff = backoffs.get(at);
    long now = nanoClock.getAsLong();
    if (closed || (backoff != null && now - backoff.untilNanos() < 0)) {
      return Optional.empty();
    }
    GossipStream stream = dialler.dial(at, wanted);
    if (stream.isClosed()) {
      return Optional.empty();
    }
    register(stream, now);
    return Optional.of(stream);
  }

  private void register(GossipStream stream, long now) {
    List<GossipStream> counted =
        streams.stream().filter(one -> one.isDialled() || !one.isOpenTo(dependants)).toList();
    if (counted.size() >= MAX_STREAMS) {
      drop(Collections.min(counted, Comparator.comparingLong(GossipStream::usedNanos)));
    }
    stream.used(now);
    streams.add(stream);
  }

  /** Called when the dialled node has authenticated itself and accepted the stream. */
  synchronized void onOpened(GossipStream stream, NodeId peer) {
    if (peer.equals(self) || !stream.opened(peer)) {
      log.debug(
          "the address {} belongs to the unexpected node {}",
          stream.remoteAddress(),
          peer.shortName());
      backOff(stream.remoteAddress());
      drop(stream);
      return;
    }
    backoffs.remove(stream.remoteAddress());
    stream.flush();
  }

  /** Called when the stream can accept more packets. */
  synchronized void onReady(GossipStream stream) {
    stream.flush();
  }

  /** Called when a stream has ended. Queued packets are lost. */
  synchronized void onEnded(GossipStream stream, boolean opened, String why) {
    stream.ended();
    streams.remove(stream);
    if (!opened) {
      log.debug("no stream to {}: {}", stream.remoteAddress(), why);
      backOff(stream.remoteAddress());
    }
  }

  void onPacket(GossipStream stream, NodeId peer, GossipPacket packet) {
    synchronized (this) {
      if (packet.getSealed().size() > MAX_PACKET_BYTES || !enrolled.isNode(peer)) {
        drop(stream);
        return;
      }
      stream.used(nanoClock.getAsLong());
    }
    if (packet.getRelayTicket().size() == RelayTicket.BYTES) {
      tickets.accept(peer, new RelayTicket(packet.getRelayTicket()));
    } else {
      receiver.onPacket(peer, stream.remoteAddress(), packet.getSealed().toByteArray());
    }
  }

  private void drop(GossipStream stream) {
    streams.remove(stream);
    stream.end();
  }

  private void backOff(Endpoint at) {
    Pause before = backoffs.get(at);
    long nanos = PAUSE_NANOS.next(before == null ? 0 : before.nanos());
    backoffs.put(at, new Pause(nanoClock.getAsLong() + nanos, nanos));
    if (backoffs.size() > MAX_BACKOFFS) {
      backoffs.remove(backoffs.keySet().iterator().next());
    }
  }

  /** Closes the streams that exceeded the idle timeout. */
  synchronized void closeIdle() {
    long now = nanoClock.getAsLong();
    for (GossipStream stream : List.copyOf(streams)) {
      if (now - stream.usedNanos() > TimeUnit.SECONDS.toNanos(IDLE_SECONDS)) {
        drop(stream);
      }
    }
  }

  /** Returns the number of open and opening streams. */
  synchronized int open() {
    return streams.size();
  }

  /** Closes all streams and opens no more. Packets already passed to gRPC are still sent. */
  @Override
  public synchronized void close() {
    closed = true;
    sweep.cancel(false);
    List.copyOf(streams).forEach(this::drop);
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServerServiceDefinition.builder(GossipServiceGrpc.getServiceDescriptor())
        .addMethod(GossipServiceGrpc.getExchangeMethod(), this::accept)
        .build();
  }

  private ServerCall.Listener<GossipPacket> accept(
      ServerCall<GossipPacket, GossipPacket> call, Metadata headers) {
    NodeId peer = PeerIdentity.of(call);
    Accepted accepted = new Accepted(call, peer);
    synchronized (this) {
      if (closed || peer.equals(self)) {
        call.close(
            Status.UNAVAILABLE.withDescription("this node is stopping or dialled itself"),
            new Metadata());
        return new ServerCall.Listener<>() {};
      }
      streams.stream()
          .filter(stream -> !stream.isDialled() && stream.isTo(peer))
          .toList()
          .forEach(this::drop);
      register(accepted.stream, nanoClock.getAsLong());
      call.sendHeaders(new Metadata());
      call.request(1);
    }
    return accepted;
  }

  private static Endpoint remote(ServerCall<?, ?> call) {
    SocketAddress from = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    if (from instanceof InetSocketAddress address && address.getPort() > 0) {
      return new Endpoint(address.getAddress().getHostAddress(), address.getPort());
    }
    throw new IllegalStateException("a call on the mesh port from " + from);
  }

  /** A stream that a peer opened. */
  private final class Accepted extends ServerCall.Listener<GossipPacket>
      implements GossipStream.Call {
    final GossipStream stream;
    private final ServerCall<GossipPacket, GossipPacket> call;
    private final NodeId peer;

    Accepted(ServerCall<GossipPacket, GossipPacket> call, NodeId peer) {
      this.call = call;
      this.peer = peer;
      this.stream = GossipStream.accepted(this, remote(call), peer);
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
      call.close(Status.OK, new Metadata());
    }

    @Override
    public void onMessage(GossipPacket packet) {
      onPacket(stream, peer, packet);
      call.request(1);
    }

    @Override
    public void onReady() {
      GossipStreams.this.onReady(stream);
    }

    @Override
    public void onHalfClose() {
      synchronized (GossipStreams.this) {
        drop(stream);
      }
    }

    @Override
    public void onCancel() {
      onEnded(stream, true, "");
    }

    @Override
    public void onComplete() {
      onEnded(stream, true, "");
    }
  }
}
