// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.swim.Swim;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordAuthority;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one {@link Swim} with its own thread, clock and UDP socket, and a given {@link
 * StreamTransport}. Thread-safe.
 */
public final class GossipLoop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(GossipLoop.class);
  private static final long CLOSE_SECONDS = 5;
  private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MAX_STREAMED_WAITING = 1_024;

  /** The datagrams of one {@link #pingByDatagram}, some of which may be lost by chance. */
  private static final int PINGS = 3;

  /** The nonce of a ping that is a {@link #knock}. */
  private static final long KNOCK = 0x6b6e6f636b6e6f63L;

  private static final long KNOCK_PAUSE_MILLIS = 400;

  private final EventLoopGroup group;
  private final EventLoop loop;
  private final UdpTransport transport;
  private final PacketSeal seal;
  private final Greetings greetings;
  private final Swim swim;
  private final RecordAuthority authority;
  private final StreamTransport streams;
  private final Consumer<SwimEvent> observer;
  private final EventLog events = new EventLog(log);
  private final AtomicInteger streamedWaiting = new AtomicInteger();
  private final SwimOutput out = new NetworkOutput();
  private final List<Consumer<MembershipView>> listeners = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> departure = new CompletableFuture<>();
  private volatile MembershipView view;
  private volatile GossipStats stats;
  private @Nullable DatagramObserver datagrams;
  private AddressChoice addresses = AddressChoice.ADVERTISED;
  private Consumer<NodeId> knocks = member -> {};
  private java.util.concurrent.@Nullable Future<?> tick;
  private long nextWarningNanos = System.nanoTime();
  private long tickNanos;
  private long malformed;
  private final Map<AwaitedAck, CompletableFuture<Boolean>> awaitedAcks = new HashMap<>();
  private long lastPingNonce;

  private record AwaitedAck(NodeId member, long nonce) {}

  /**
   * The settings of a gossip loop.
   *
   * @param self the local node's id
   * @param bind the UDP listen address, on the mesh port
   * @param config protocol timing and limits
   * @param authority signs and verifies records and gives the pairs' secrets, on the gossip thread
   * @param bootEpoch at least 1, higher than at any earlier start, and already persisted
   * @param initial the state to advertise
   * @param seeds the addresses to join through; empty for the first node of a mesh
   * @param random the protocol's source of randomness
   * @param mesh the mesh name; packets of another mesh are rejected
   * @param streams the fallback transport for members that datagrams do not reach
   * @param observer receives all events on the gossip thread; must not block
   */
  public record Settings(
      NodeId self,
      Endpoint bind,
      GossipConfig config,
      RecordAuthority authority,
      int bootEpoch,
      NodeState initial,
      List<Endpoint> seeds,
      Random random,
      String mesh,
      StreamTransport streams,
      Consumer<SwimEvent> observer) {
    public Settings {
      seeds = List.copyOf(seeds);
    }
  }

  private GossipLoop(
      Settings settings, EventLoopGroup group, EventLoop loop, UdpTransport transport, Swim swim) {
    this.group = group;
    this.loop = loop;
    this.transport = transport;
    this.swim = swim;
    this.authority = settings.authority();
    this.streams = settings.streams();
    this.observer = settings.observer();
    byte[] boot = new byte[PacketSeal.BOOT_BYTES];
    SecureRandom random = new SecureRandom();
    random.nextBytes(boot);
    this.seal = new PacketSeal(settings.mesh(), settings.self(), boot, authority);
    this.greetings = new Greetings(seal, random);
    this.view = swim.view();
    this.stats = snapshot();
  }

  /**
   * Binds the socket and starts to gossip.
   *
   * @throws java.net.BindException if the address cannot be bound
   * @throws IllegalArgumentException if a setting is out of range, naming it
   */
  public static GossipLoop start(Settings settings) throws IOException {
    Swim swim =
        new Swim(
            System.nanoTime(),
            settings.self(),
            settings.bootEpoch(),
            settings.initial(),
            settings.config(),
            settings.authority(),
            settings.random());
    boolean epoll = Epoll.isAvailable();
    EventLoopGroup group =
        new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("rhizome-gossip", true),
            epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    EventLoop loop = group.next();
    GossipLoop started;
    try {
      UdpTransport transport = UdpTransport.bind(loop, epoll, settings.bind());
      started = new GossipLoop(settings, group, loop, transport, swim);
    } catch (IOException | RuntimeException e) {
      var _ = group.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS);
      throw e;
    }
    loop.execute(() -> started.begin(settings.seeds()));
    return started;
  }

  /** The current membership. Contains only this node until it joins. */
  public MembershipView view() {
    return view;
  }

  /** Calls back on the gossip thread with each new view; the callback must not block. */
  public void onChange(Consumer<MembershipView> listener) {
    listeners.add(listener);
  }

  /**
   * Advertises a new state of this node. Does nothing after close.
   *
   * @throws IllegalArgumentException if the state is too large, naming the part; nothing changes
   */
  public void publish(NodeState state) {
    Swim.check(state);
    run(() -> swim.publish(System.nanoTime(), state));
  }

  /** Sets the source of sites and metered links, which is called on the gossip thread. */
  public void setLinks(SiteLinks links) {
    run(() -> swim.setLinks(System.nanoTime(), links));
  }

  /** Sets the description of a member in the log; empty for none. Called on the gossip thread. */
  public void setNames(Function<NodeId, String> names) {
    run(() -> events.setNames(names));
  }

  /** Reports all later datagrams to an observer. */
  public void observeDatagrams(DatagramObserver next) {
    run(() -> datagrams = next);
  }

  /** Sets the choice among the addresses of members. */
  public void setAddressChoice(AddressChoice choice) {
    run(() -> addresses = choice);
  }

  /** Tells a member by a few datagrams that this node cannot connect to it. */
  public void knock(NodeId member, Endpoint at) {
    Runnable ping = () -> out.send(member, at, List.of(new Message.Ping(KNOCK, member)));
    run(() -> {
      for (int i = 0; i < PINGS; i++) {
        var _ = loop.schedule(ping, i * KNOCK_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
      }
    });
  }

  /** Sets the listener for the members that {@link #knock}. It must not block. */
  public void onKnock(Consumer<NodeId> listener) {
    run(() -> knocks = listener);
  }

  /** Probes a member immediately; see {@link Swim#probeNow}. Does nothing after close. */
  public void probeNow(NodeId id) {
    run(() -> swim.probeNow(System.nanoTime(), id));
  }

  /** See {@link Swim#adviseRelays}. Does nothing after close. */
  public void adviseRelays(RelayAdvice advice) {
    run(() -> swim.adviseRelays(advice));
  }

  /** See {@link Swim#onStreamLost}. Does nothing after close. */
  public void onStreamLost(NodeId peer) {
    run(() -> swim.onStreamLost(peer));
  }

  /**
   * See {@link Swim#search}. The source is called on the gossip thread, and must not block. Does
   * nothing after close.
   */
  public void search(Supplier<List<Endpoint>> leads) {
    run(() -> swim.search(System.nanoTime(), leads));
  }

  /**
   * Pings a member at an address by datagram only. Completes with whether it has answered by
   * datagram within the limit. The membership is not affected.
   */
  public CompletionStage<Boolean> pingByDatagram(NodeId member, Endpoint at, Duration limit) {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    run(() -> {
      long nonce = ++lastPingNonce;
      awaitedAcks.put(new AwaitedAck(member, nonce), answered);
      Runnable ping = () -> out.send(member, at, List.of(new Message.Ping(nonce, member)));
      for (int i = 0; i < PINGS; i++) {
        var _ = loop.schedule(ping, i * limit.toNanos() / (PINGS + 1), TimeUnit.NANOSECONDS);
      }
      var _ =
          loop.schedule(
              () -> {
                awaitedAcks.remove(new AwaitedAck(member, nonce));
                answered.complete(false);
              },
              limit.toNanos(),
              TimeUnit.NANOSECONDS);
    });
    return answered.minimalCompletionStage();
  }

  private void noteAcks(PacketSource sender, List<Message> packet) {
    if (awaitedAcks.isEmpty() || sender.link() != PacketSource.Link.DATAGRAM) {
      return;
    }
    for (Message message : packet) {
      if (message instanceof Message.Ack ack) {
        CompletableFuture<Boolean> awaited =
            awaitedAcks.get(new AwaitedAck(sender.id(), ack.nonce()));
        if (awaited != null) {
          awaited.complete(true);
        }
      }
    }
  }

  /**
   * Leaves the mesh. Completes when enough members were notified, after {@code limit}, or
   * immediately if the node has already left.
   */
  public CompletionStage<Void> leave(Duration limit) {
    run(() -> {
      if (!departure.isDone()) {
        swim.leave(System.nanoTime(), out);
      }
    });
    departure.completeOnTimeout(null, limit.toNanos(), TimeUnit.NANOSECONDS);
    return departure.minimalCompletionStage();
  }

  private void run(Runnable change) {
    try {
      loop.execute(() -> {
        change.run();
        publishAndReschedule();
      });
    } catch (RejectedExecutionException e) {
      log.debug("gossip is closed");
    }
  }

  /** Counts since the start, as of the last tick. */
  public GossipStats stats() {
    return stats;
  }

  /** Stops without announcing a leave. Blocks until the socket is closed. */
  @Override
  public void close() {
    try {
      loop.execute(transport::close);
    } catch (RejectedExecutionException e) {
      log.debug("gossip is closed already");
    }
    var stopped = group.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS);
    if (!loop.inEventLoop() && !stopped.awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS)) {
      log.warn("the gossip thread did not stop within {} s", CLOSE_SECONDS);
    }
    departure.complete(null);
  }

  private void begin(List<Endpoint> seeds) {
    swim.join(System.nanoTime(), seeds);
    transport.receive(new Inbound());
    streams.receive(this::onStreamed);
    onTick();
  }

  private void onTick() {
    tick = null;
    try {
      swim.onTick(System.nanoTime(), out);
    } catch (RuntimeException e) {
      log.error("a tick of the membership failed", e);
    }
    stats = snapshot();
    publishAndReschedule();
  }

  /** Notifies listeners of a changed view and schedules the next tick. */
  private void publishAndReschedule() {
    MembershipView latest = swim.view();
    if (latest.version() != view.version()) {
      view = latest;
      for (Consumer<MembershipView> listener : listeners) {
        try {
          listener.accept(latest);
        } catch (RuntimeException e) {
          log.error("a listener of the membership failed", e);
        }
      }
    }
    if (swim.hasLeft()) {
      departure.complete(null);
    }
    long next = swim.nextDeadlineNanos();
    if (tick == null || next - tickNanos < 0) {
      if (tick != null) {
        tick.cancel(false);
      }
      tickNanos = next;
      long delay = Math.max(0, next - System.nanoTime());
      tick = loop.schedule(this::onTick, delay, TimeUnit.NANOSECONDS);
    }
  }

  private GossipStats snapshot() {
    PacketSeal.Drops drops = seal.drops();
    return new GossipStats(
        transport.packetsIn(),
        transport.packetsOut(),
        transport.bytesIn(),
        transport.bytesOut(),
        drops.notSealed,
        drops.incompatible,
        drops.notAuthentic,
        drops.replayed,
        malformed,
        transport.unsent(),
        swim.counters());
  }

  /** May be called from any thread. */
  private void onStreamed(NodeId peer, Endpoint from, byte[] packet) {
    if (streamedWaiting.incrementAndGet() > MAX_STREAMED_WAITING) {
      streamedWaiting.decrementAndGet();
      return;
    }
    run(() -> {
      streamedWaiting.decrementAndGet();
      PacketSeal.Opened opened = seal.openStreamed(System.nanoTime(), packet, peer);
      if (opened != null) {
        onOpened(new PacketSource(peer, from, PacketSource.Link.STREAM), opened, packet.length);
      }
    });
  }

  private void onOpened(PacketSource sender, PacketSeal.Opened opened, int bytes) {
    if (!authority.isEnrolled(sender.id())) {
      return;
    }
    if (opened.isGreeting()) {
      byte[] answer = Greetings.answer(opened.content());
      if (answer != null && mayReply(sender)) {
        send(sender, answer, null);
      }
      return;
    }
    if (Greetings.isAnswer(opened.content())) {
      List<Message> held = greetings.onAnswer(sender.id(), opened.content());
      if (!held.isEmpty()) {
        send(sender, held);
      }
      return;
    }
    List<Message> packet;
    try {
      packet = GossipCodec.decode(opened.content().buffer(), swim.idResolver());
    } catch (MalformedPacketException e) {
      malformed++;
      log.debug(
          "malformed packet from {} at {}: {}", sender.id(), sender.address(), e.getMessage());
      return;
    }
    if (sender.link() == PacketSource.Link.DATAGRAM) {
      if (datagrams != null) {
        datagrams.onReceived(sender.id(), sender.address(), bytes);
      }
      addresses.onDatagram(sender.id(), sender.address());
    }
    deliver(sender, packet);
  }

  private boolean mayReply(PacketSource sender) {
    return sender.link() == PacketSource.Link.STREAM
        || greetings.tryReply(System.nanoTime(), sender.id());
  }

  private void deliver(PacketSource sender, List<Message> packet) {
    noteAcks(sender, packet);
    Message.Ping ping = pingIn(packet);
    if (ping != null && ping.nonce() == KNOCK) {
      knocks.accept(sender.id());
      return;
    }
    swim.onPacket(System.nanoTime(), sender, packet, out);
  }

  /** Seals and sends a packet. A node that is not enrolled gets none. */
  private void send(PacketSource to, List<Message> packet) {
    Message.Ping ping = pingIn(packet);
    send(to, GossipCodec.encode(packet), ping == null ? null : ping.target());
  }

  private void send(PacketSource to, byte[] content, @Nullable NodeId pinged) {
    byte[] sealed = seal.seal(to.id(), content);
    if (sealed == null) {
      return;
    }
    if (to.link() == PacketSource.Link.STREAM) {
      streams.send(to.id(), addresses.forStream(to.id(), to.address()), sealed);
    } else {
      sendDatagram(to.address(), pinged, sealed);
    }
  }

  private void sendDatagram(Endpoint to, @Nullable NodeId pinged, byte[] sealed) {
    for (Endpoint address : addresses.forDatagram(to, pinged)) {
      transport.send(address, sealed);
      if (datagrams != null) {
        datagrams.onSent(address, sealed.length);
      }
    }
  }

  private static Message.@Nullable Ping pingIn(List<Message> packet) {
    for (Message message : packet) {
      if (message instanceof Message.Ping ping) {
        return ping;
      }
    }
    return null;
  }

  private final class Inbound implements UdpTransport.Receiver {
    @Override
    public void onDatagram(Endpoint from, byte[] content) {
      long incompatible = seal.drops().incompatible;
      PacketSeal.Opened opened = seal.open(System.nanoTime(), content);
      if (opened != null) {
        onOpened(
            new PacketSource(opened.sender(), from, PacketSource.Link.DATAGRAM),
            opened,
            content.length);
      } else if (seal.drops().incompatible > incompatible) {
        warnOfIncompatible(from);
      }
    }

    /** Anybody can send such a packet, so it gets only a rare line in the log. */
    private void warnOfIncompatible(Endpoint from) {
      long now = System.nanoTime();
      if (now - nextWarningNanos >= 0) {
        nextWarningNanos = now + WARNING_PAUSE_NANOS;
        log.warn(
            "{} gossips in a format that this release does not speak, and is ignored; install the same release on that node",
            from);
      }
    }

    @Override
    public void onIdle() {
      publishAndReschedule();
    }
  }

  private final class NetworkOutput implements SwimOutput {
    @Override
    public void send(NodeId to, Endpoint at, List<Message> packet) {
      GossipLoop.this.send(new PacketSource(to, at, PacketSource.Link.DATAGRAM), packet);
    }

    @Override
    public void sendToSeed(Endpoint at, List<Message> packet) {
      sendDatagram(at, null, greetings.hold(packet));
    }

    @Override
    public void stream(NodeId to, Endpoint at, List<Message> packet) {
      GossipLoop.this.send(new PacketSource(to, at, PacketSource.Link.STREAM), packet);
    }

    @Override
    public void streamToSeed(Endpoint at, List<Message> packet) {
      streams.sendToSeed(at, greetings.hold(packet));
    }

    @Override
    public void onEvent(SwimEvent event) {
      if (event instanceof SwimEvent.Joined joined) {
        seal.prepare(joined.id());
      }
      events.write(event);
      try {
        observer.accept(event);
      } catch (RuntimeException e) {
        log.error("an observer of the membership failed", e);
      }
    }
  }
}
