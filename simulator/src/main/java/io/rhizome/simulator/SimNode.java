// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.Swim;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.gossip.swim.port.SwimCounters;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.NodeIdResolver;
import io.rhizome.gossip.transport.PacketSeal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A node instance from start to stop: a {@link Swim} driven by the simulation. */
public final class SimNode {
  /** The capacity of the inbox and of the outbox, equivalent to a socket buffer of 208 KiB. */
  private static final int INBOX_PACKETS = 170;

  private final Simulation simulation;
  private final SimWire wire;
  private final SimHost place;
  private final NodeId id;
  private final Endpoint endpoint;
  private final int bootEpoch;
  private final @Nullable PacketSeal seal;
  private final long startedNanos;
  private final Swim swim;
  private final SimStreams streams;
  private final SwimOutput out = new Driver();
  private final Deque<InboundPacket> inbox = new ArrayDeque<>();
  private final Deque<Runnable> outbox = new ArrayDeque<>();
  private boolean running = true;
  private long stoppedNanos = Long.MAX_VALUE;
  private boolean starved;
  private long starvedUntilNanos;
  private boolean stalled;
  private long stalledUntilNanos;
  private long serviceNanos;
  private long busyUntilNanos;
  private int served;
  private long tickNanos = Long.MAX_VALUE;
  private long sentBytes;
  private long receivedBytes;
  private long refusedPackets;

  private static final class InboundPacket {
    final PacketSource from;
    final byte[] bytes;
    final SimStream.@Nullable Lane lane;

    InboundPacket(PacketSource from, byte[] bytes, SimStream.@Nullable Lane lane) {
      this.from = from;
      this.bytes = bytes;
      this.lane = lane;
    }
  }

  SimNode(
      Simulation simulation,
      SimWire wire,
      SimHost place,
      int bootEpoch,
      NodeState state,
      GossipConfig config,
      @Nullable PacketSeal seal,
      Random random) {
    this.simulation = simulation;
    this.wire = wire;
    this.place = place;
    this.id = idOf(place.name);
    this.endpoint = state.mesh();
    this.bootEpoch = bootEpoch;
    this.seal = seal;
    this.startedNanos = simulation.nowNanos();
    this.streams = new SimStreams(simulation, this);
    this.swim = new Swim(localNanos(), id, bootEpoch, state, config, new SimAuthority(id), random);
    swim.setInterner(wire.records);
  }

  /** Returns the node id for a host name. */
  public static NodeId idOf(String host) {
    return NodeId.ofPublicKey(host.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the host name. */
  public String host() {
    return place.name;
  }

  /** Returns the node id. */
  public NodeId id() {
    return id;
  }

  /** Returns the gossip address. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /** Returns the boot epoch at startup. Epochs start at 1. */
  public int bootEpoch() {
    return bootEpoch;
  }

  /** Returns true if the node has neither crashed nor left. */
  public boolean isRunning() {
    return running;
  }

  /** Returns the virtual time at which the node started. */
  public long startedNanos() {
    return startedNanos;
  }

  /**
   * Returns the virtual time at which the node stopped, or {@link Long#MAX_VALUE} if it is running.
   */
  public long stoppedNanos() {
    return stoppedNanos;
  }

  /** Returns this node's view of the membership. */
  public MembershipView view() {
    return swim.view();
  }

  /** Returns the status of another node in this node's view, or null if unknown. */
  public Member.@Nullable Status statusOf(SimNode other) {
    return statusOf(other.id);
  }

  /** Returns the status of a member in this node's view, or null if unknown. */
  public Member.@Nullable Status statusOf(NodeId other) {
    return swim.status(other).orElse(null);
  }

  /** Returns the newest known incarnation of a member, or 0 if unknown. */
  public long incarnationOf(NodeId other) {
    return swim.incarnation(other);
  }

  /** Returns the resolver for the id prefixes that this node knows. */
  NodeIdResolver names() {
    return swim.idResolver();
  }

  /** Returns how this node currently reaches another. */
  public Reachability reachability(SimNode other) {
    return swim.reachability(other.id);
  }

  /** Returns the bytes sent so far, including IPv4, UDP, TCP and encryption overhead. */
  public long sentBytes() {
    return sentBytes;
  }

  /** Returns the bytes received so far, counted like {@link #sentBytes()}. */
  public long receivedBytes() {
    return receivedBytes;
  }

  /** Returns the number of packets rejected as replays. */
  public long refusedPackets() {
    return refusedPackets;
  }

  /** Returns the number of open streams, inbound and outbound. */
  public int openStreams() {
    return streams.size();
  }

  /** Returns the protocol counters. */
  public SwimCounters counters() {
    return swim.counters();
  }

  /** Publishes a new state of this node. */
  public void publish(NodeState state) {
    swim.publish(localNanos(), state);
    scheduleTick();
  }

  /** Tells the node the sites of the members, and which links are metered. */
  public void setLinks(SiteLinks links) {
    swim.setLinks(localNanos(), links);
    scheduleTick();
  }

  /** Tells the node what a daemon would know about its need for relays. */
  public void adviseRelays(RelayAdvice advice) {
    swim.adviseRelays(advice);
  }

  /** Exempts the streams of some nodes from the limit, as a daemon does if it is their relay. */
  public void keepStreamsOf(Predicate<NodeId> nodes) {
    streams.keepOpen(nodes);
  }

  /** Sets the processing time per packet. Packets that arrive meanwhile are queued. */
  public void serviceTime(long nanosPerPacket) {
    serviceNanos = nanosPerPacket;
  }

  void countSent(int bytes) {
    sentBytes += bytes;
    wire.countSent(bytes);
  }

  void countReceived(int bytes) {
    receivedBytes += bytes;
  }

  void countRefused() {
    refusedPackets++;
  }

  SimWire wire() {
    return wire;
  }

  SimHost place() {
    return place;
  }

  @Nullable PacketSeal seal() {
    return seal;
  }

  SimStreams streams() {
    return streams;
  }

  /**
   * Returns the time at which starvation and stalling end, which is in the past if neither is
   * active.
   */
  long pausedUntilNanos() {
    return Math.max(starvedUntilNanos, stalledUntilNanos);
  }

  void begin(List<Endpoint> seeds) {
    swim.join(localNanos(), seeds);
    onTick();
  }

  void crash() {
    stop();
    inbox.clear();
    outbox.clear();
  }

  void leave() {
    swim.leave(localNanos(), out);
    scheduleTick();
  }

  /**
   * Pauses the node. Timers are deferred and inbound packets are buffered, up to the inbox
   * capacity.
   */
  void starve(long untilNanos) {
    starved = true;
    starvedUntilNanos = Math.max(starvedUntilNanos, untilNanos);
  }

  /** Buffers inbound and outbound packets, up to the buffer capacity. Timers keep running. */
  void stall(long untilNanos) {
    stalled = true;
    stalledUntilNanos = Math.max(stalledUntilNanos, untilNanos);
  }

  /**
   * Resumes the node if its pause is over: flushes the outbox, runs due timers, then drains the
   * inbox.
   */
  void resume() {
    if (!isPaused() || simulation.nowNanos() < pausedUntilNanos()) {
      return;
    }
    starved = false;
    stalled = false;
    while (!outbox.isEmpty()) {
      outbox.removeFirst().run();
    }
    if (running && tickNanos <= simulation.nowNanos()) {
      onTick();
    }
    while (running && !inbox.isEmpty()) {
      accept(inbox.removeFirst());
    }
  }

  /** Reschedules the next tick after the clock was changed. */
  void onClockSet() {
    tickNanos = Long.MAX_VALUE;
    scheduleTick();
  }

  void onDatagram(PacketSource from, byte[] bytes) {
    if (inbox.size() + served < INBOX_PACKETS) {
      accept(new InboundPacket(from, bytes, null));
    }
  }

  /** Accepts a stream packet. Streams have flow control, so the inbox limit does not apply. */
  void onStream(PacketSource from, byte[] bytes, SimStream.Lane lane) {
    accept(new InboundPacket(from, bytes, lane));
  }

  private boolean isPaused() {
    return starved || stalled;
  }

  private void accept(InboundPacket arrival) {
    if (isPaused()) {
      inbox.addLast(arrival);
    } else if (serviceNanos > 0) {
      served++;
      busyUntilNanos = Math.max(busyUntilNanos, simulation.nowNanos()) + serviceNanos;
      simulation.at(busyUntilNanos, () -> onServed(arrival));
    } else {
      receive(arrival);
    }
  }

  private void onServed(InboundPacket arrival) {
    served--;
    if (running && isPaused()) {
      inbox.addLast(arrival);
    } else if (running) {
      receive(arrival);
    }
  }

  private void receive(InboundPacket arrival) {
    if (arrival.lane != null) {
      arrival.lane.onRead(arrival.bytes.length);
    }
    List<Message> packet = wire.unpack(this, arrival.bytes);
    if (packet == null) {
      return;
    }
    simulation.notifyPacket(this, arrival.from, packet);
    swim.onPacket(localNanos(), arrival.from, packet, out);
    scheduleTick();
  }

  private void onTick() {
    tickNanos = Long.MAX_VALUE;
    swim.onTick(localNanos(), out);
    if (swim.hasLeft()) {
      stop();
    }
    scheduleTick();
  }

  private void stop() {
    if (running) {
      stoppedNanos = simulation.nowNanos();
    }
    running = false;
    streams.closeAll();
  }

  private void scheduleTick() {
    if (!running) {
      return;
    }
    long next = place.clock.moment(simulation.nowNanos(), swim.nextDeadlineNanos());
    if (next < tickNanos) {
      tickNanos = next;
      simulation.at(next, new Tick(next));
    }
  }

  private long localNanos() {
    return place.clock.local(simulation.nowNanos());
  }

  private final class Tick implements Runnable {
    private final long dueNanos;

    Tick(long dueNanos) {
      this.dueNanos = dueNanos;
    }

    @Override
    public void run() {
      if (!running || starved || tickNanos != dueNanos) {
        return;
      }
      if (busyUntilNanos > simulation.nowNanos()) {
        simulation.at(busyUntilNanos, this);
      } else {
        onTick();
      }
    }
  }

  private final class Driver implements SwimOutput {
    private void post(Runnable action) {
      if (!stalled) {
        action.run();
      } else if (outbox.size() < INBOX_PACKETS) {
        outbox.addLast(action);
      }
    }

    @Override
    public void send(NodeId to, Endpoint at, List<Message> packet) {
      sendToSeed(at, packet);
    }

    /** A host's name gives its node's id, so a seed needs no greeting here. */
    @Override
    public void sendToSeed(Endpoint at, List<Message> packet) {
      post(() -> wire.send(SimNode.this, at, packet));
    }

    @Override
    public void stream(NodeId to, Endpoint at, List<Message> packet) {
      post(() -> streams.send(to, at, wire.pack(SimNode.this, at, packet)));
    }

    @Override
    public void streamToSeed(Endpoint at, List<Message> packet) {
      post(() -> streams.sendToSeed(at, wire.pack(SimNode.this, at, packet)));
    }

    @Override
    public void onEvent(SwimEvent event) {
      if (event instanceof SwimEvent.EpochRaised raised) {
        place.disk.persist(raised.epoch());
      }
      simulation.notifyEvent(SimNode.this, event);
    }
  }
}
