// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.scheduler.resilience.Resilience;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.SimProcessor;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.mesh.MeshLinks.Traffic;
import io.rhizome.simulator.placement.SimModels;
import io.rhizome.simulator.placement.SimPlacementDriver;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.simulator.scenario.TierSetup;
import java.time.Duration;
import java.time.LocalTime;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A node of a simulated mesh, from its start to its crash. A restart creates a new instance. */
final class MeshNode implements SimPlacementDriver.Host, NodePolicy.Host, SiteLinks {
  private static final Duration TICK = Duration.ofMillis(250);

  /** The usual size of a report or an answer of placement. */
  private static final int REPORT_BYTES = 200;

  final MeshRun run;
  final Machine machine;
  final SimModels models;
  final NodePolicy policy;
  final SimPlacementDriver placement;
  final SplittableRandom random;
  final Resilience resilience = Resilience.defaults();

  /** The requests that this node works on, the oldest first. */
  final Set<MeshRequest> open = new LinkedHashSet<>();

  private final NodeState state;
  private final SimNode gossip;
  private final PrefixIndex prefixes = new PrefixIndex();

  /** The domain of each language model, and that of the workers under the empty name. */
  private final SortedMap<String, MeshDomain> domains = new TreeMap<>();

  private final SimProcessor processor;
  private final boolean placing;
  private List<Residency> resident = List.of();

  MeshNode(MeshRun run, Machine machine, List<Endpoint> seeds, SplittableRandom random) {
    this.run = run;
    this.machine = machine;
    this.random = random;
    state = Simulation.stateOf(machine.host()).withLabels(labels(machine));
    gossip = run.simulation.start(machine.host(), state, seeds);
    policy = run.world.inputs().policy().open(run.choices.routers(), this);
    PlacementPolicy rules = run.choices.placement().apply(policy);
    TierSetup tier = machine.site().tier();
    processor =
        new SimProcessor(
            run.simulation.time(), run.simulation.queue(), tier.processing().toNanos());
    models =
        new SimModels(
            run.simulation,
            rules,
            tier.workers(),
            tier.memory().bytes(),
            this::costs,
            this::publish);
    placement = new SimPlacementDriver(run.simulation, this, models, rules);
    placing = run.world.modelNames().stream().anyMatch(model -> rules.rule(model).isPresent());
  }

  private static SortedMap<String, String> labels(Machine machine) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", machine.name());
    labels.put("site", machine.site().name());
    labels.put("tier", machine.site().setup().tier());
    labels.put("region", machine.site().setup().region());
    labels.values().removeIf(String::isEmpty);
    return labels;
  }

  /** Starts the periodic work. The run must be able to find this node. */
  void start() {
    gossip.setLinks(this);
    placement.start(Duration.ofMillis(random.nextInt(1_000)));
    tick();
  }

  private void tick() {
    if (isRunning()) {
      policy.avoid(run.avoidedLinks(machine.site()), run.closedLinks());
      domains.forEach((model, domain) -> domain.tick(model));
      run.simulation.after(TICK, this::tick);
    }
  }

  private SimModels.Costs costs(String model) {
    ModelSetup setup = run.world.model(model);
    long bytes = setup.size().bytes();
    return new SimModels.Costs(
        new ModelProfile(SimModels.ENGINE, bytes, bytes, true), 0, setup.load().toNanos());
  }

  private void publish(List<Residency> held) {
    resident = held;
    if (isRunning()) {
      gossip.publish(new NodeState(state.mesh(), state.api(), state.labels(), held));
    }
  }

  NodeId id() {
    return gossip.id();
  }

  boolean isRunning() {
    return gossip.isRunning();
  }

  void crash() {
    run.simulation.crash(gossip);
    List.copyOf(open).forEach(MeshRequest::onCrash);
  }

  /** Breaks the calls to a peer that gossip has declared dead. */
  void onDeath(NodeId peer) {
    List.copyOf(open).forEach(request -> request.onDeath(peer));
  }

  /** Returns the domain of a model; that of the workers for the empty name. */
  MeshDomain domain(String model) {
    ModelSetup.Engine engine = model.isEmpty() ? null : run.world.model(model).engine();
    return engine == null
        ? domains.computeIfAbsent(
            "",
            none ->
                new MeshDomain(
                    this,
                    machine.site().tier().admission()
                        ? new WorkerRunner(this)
                        : new QueueRunner(this)))
        : domains.computeIfAbsent(
            model, name -> new MeshDomain(this, new EngineRunner(this, prefixes, name, engine)));
  }

  /** Handles a message that has arrived, after the node's own work on it. */
  void process(Runnable handler) {
    processor.process(ifRunning(handler));
  }

  void renewReports() {
    domains.values().forEach(MeshDomain::renewReport);
  }

  /** Fetches, loads and pins a model. */
  void loadByHand(String model) {
    if (isRunning() && machine.site().tier().workers() > 0) {
      models.pin(model);
      bring(model, Residency.State.READY, error -> {});
    }
  }

  /** Brings a copy into a state, after a download if the files are missing. */
  void bring(String model, Residency.State wanted, Consumer<@Nullable String> ended) {
    if (models.has(model)) {
      models.change(model, wanted, () -> false, ended);
      return;
    }
    run.transfers(model)
        .fetch(
            id(),
            error -> {
              if (error != null) {
                ended.accept(error);
                return;
              }
              if (!models.has(model)) {
                models.store(List.of(model));
              }
              bring(model, wanted, ended);
            });
  }

  /** Returns the relays of the best permitted path to a peer; empty if there is no path. */
  Optional<List<NodeId>> relays(NodeId to, Predicate<NodeId> mayPass) {
    return run.hops == null && !to.equals(id())
        ? policy.paths().relays(to, mayPass)
        : Optional.of(List.of());
  }

  /** Sends a message on the best permitted path. It is dropped if that fails. */
  void send(NodeId to, Predicate<NodeId> mayPass, MeshPath.Message message) {
    relays(to, mayPass).ifPresent(relays -> MeshPath.of(this, relays, to).send(message));
  }

  @Override
  public void after(long nanos, Runnable action) {
    run.simulation.queue().at(nowNanos() + nanos, ifRunning(action));
  }

  @Override
  public void echo(
      List<NodeId> relays,
      NodeId peer,
      long bytes,
      BooleanSupplier wanted,
      Runnable answered,
      Runnable refused) {
    MeshPath path = MeshPath.of(this, relays, peer);
    MeshPath.Message answer = MeshPath.Message.of(Traffic.PING, bytes, ifRunning(answered));
    path.send(
        new MeshPath.Message(
            Traffic.PING,
            bytes,
            wanted,
            size -> {},
            sites -> path.reversed().send(answer),
            ifRunning(refused)));
  }

  /** Returns an action that does nothing once this node has crashed. */
  Runnable ifRunning(Runnable action) {
    return () -> {
      if (isRunning()) {
        action.run();
      }
    };
  }

  @Override
  public long nowNanos() {
    return run.simulation.nowNanos();
  }

  @Override
  public LocalTime timeOfDay() {
    return run.timeOfDay();
  }

  @Override
  public List<Residency> resident() {
    return resident;
  }

  @Override
  public MembershipView membership() {
    return gossip.view();
  }

  @Override
  public Place place(Member member) {
    return policy.place(member);
  }

  @Override
  public SiteFacts site(String name) {
    return run.world.layout().find(name).map(run::facts).orElse(SiteFacts.NONE);
  }

  @Override
  public String siteOf(NodeId node) {
    return run.machine(node).site().name();
  }

  @Override
  public boolean isMetered(NodeId peer) {
    Location there = run.machine(peer).site();
    return run.isMetered(machine.site(), there);
  }

  @Override
  public OptionalLong version() {
    return OptionalLong.of(run.meteringChanges());
  }

  @Override
  public boolean isPlacing() {
    return placing && isRunning();
  }

  @Override
  public void send(NodeId to, Consumer<SimPlacementDriver> arrival) {
    send(
        to,
        relay -> true,
        MeshPath.Message.of(
            Traffic.CONTROL, REPORT_BYTES, () -> arrival.accept(run.node(to).placement)));
  }

  @Override
  public double serviceSeconds(String model) {
    TierSetup tier = machine.site().tier();
    ModelSetup setup = run.world.model(model);
    return setup.engine() == null
        ? run.world.serviceNanos(setup) / 1e9 / tier.speed()
        : domain(model).runner.load().serviceNanos() / 1e9 * tier.workers();
  }

  @Override
  public void move(Move intent, Residency.State wanted, Consumer<@Nullable String> ended) {
    bring(intent.key().model(), wanted, ended);
  }
}
