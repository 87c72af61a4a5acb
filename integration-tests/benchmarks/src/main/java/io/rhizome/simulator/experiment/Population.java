// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A mesh of numbered nodes that tracks which nodes consider each other usable (alive or suspect).
 * The relation is updated from membership events, so no change is missed and no view is scanned. A
 * node keeps its number across restarts.
 */
final class Population {
  private static final Duration JOIN_LIMIT = Duration.ofMinutes(5);
  private static final Duration JOIN_STEP = Duration.ofMillis(250);

  private final Simulation mesh;
  private final List<Endpoint> seeds = new ArrayList<>();
  private final List<@Nullable SimNode> instances = new ArrayList<>();
  private final Map<NodeId, Integer> numbers = new LinkedHashMap<>();
  private final List<BitSet> usable = new ArrayList<>();
  private final BitSet running = new BitSet();
  private List<Watch> watches = List.of();
  private long mutual;

  /** A synchronous listener for membership events. */
  interface Watch {
    /** Called for an event at a running node, after the {@link Population} has applied it. */
    void onEvent(int observer, int subject, SwimEvent event);

    /** Called when a node crashes. */
    default void crashed(int number) {}
  }

  /**
   * Creates an empty mesh on a local network. The first {@code seedNodes} nodes will be the seeds.
   */
  Population(long seed, GossipConfig config, int seedNodes) {
    this.mesh = new Simulation(seed, config);
    mesh.withoutTrace();
    mesh.network().topology(Topology.lan(seed));
    mesh.onEvent(this::onEvent);
    for (int number = 0; number < seedNodes; number++) {
      seeds.add(Simulation.endpointOf(host(number)));
    }
  }

  /** Returns a converged mesh whose nodes joined through node 0. */
  static Population joined(long seed, GossipConfig config, int nodes) {
    Population population = new Population(seed, config, 1);
    population.startMany(nodes);
    population.awaitAllUsable();
    return population;
  }

  Simulation mesh() {
    return mesh;
  }

  long nowNanos() {
    return mesh.nowNanos();
  }

  /** Returns the number of identities created so far. */
  int size() {
    return instances.size();
  }

  /**
   * Returns the latest instance of a node. Throws {@link IllegalStateException} if it was retired.
   */
  SimNode node(int number) {
    SimNode node = instances.get(number);
    if (node == null) {
      throw new IllegalStateException(host(number) + " was retired");
    }
    return node;
  }

  boolean isRunning(int number) {
    return running.get(number);
  }

  /** Returns the number of a node, or -1 if the id is unknown. */
  int number(NodeId id) {
    return numbers.getOrDefault(id, -1);
  }

  /** Returns the numbers of the running nodes in ascending order. */
  int[] running() {
    return running.stream().toArray();
  }

  /** Returns the next running node, wrapping around, or -1 if none is running. */
  int runningAfter(int number) {
    int next = running.nextSetBit(number + 1);
    return next >= 0 ? next : running.nextSetBit(0);
  }

  /** Returns true if the observer considers the subject usable. */
  boolean considersUsable(int observer, int subject) {
    return usable.get(observer).get(subject);
  }

  /** Runs an action periodically, starting after the delay {@code first}. */
  void every(Duration first, Duration period, Runnable action) {
    mesh.after(
        first,
        () -> {
          action.run();
          every(period, period, action);
        });
  }

  void watch(Watch watch) {
    List<Watch> more = new ArrayList<>(watches);
    more.add(watch);
    watches = List.copyOf(more);
  }

  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  void unwatch(Watch watch) {
    watches = watches.stream().filter(other -> other != watch).toList();
  }

  void startMany(int count) {
    for (int i = 0; i < count; i++) {
      startNew(seeds);
    }
  }

  /** Starts a new identity that joins through the given node, and returns its number. */
  int startNew(int seed) {
    return startNew(List.of(node(seed).endpoint()));
  }

  private int startNew(List<Endpoint> seedAddresses) {
    int number = instances.size();
    String host = host(number);
    SimNode node = mesh.start(host, Simulation.stateOf(host), seedAddresses);
    instances.add(node);
    numbers.put(node.id(), number);
    usable.add(new BitSet());
    running.set(number);
    return number;
  }

  /** Restarts a stopped node. */
  void restart(int number) {
    if (running.get(number)) {
      throw new IllegalStateException(host(number) + " is already running");
    }
    usable.get(number).clear();
    String host = host(number);
    instances.set(number, mesh.start(host, Simulation.stateOf(host), seeds));
    running.set(number);
  }

  /** Stops a node without notifying its peers. */
  void crash(int number) {
    if (!running.get(number)) {
      return;
    }
    mesh.crash(node(number));
    mutual -= partners(number);
    running.clear(number);
    for (Watch watch : watches) {
      watch.crashed(number);
    }
  }

  /** Crashes a node permanently and discards its state. */
  void retire(int number) {
    crash(number);
    mesh.forget(node(number));
    instances.set(number, null);
    usable.get(number).clear();
  }

  /** Returns the share of pairs of running nodes that consider each other usable. */
  double mutualShare() {
    long nodes = running.cardinality();
    return nodes < 2 ? 1 : mutual / (nodes * (nodes - 1) / 2.0);
  }

  /** Returns true if all running nodes consider each other usable. */
  boolean allUsable() {
    long nodes = running.cardinality();
    return mutual == nodes * (nodes - 1) / 2;
  }

  /**
   * Advances time until {@link #allUsable} holds. Throws {@link IllegalStateException} after five
   * minutes.
   */
  void awaitAllUsable() {
    for (long i = 0; i < JOIN_LIMIT.dividedBy(JOIN_STEP); i++) {
      if (allUsable()) {
        return;
      }
      mesh.run(JOIN_STEP);
    }
    throw new IllegalStateException(
        "seed %d: %d nodes did not converge within %s"
            .formatted(mesh.seed(), running.cardinality(), JOIN_LIMIT));
  }

  static String host(int number) {
    return "n" + number;
  }

  /** Counts the running nodes that are mutually usable with the given node. */
  private int partners(int number) {
    int count = 0;
    BitSet held = usable.get(number);
    for (int i = held.nextSetBit(0); i >= 0; i = held.nextSetBit(i + 1)) {
      if (running.get(i) && usable.get(i).get(number)) {
        count++;
      }
    }
    return count;
  }

  private void onEvent(SimNode node, SwimEvent event) {
    boolean enters = event instanceof SwimEvent.Joined;
    boolean leaves = event instanceof SwimEvent.Died || event instanceof SwimEvent.Departed;
    if (!enters && !leaves && watches.isEmpty()) {
      return;
    }
    int observer = number(node.id());
    int subject = event instanceof SwimEvent.OfMember about ? number(about.id()) : -1;
    if (observer < 0 || subject < 0 || !running.get(observer)) {
      return;
    }
    if (enters || leaves) {
      set(observer, subject, enters);
    }
    for (Watch watch : watches) {
      watch.onEvent(observer, subject, event);
    }
  }

  private void set(int observer, int subject, boolean value) {
    BitSet held = usable.get(observer);
    if (held.get(subject) != value) {
      held.set(subject, value);
      if (running.get(subject) && usable.get(subject).get(observer)) {
        mutual += value ? 1 : -1;
      }
    }
  }
}
