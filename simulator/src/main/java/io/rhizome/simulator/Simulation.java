// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.transport.PacketSeal;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A mesh under virtual time. All randomness derives from one seed. Each source has its own random
 * stream, so an extra draw in one does not affect the others. Every packet is encoded and decoded,
 * and after {@link #sealed} also encrypted. Not thread-safe.
 */
public final class Simulation {
  private static final int PORT = 7700;
  private static final int API_PORT = 8001;
  private static final long STEP_NANOS = 50_000_000;

  private final long seed;
  private final GossipConfig config;
  private final Random forks;
  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private final SimNetwork network;
  private final SimWire wire;
  private final Map<String, SimNode> nodes = new LinkedHashMap<>();
  private final SortedMap<NodeId, SimNode> byId = new TreeMap<>();
  private final List<String> trace = new ArrayList<>();
  private final List<BiConsumer<SimNode, SwimEvent>> observers = new ArrayList<>();
  private final List<PacketObserver> packetObservers = new ArrayList<>();
  private final List<SendObserver> sendObservers = new ArrayList<>();
  private boolean traced = true;
  private boolean sealed;

  /** Observes received packets. */
  @FunctionalInterface
  public interface PacketObserver {
    /** Called after a packet is decoded and before the node handles it. */
    void onPacket(SimNode reader, PacketSource from, List<Message> packet);
  }

  /** Observes sent packets. */
  @FunctionalInterface
  public interface SendObserver {
    /** Called for each packet sent, even if it is then lost. */
    void onSend(SimNode from, Endpoint to, List<Message> packet);
  }

  /** Creates an empty mesh. */
  public Simulation(long seed, GossipConfig config) {
    this.seed = seed;
    this.config = config;
    this.forks = new Random(seed);
    this.network = new SimNetwork(time, fork());
    this.wire = new SimWire(this, network);
  }

  /** Returns the random seed. */
  public long seed() {
    return seed;
  }

  /** Virtual time in nanoseconds. */
  public long nowNanos() {
    return time.nowNanos();
  }

  /** Returns the clock, for parts that run beside gossip. */
  public VirtualTime time() {
    return time;
  }

  /** Returns the event queue, for parts that run beside gossip. */
  public EventQueue queue() {
    return events;
  }

  /** Returns the network, for fault injection. */
  public SimNetwork network() {
    return network;
  }

  /**
   * Makes nodes that start after this call encrypt their packets, each with a real {@link
   * PacketSeal}.
   */
  public void sealed() {
    sealed = true;
  }

  /** Returns the latest node instance of each host, in order of first start. */
  public List<SimNode> nodes() {
    return List.copyOf(nodes.values());
  }

  /** Returns the latest node instance on the named host, if any. */
  public Optional<SimNode> node(String host) {
    return Optional.ofNullable(nodes.get(host));
  }

  /** Returns the latest instance of the node, unless it never started or was forgotten. */
  public Optional<SimNode> node(NodeId id) {
    return Optional.ofNullable(byId.get(id));
  }

  /** Returns the running nodes. */
  public List<SimNode> running() {
    return nodes.values().stream().filter(SimNode::isRunning).toList();
  }

  /** Starts or restarts a host with the next boot epoch from its disk. */
  public SimNode start(String host, NodeState state, List<Endpoint> seeds) {
    return start(host, disk(host).epoch() + 1, state, seeds);
  }

  /** Starts a host with the given boot epoch, which models a lost or restored disk. */
  public SimNode start(String host, int bootEpoch, NodeState state, List<Endpoint> seeds) {
    SimHost place = network.host(host);
    SimNode before = place.node;
    if (before != null) {
      crash(before);
    }
    place.disk.persist(bootEpoch);
    SimNode node = new SimNode(this, wire, place, bootEpoch, state, config, seal(host), fork());
    place.node = node;
    nodes.put(host, node);
    byId.put(node.id(), node);
    node.begin(seeds);
    return node;
  }

  /** Returns a host's disk. */
  public SimDisk disk(String host) {
    return network.host(host).disk;
  }

  /**
   * Sets the monotonic clock of a host.
   *
   * @param stepAhead an immediate step forward, as after a suspend
   * @param driftPpm the drift in parts per million; negative for a slow clock
   * @throws IllegalArgumentException if the step is negative or the drift exceeds 25%
   */
  public void clock(String host, Duration stepAhead, long driftPpm) {
    SimHost place = network.host(host);
    place.clock.set(time.nowNanos(), stepAhead.toNanos(), driftPpm);
    SimNode node = place.node;
    if (node != null) {
      node.onClockSet();
    }
  }

  /** A state for a host with one label, {@code name}, and no models. */
  public static NodeState stateOf(String host) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", host);
    return new NodeState(endpointOf(host), new Endpoint(host, API_PORT), labels, List.of());
  }

  /** Returns the gossip address of the named host. */
  public static Endpoint endpointOf(String host) {
    return new Endpoint(host, PORT);
  }

  /** Stops a node without notifying its peers. */
  public void crash(SimNode node) {
    node.crash();
  }

  /** Crashes a node permanently and removes it from its host. */
  public void forget(SimNode node) {
    node.crash();
    byId.remove(node.id(), node);
    SimHost place = node.place();
    if (place.node == node) {
      place.node = null;
      nodes.remove(place.name);
    }
  }

  /** Starts a graceful leave. The node stops when the leave completes. */
  public void leave(SimNode node) {
    node.leave();
  }

  /**
   * Pauses a node, as CPU starvation or a long garbage collection would. Packets are buffered and
   * timers fire late.
   */
  public void starve(SimNode node, Duration duration) {
    long until = time.nowNanos() + duration.toNanos();
    node.starve(until);
    at(until, node::resume);
  }

  /**
   * Buffers a node's inbound and outbound packets, up to a limit, while its timers keep running.
   * Models the slow message processing of the Lifeguard evaluation.
   */
  public void stall(SimNode node, Duration duration) {
    long until = time.nowNanos() + duration.toNanos();
    node.stall(until);
    at(until, node::resume);
  }

  /** Advances virtual time. */
  public void run(Duration duration) {
    events.runUntil(time.nowNanos() + duration.toNanos());
  }

  /**
   * Advances virtual time until the condition holds. Returns false if the limit is reached first.
   */
  public boolean runUntil(Duration limit, BooleanSupplier condition) {
    long end = time.nowNanos() + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (time.nowNanos() >= end) {
        return false;
      }
      events.runUntil(Math.min(end, time.nowNanos() + STEP_NANOS));
    }
    return true;
  }

  /** Schedules an action. Actions with the same time run in the order of scheduling. */
  public void after(Duration delay, Runnable action) {
    at(time.nowNanos() + delay.toNanos(), action);
  }

  /** Registers a synchronous observer of membership events. */
  public void onEvent(BiConsumer<SimNode, SwimEvent> observer) {
    observers.add(observer);
  }

  /** Registers a synchronous observer of received packets. */
  public void onPacket(PacketObserver observer) {
    packetObservers.add(observer);
  }

  /** Registers a synchronous observer of sent packets. */
  public void onSend(SendObserver observer) {
    sendObservers.add(observer);
  }

  /** Returns the trace, one line per membership event. */
  public List<String> trace() {
    return Collections.unmodifiableList(trace);
  }

  /** Disables the trace, which would fill the heap in a long run. */
  public void withoutTrace() {
    traced = false;
  }

  /** Returns the number of packets sent. */
  public long packets() {
    return wire.packets();
  }

  /** Bytes sent by all nodes so far, as {@link SimNode#sentBytes()} counts them. */
  public long sentBytes() {
    return wire.sentBytes();
  }

  /** Returns a hash of the time, endpoints and content of every packet sent. */
  public long packetHash() {
    return wire.hash();
  }

  /** Returns the number of events executed. */
  public long events() {
    return events.executed();
  }

  void at(long nanos, Runnable action) {
    events.at(nanos, action);
  }

  void notifyEvent(SimNode node, SwimEvent event) {
    if (traced) {
      trace.add(time.nowNanos() + " " + node.host() + " " + event);
    }
    for (BiConsumer<SimNode, SwimEvent> observer : observers) {
      observer.accept(node, event);
    }
  }

  void notifyPacket(SimNode reader, PacketSource from, List<Message> packet) {
    for (PacketObserver observer : packetObservers) {
      observer.onPacket(reader, from, packet);
    }
  }

  void notifySend(SimNode from, Endpoint to, List<Message> packet) {
    for (SendObserver observer : sendObservers) {
      observer.onSend(from, to, packet);
    }
  }

  private @Nullable PacketSeal seal(String host) {
    if (!sealed) {
      return null;
    }
    byte[] boot = new byte[PacketSeal.BOOT_BYTES];
    fork().nextBytes(boot);
    NodeId id = SimNode.idOf(host);
    return new PacketSeal("simulated", id, boot, new SimAuthority(id));
  }

  private Random fork() {
    return new Random(forks.nextLong());
  }
}
