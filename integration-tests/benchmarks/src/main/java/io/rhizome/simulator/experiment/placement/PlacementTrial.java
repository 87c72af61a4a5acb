// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.mesh.MeshInputs;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.mesh.MeshNode;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.routing.RandomStreams;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.ScenarioReader;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Steers and watches a simulated mesh whose placement rules change while it runs. */
final class PlacementTrial {
  static final int NODES = 20;

  /** The machines that may replace nodes: one every 15 s for an hour. */
  private static final int SPARES = 240;

  /** A model has 20 MB, and a machine has memory for so many. */
  private static final String SCENARIO =
      """
      kind: mesh
      warmUp: 0s
      latencies: {rtt: 80ms, jitter: 20%%}
      workload: {rate: 0, warmUp: 0s}
      tiers: {edge: {memory: %dMB}}
      sites: %s
      models: %s
      """;

  private static final Duration RETRY = Duration.ofMillis(100);

  final MeshRun run;
  final Simulation simulation;
  final Random random;
  final SimPlacementPolicy policy = new SimPlacementPolicy();
  final List<Location> sites;

  /** The models that kill their node at the end of a move. */
  final Set<String> crashing = new TreeSet<>();

  private final Deque<Machine> spares;
  private final List<Answer> answers = new ArrayList<>();
  private int sent;
  private int moves;
  private int unsafeUnloads;

  /**
   * An answered request.
   *
   * @param hit true if its first attempt found the model in memory
   */
  record Answer(String model, long sentNanos, long latencyNanos, boolean hit) {}

  /** Starts {@link #NODES} nodes at sites that are 80 ms apart, and lets them find each other. */
  PlacementTrial(long seed, int siteCount, int memorySlots, List<String> models) {
    List<String> siteSetups =
        IntStream.range(0, siteCount)
            .mapToObj(i ->
                "{name: s%d, region: s%d, nodes: %d}"
                    .formatted(i, i, siteCount == 1 ? NODES + SPARES : NODES / siteCount))
            .toList();
    List<String> modelSetups =
        models.stream().map("{name: %s, size: 20MB, load: 100ms}"::formatted).toList();
    MeshScenario scenario =
        (MeshScenario)
            ScenarioReader.read(
                "placement", SCENARIO.formatted(20 * memorySlots, siteSetups, modelSetups));
    MeshInputs inputs =
        new MeshInputs(
            List.of(),
            Graph.EMPTY,
            List.of(),
            List.of(),
            Collections.emptyMap(),
            policy,
            message -> message);
    MeshWorld world = new MeshWorld(scenario, inputs, models.size());
    run = MeshRun.open(world, seed, this::onMoved);
    simulation = run.simulation();
    random = new Random(seed);
    sites = world.layout().sites();
    spares = new ArrayDeque<>(world.layout().machines());
    for (int i = 0; i < NODES; i++) {
      startNode();
    }
    simulation.run(Duration.ofSeconds(30));
  }

  static List<String> modelNames(int count) {
    return IntStream.range(0, count).mapToObj(number -> "model-" + number).toList();
  }

  /** Starts a node with a new identity and an empty disk. */
  void startNode() {
    policy.enrollNode();
    run.join(spares.remove());
  }

  List<MeshNode> nodes() {
    return run.nodes();
  }

  List<MeshNode> nodes(int site) {
    return nodes().stream().filter(node -> node.site() == site).toList();
  }

  /** Returns the number of warm copies of a model on these nodes. */
  static int copies(String model, List<MeshNode> nodes) {
    return (int)
        nodes.stream().filter(node -> node.models.is(model, Residency.State.READY)).count();
  }

  /** Runs until the condition holds and returns the seconds that passed. Fails after 15 minutes. */
  double secondsUntil(String description, BooleanSupplier condition) {
    long began = simulation.nowNanos();
    if (!simulation.runUntil(Duration.ofMinutes(15), condition)) {
      throw new IllegalStateException(
          "seed " + simulation.seed() + ": timed out waiting until " + description);
    }
    return (simulation.nowNanos() - began) / 1e9;
  }

  /** Runs until each model has exactly so many warm copies. Returns the elapsed seconds. */
  double secondsUntilCopies(List<String> models, int count) {
    return secondsUntil(
        "each model has " + count + " copies",
        () -> models.stream().allMatch(model -> copies(model, nodes()) == count));
  }

  /** Sends Poisson traffic from a site, starting now, for the given duration. */
  void offer(int site, double perSecond, Duration duration, Supplier<String> models) {
    Duration gap = Duration.ofNanos((long) (RandomStreams.exponential(random) * 1e9 / perSecond));
    if (gap.compareTo(duration) < 0) {
      simulation.after(
          gap,
          () -> {
            send(site, models.get());
            offer(site, perSecond, duration.minus(gap), models);
          });
    }
  }

  /** Sends one request through a random node of a site, and repeats it until it is answered. */
  void send(int site, String model) {
    sent++;
    attempt(site, model, simulation.nowNanos());
  }

  private void attempt(int site, String model, long sentNanos) {
    boolean first = simulation.nowNanos() == sentNanos;
    run.send(
        nodes(site).get(random.nextInt(nodes(site).size())),
        model,
        result -> {
          if (result.isAnswered()) {
            answers.add(
                new Answer(
                    model, sentNanos, simulation.nowNanos() - sentNanos, first && !result.cold()));
          } else {
            simulation.after(RETRY, () -> attempt(site, model, sentNanos));
          }
        });
  }

  /** Waits for all answers and returns the answers to the requests sent in the given period. */
  List<Answer> answers(long fromNanos, Duration period) {
    long untilNanos = fromNanos + period.toNanos();
    secondsUntil(
        "all requests are answered",
        () -> simulation.nowNanos() >= untilNanos && answers.size() == sent);
    return answers.stream()
        .filter(answer -> answer.sentNanos() >= fromNanos && answer.sentNanos() < untilNanos)
        .toList();
  }

  private void onMoved(MeshNode node, Move move) {
    if (move.action() == Move.Action.FETCH) {
      return;
    }
    moves++;
    String model = move.key().model();
    if (crashing.contains(model)) {
      run.crash(node.machine);
    } else if (move.action() == Move.Action.UNLOAD
        && copies(model, nodes().stream().filter(other -> run.isLinked(node, other)).toList())
            < policy.rule(model).orElseThrow().minimum()) {
      unsafeUnloads++;
    }
  }

  int moves() {
    return moves;
  }

  /**
   * Returns the number of unloads that left fewer than the minimum on their side of a partition.
   */
  int unsafeUnloads() {
    return unsafeUnloads;
  }
}
