// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.simulator.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A simulated mesh whose nodes gossip and place models. Each region is one site. */
final class SimPlacementMesh {
  static final int NODES = 20;

  private static final long LOCAL_LATENCY_NANOS = 250_000;
  private static final long REMOTE_LATENCY_NANOS = 40_000_000;
  private static final int SEEDS = 3;

  final Simulation simulation;
  final Random random;
  final SimPlacementPolicy policy = new SimPlacementPolicy();

  /** The models that kill their node at the end of a move. */
  final Set<String> crashing = new TreeSet<>();

  private final int memorySlots;
  private final Map<NodeId, SimPlacementNode> running = new LinkedHashMap<>();
  private final List<String> regionsByHost = new ArrayList<>();
  private int moves;
  private int unsafeUnloads;

  /**
   * Starts {@link #NODES} nodes, assigned to the regions round-robin, and lets them find each
   * other.
   */
  SimPlacementMesh(long seed, int memorySlots, String... regions) {
    this.memorySlots = memorySlots;
    simulation = new Simulation(seed, GossipConfig.defaults());
    random = new Random(seed);
    simulation.withoutTrace();
    simulation
        .network()
        .topology(
            (one, other) ->
                regionsByHost.get(one).equals(regionsByHost.get(other))
                    ? LOCAL_LATENCY_NANOS
                    : REMOTE_LATENCY_NANOS);
    for (int i = 0; i < NODES; i++) {
      start(regions[i % regions.length]);
    }
    simulation.run(Duration.ofSeconds(30));
  }

  static List<String> modelNames(int count) {
    return IntStream.range(0, count).mapToObj(number -> "model-" + number).toList();
  }

  /** Starts a node with a new identity and an empty disk. */
  void start(String region) {
    String host = "s" + simulation.seed() + "n" + regionsByHost.size();
    regionsByHost.add(region);
    policy.enrollNode();
    List<Endpoint> seeds =
        nodes().stream().limit(SEEDS).map(node -> node.gossip.endpoint()).toList();
    SimPlacementNode node = new SimPlacementNode(this, host, region, memorySlots, seeds);
    running.put(node.gossip.id(), node);
  }

  void kill(SimPlacementNode node) {
    running.remove(node.gossip.id());
    simulation.forget(node.gossip);
  }

  long nowNanos() {
    return simulation.nowNanos();
  }

  List<SimPlacementNode> nodes() {
    return List.copyOf(running.values());
  }

  List<SimPlacementNode> nodes(String region) {
    return running.values().stream().filter(node -> node.region.equals(region)).toList();
  }

  Optional<SimPlacementNode> node(NodeId id) {
    return Optional.ofNullable(running.get(id));
  }

  /** The number of warm copies of a model on these nodes. */
  static int copies(String model, List<SimPlacementNode> nodes) {
    return (int)
        nodes.stream().filter(node -> node.models.is(model, Residency.State.READY)).count();
  }

  /** Runs until the condition holds and returns the seconds that passed. Fails after 15 minutes. */
  double secondsUntil(String description, BooleanSupplier condition) {
    long began = nowNanos();
    if (!simulation.runUntil(Duration.ofMinutes(15), condition)) {
      throw new IllegalStateException(
          "seed " + simulation.seed() + ": timed out waiting until " + description);
    }
    return (nowNanos() - began) / 1e9;
  }

  /**
   * Runs until each model has exactly the given number of warm copies. Returns the elapsed seconds.
   */
  double secondsUntilCopies(List<String> models, int count) {
    return secondsUntil(
        "each model has " + count + " copies",
        () -> models.stream().allMatch(model -> copies(model, nodes()) == count));
  }

  /** Delivers a message after the link's delay, unless it is lost or its receiver has died. */
  void send(SimPlacementNode from, SimPlacementNode to, Runnable delivery) {
    delayNanos(from, to)
        .ifPresent(
            nanos ->
                simulation.after(
                    Duration.ofNanos(nanos),
                    () -> {
                      if (to.gossip.isRunning()) {
                        delivery.run();
                      }
                    }));
  }

  Stream<SimPlacementNode> reachableFrom(SimPlacementNode from) {
    return running.values().stream().filter(to -> delayNanos(from, to).isPresent());
  }

  private OptionalLong delayNanos(SimPlacementNode from, SimPlacementNode to) {
    return from == to
        ? OptionalLong.of(0)
        : simulation.network().delayNanos(from.gossip.host(), to.gossip.host());
  }

  void onMoved(SimPlacementNode node, Move move) {
    moves++;

    String model = move.key().model();
    if (crashing.contains(model)) {
      kill(node);
      return;
    }
    if (move.action() == Move.Action.UNLOAD
        && copies(model, reachableFrom(node).toList())
            < policy.rule(model).orElseThrow().minimum()) {
      unsafeUnloads++;
    }
  }

  int moves() {
    return moves;
  }

  /** The number of unloads that left fewer than the minimum on their side of a partition. */
  int unsafeUnloads() {
    return unsafeUnloads;
  }
}
