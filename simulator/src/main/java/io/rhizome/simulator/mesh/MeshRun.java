// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.graph.CurrentLinks;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.hop.NextHopSource;
import io.rhizome.simulator.link.Links;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.placement.SimModels;
import io.rhizome.simulator.request.Fabric;
import io.rhizome.simulator.routing.RandomStreams;
import io.rhizome.text.InputException;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of a mesh scenario. The same world, seed and choices give the same result. A run changes
 * nothing that it is given, so runs may go in parallel.
 */
public final class MeshRun {
  /** The daemon takes a link below 75 KB/s for thin. */
  private static final long THIN_BITS_PER_SECOND = 600_000;

  private static final int SEEDS = 3;
  private static final Duration STEP = Duration.ofSeconds(1);
  private static final double HOUR_NANOS = 3.6e12;

  final MeshWorld world;
  final MeshChoices choices;
  final Simulation simulation;
  final MeshWiring wiring;
  final Links links;
  final Fabric fabric;

  /** Null if the nodes choose their own paths. */
  final @Nullable HopNetwork hops;

  /** Is told each move that placement has completed. */
  BiConsumer<MeshNode, Move> onMoved = (node, move) -> {};

  private final MeshTimeline timeline;
  private final HistoryRecorder history;
  private final SplittableRandom works;
  private final RandomStreams streams;
  private final SplittableRandom entries;
  private final List<Machine> machines;
  private final Map<NodeId, Machine> byId = new LinkedHashMap<>();

  /** The latest instance of each machine that has started, by its number. */
  private final SortedMap<Integer, MeshNode> nodes = new TreeMap<>();

  private final List<List<Machine>> entryMachines = new ArrayList<>();
  private final SortedMap<String, MeshTransfers> transfers = new TreeMap<>();

  /** The number of faults that keep each machine down. */
  private final int[] crashes;

  /** The facts of each site, as of the last step. */
  private List<SiteFacts> facts;

  private long meteringChanges;
  private final List<Arrivals.Item> arrivals;
  private final RequestResult[] results;

  /** The number of requests in the warm-up, which come first. */
  private final int unmeasured;

  private int ended;
  private int starts;
  private double computeCost;
  private Map<String, Map<String, LinkState>> closedLinks = new TreeMap<>();
  private long closedSecond = -1;

  private MeshRun(
      MeshWorld world, long seed, MeshChoices choices, @Nullable NextHopSource nextHops) {
    this.world = world;
    this.choices = choices;
    simulation = new Simulation(seed, GossipConfig.defaults());
    simulation.withoutTrace();
    streams = new RandomStreams(seed);
    entries = streams.of("entries", 0);
    works = streams.of("works", 0);
    Graph graph = world.scenario().graph() == null ? null : world.graph(seed);
    timeline = new MeshTimeline(world, graph);
    try {
      timeline.check();
    } catch (IllegalArgumentException e) {
      throw new InputException(
          world
              .inputs()
              .locate()
              .apply(e.getMessage() + " (the graph is that of seed " + seed + ")"),
          e);
    }
    history = new HistoryRecorder(simulation, world);
    CurrentLinks current =
        graph == null
            ? null
            : new CurrentLinks(graph, simulation.queue(), world.warmUp().toNanos(), this::onChange);
    wiring = new MeshWiring(simulation, world, current, history);
    double jitter = world.scenario().latencies().jitter().value();
    Links.Settings settings =
        new Links.Settings(world.layout().sites().size(), jitter, world.scenario().retransmit());
    links =
        new Links(simulation.time(), simulation.queue(), wiring, settings, streams.of("links", 0));
    machines = world.layout().machines();
    machines.forEach(machine -> byId.put(SimNode.idOf(machine.host()), machine));
    // Hosts are numbered on first use, and must have the numbers of their machines.
    machines.forEach(machine -> simulation.network().number(machine.host()));
    simulation.network().jitter(jitter);
    world.layout().sites().forEach(site -> entryMachines.add(world.entries(site)));
    crashes = new int[machines.size()];
    facts = readFacts();
    arrivals = Arrivals.draw(world, streams);
    results = new RequestResult[arrivals.size()];
    unmeasured = (int) arrivals.stream().filter(item -> item.nanos() < 0).count();
    hops = nextHops == null ? null : new HopNetwork(this, nextHops, streams.of("next hops", 0));
    if (hops == null) {
      new DirectGossipPaths(this).carryGossip();
    }
    fabric =
        new Fabric(simulation.time(), simulation.queue(), hops == null ? links : hops, this::node);
    simulation.onEvent((observer, event) -> {
      if (event instanceof SwimEvent.Died died) {
        MeshNode node = node(observer.id());
        simulation.after(Duration.ZERO, () -> node.onDeath(died.id()));
      }
    });
  }

  /**
   * Returns a run without nodes, for an experiment that starts them, sends requests and advances
   * the time itself. The scenario's workload and timeline are not played.
   *
   * @param onMoved is told each move that placement has completed
   */
  public static MeshRun open(MeshWorld world, long seed, BiConsumer<MeshNode, Move> onMoved) {
    MeshRun run = new MeshRun(world, seed, MeshChoices.BUILT_IN, null);
    run.onMoved = onMoved;
    return run;
  }

  /** Returns the clock and the gossip of the run. */
  public Simulation simulation() {
    return simulation;
  }

  /** Returns the running nodes, in the order of their machines. */
  public List<MeshNode> nodes() {
    return nodes.values().stream().filter(MeshNode::isRunning).toList();
  }

  /** Starts a machine with an empty disk, which joins through the first nodes that are running. */
  public void join(Machine machine) {
    MeshNode node = create(machine, nodes().stream().limit(SEEDS).map(seed -> seed.machine));
    nodes.put(machine.number(), node);
    node.start();
  }

  /** Sends one request to a node now, from a client at its site. */
  public void send(MeshNode entry, String model, Consumer<RequestResult> ended) {
    long nanos = simulation.nowNanos() - world.warmUp().toNanos();
    Arrivals.Item item = Arrivals.drawRun(world, nanos, entry.machine.site(), model, 0, works);
    new MeshClient(this, -1, item, entry, ended).send();
  }

  /** Cuts the links between two groups of sites, until the returned action runs. */
  public Runnable cut(List<Location> sites, List<Location> others) {
    MeshWiring.Fault fault = new MeshWiring.Fault(new BitSet(), new BitSet(), 1);
    sites.forEach(site -> fault.sites().set(site.number()));
    others.forEach(site -> fault.others().set(site.number()));
    begin(fault);
    return () -> end(fault);
  }

  /** True if the link between the sites of two nodes is up. */
  public boolean isLinked(MeshNode one, MeshNode other) {
    return wiring.loss(one.site(), other.site()) < 1;
  }

  void begin(MeshWiring.Fault fault) {
    wiring.begin(fault);
    onChange();
  }

  void end(MeshWiring.Fault fault) {
    wiring.end(fault);
    onChange();
  }

  /** Lets the messages meet a change of the links, or a crash. */
  private void onChange() {
    history.onChange();
    links.onChange();
    if (hops != null) {
      hops.onChange();
    }
  }

  /**
   * Runs the warm-up and the workload, and waits for the last request.
   *
   * @param progress is told the share of the virtual time that has passed, once a virtual second
   * @throws IllegalArgumentException if policy names a router that the choices lack
   */
  public static MeshResult run(
      MeshWorld world, long seed, MeshChoices choices, DoubleConsumer progress) {
    return run(world, seed, choices, null, progress);
  }

  /**
   * Runs with next-hop routers in place of the nodes' own paths, unless {@code nextHops} is null.
   */
  public static MeshResult run(
      MeshWorld world,
      long seed,
      MeshChoices choices,
      @Nullable NextHopSource nextHops,
      DoubleConsumer progress) {
    world.inputs().policy().check(choices.routers());
    return new MeshRun(world, seed, choices, nextHops).run(progress);
  }

  /** Runs with the built-in routers, as the policy documents say. */
  public static MeshResult run(MeshWorld world, long seed) {
    return run(world, seed, MeshChoices.BUILT_IN, share -> {});
  }

  private MeshResult run(DoubleConsumer progress) {
    startMesh();
    long startNanos = world.warmUp().toNanos();
    long endNanos = startNanos + world.duration().toNanos();
    Runnable report = () -> progress.accept((double) simulation.nowNanos() / endNanos);
    if (!world.scenario().loadAge().isZero()) {
      renewReports();
    }
    advanceTo(world.scenario().warmUp().toNanos(), report);
    scheduleArrival(0);
    advanceTo(startNanos, report);
    wiring.resetCounts();
    computeCost = 0;
    timeline.schedule(this);
    history.sampleQueues(this);
    advanceTo(endNanos, report);
    while (ended < results.length) {
      simulation.run(STEP);
    }
    List<RequestResult> measured =
        Stream.of(results).filter(result -> result.arrivedNanos() >= 0).toList();
    return new MeshResult(
        measured, linkTotals(), computeCost, simulation.events(), history.history());
  }

  private void renewReports() {
    nodes.values().forEach(MeshNode::renewReports);
    simulation.after(world.scenario().loadAge(), this::renewReports);
  }

  private void startMesh() {
    machines.forEach(
        machine -> nodes.put(machine.number(), create(machine, seedsOf(machine.site()))));
    nodes.values().forEach(MeshNode::start);
    world.modelNames().forEach(this::push);
  }

  private MeshNode create(Machine machine, Stream<Machine> known) {
    List<Endpoint> seeds =
        known
            .filter(seed -> !seed.equals(machine))
            .map(seed -> Simulation.endpointOf(seed.host()))
            .toList();
    return new MeshNode(this, machine, seeds, streams.of("node", starts++));
  }

  /** In a graph, a node joins through its own site and its neighbours. */
  private Stream<Machine> seedsOf(Location site) {
    return world.scenario().graph() == null
        ? machines.stream().limit(SEEDS)
        : Stream.concat(Stream.of(site), wiring.neighbours(site).stream())
            .map(near -> world.layout().machinesOf(near).get(0));
  }

  /** True if a node of a site is running. */
  boolean isUp(Location site) {
    return world.layout().machinesOf(site).stream()
        .anyMatch(machine -> crashes[machine.number()] == 0);
  }

  /**
   * Gives a model to its holders. Without any, the first node stores a model that a Placement
   * places, and all nodes load another.
   */
  private void push(String model) {
    List<String> holders = world.model(model).holders();
    MeshNode first = node(machines.get(0));
    if (holders.isEmpty() && first.policy.rule(model).filter(r -> !r.protects()).isPresent()) {
      first.models.store(List.of(model));
      return;
    }
    for (Machine machine :
        holders.isEmpty() ? machines : world.layout().selectMachines("models", holders)) {
      if (machine.site().tier().workers() > 0) {
        node(machine).models.store(List.of(model));
        node(machine).loadByHand(model);
      }
    }
  }

  private void advanceTo(long nanos, Runnable afterStep) {
    while (simulation.nowNanos() < nanos) {
      long step = Math.min(STEP.toNanos(), nanos - simulation.nowNanos());
      simulation.run(Duration.ofNanos(step));
      computeCost += pricePerHour() * step / HOUR_NANOS;
      List<List<String>> metered = meteredByPolicy();
      facts = readFacts();
      meteringChanges += metered.equals(meteredByPolicy()) ? 0 : 1;
      afterStep.run();
    }
  }

  private double pricePerHour() {
    return facts.stream().mapToDouble(SiteFacts::pricePerHour).sum()
        + nodes.values().stream()
            .filter(node -> node.isRunning() && node.models.loaded() > 0)
            .mapToDouble(node -> node.machine.site().tier().pricePerHour())
            .sum();
  }

  private void scheduleArrival(int number) {
    if (number < arrivals.size()) {
      long nanos = world.warmUp().toNanos() + arrivals.get(number).nanos();
      simulation.queue().at(nanos, () -> sendArrival(number));
    }
  }

  /** Sends a request to a random node of its entry site, and to a running one if there is any. */
  private void sendArrival(int number) {
    Arrivals.Item item = arrivals.get(number);
    List<Machine> candidates = entryMachines.get(item.site().number());
    int drawn = entries.nextInt(candidates.size());
    MeshNode entry = node(candidates.get(drawn));
    for (int i = 1; i < candidates.size() && !entry.isRunning(); i++) {
      entry = node(candidates.get((drawn + i) % candidates.size()));
    }
    Consumer<RequestResult> keep =
        result -> {
          results[number] = result;
          history.onEnded(result);
          ended++;
        };
    MeshClient client = new MeshClient(this, number - unmeasured, item, entry, keep);
    // An attempt may go on after its deadline, or after a faster one has answered.
    client.cargo.watchBytes(total -> {
      if (results[number] != null) {
        results[number] = results[number].withTotalBytes(total);
      }
    });
    client.send();
    scheduleArrival(number + 1);
  }

  private List<LinkTotal> linkTotals() {
    List<LinkTotal> totals = new ArrayList<>();
    for (Location from : world.layout().sites()) {
      for (Location to : world.layout().sites()) {
        double price = link(from, to).pricePerGb();
        LinkTotal total = wiring.total(from, to, price > 0 ? price : from.tier().pricePerGb());
        if (total.bytes() > 0 || total.losses() > 0) {
          totals.add(total);
        }
      }
    }
    return List.copyOf(totals);
  }

  /** Stops a machine without notice. */
  public void crash(Machine machine) {
    if (crashes[machine.number()]++ == 0) {
      node(machine).crash();
      transfers.values().forEach(model -> model.onCrash(node(machine).id()));
      onChange();
    }
  }

  /** Starts a machine with the files that it had, and loads the models that it served. */
  void restart(Machine machine) {
    if (--crashes[machine.number()] > 0) {
      return;
    }
    SimModels before = node(machine).models;
    MeshNode node = create(machine, seedsOf(machine.site()));
    nodes.put(machine.number(), node);
    node.start();
    node.models.store(before.resident().stream().map(Residency::model).toList());
    for (Residency held : before.resident()) {
      if (before.isPinned(held.model())) {
        node.models.pin(held.model());
      }
      node.bring(held.model(), held.state(), error -> {});
    }
    transfers.values().forEach(model -> model.onRestart(node.id()));
  }

  Machine machine(NodeId id) {
    return Objects.requireNonNull(byId.get(id));
  }

  MeshNode node(Machine machine) {
    return Objects.requireNonNull(nodes.get(machine.number()));
  }

  MeshNode node(NodeId id) {
    return node(machine(id));
  }

  MeshTransfers transfers(String model) {
    return transfers.computeIfAbsent(
        model, name -> new MeshTransfers(this, name, streams.of(name, 0).nextLong()));
  }

  LocalTime timeOfDay() {
    return world.timeOfDay(simulation.nowNanos() - world.warmUp().toNanos());
  }

  private List<SiteFacts> readFacts() {
    SimulatedPolicy policy = world.inputs().policy();
    return world.layout().sites().stream()
        .map(site -> policy.site(site.name(), timeOfDay(), to -> wiring.exchangedBytes(site, to)))
        .toList();
  }

  SiteFacts facts(Location site) {
    return facts.get(site.number());
  }

  SiteFacts.Link link(Location from, Location to) {
    return from.number() == to.number()
        ? SiteFacts.Link.FREE
        : SiteFacts.between(from.name(), facts(from), to.name(), facts(to));
  }

  Map<String, LinkState> avoidedLinks(Location site) {
    SimulatedPolicy policy = world.inputs().policy();
    return policy.avoidedLinks(site.name(), timeOfDay(), to -> wiring.exchangedBytes(site, to));
  }

  /** Returns the avoided links of the sites that have any. All nodes share each second's result. */
  Map<String, Map<String, LinkState>> closedLinks() {
    long second = Duration.ofNanos(simulation.nowNanos()).toSeconds();
    if (second != closedSecond) {
      closedSecond = second;
      closedLinks = new TreeMap<>();
      world.layout().sites().forEach(site -> closedLinks.put(site.name(), avoidedLinks(site)));
      closedLinks.values().removeIf(Map::isEmpty);
    }
    return closedLinks;
  }

  /** Returns true if the link is priced, capped or thin. */
  boolean isMetered(Location one, Location other) {
    return one.number() != other.number()
        && (link(one, other).isMetered()
            || Math.min(one.bitsPerSecond(), other.bitsPerSecond()) < THIN_BITS_PER_SECOND);
  }

  /** Returns, for each site, the sites to which its link is priced or capped. */
  private List<List<String>> meteredByPolicy() {
    List<Location> sites = world.layout().sites();
    return sites.stream()
        .map(site ->
            facts(site).links().isEmpty() && !facts(site).uplink().isMetered()
                ? List.<String>of()
                : sites.stream()
                    .filter(to -> link(site, to).isMetered())
                    .map(Location::name)
                    .toList())
        .toList();
  }

  /** Returns how often the set of metered links has changed. */
  long meteringChanges() {
    return meteringChanges;
  }
}
