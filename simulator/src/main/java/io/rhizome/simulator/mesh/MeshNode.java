// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Trail;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.placement.SimModels;
import io.rhizome.simulator.placement.SimPlacementDriver;
import io.rhizome.simulator.request.EngineRunner;
import io.rhizome.simulator.request.LoadDomain;
import io.rhizome.simulator.request.ModelRunner;
import io.rhizome.simulator.request.NodePath;
import io.rhizome.simulator.request.NodePaths;
import io.rhizome.simulator.request.QueueRunner;
import io.rhizome.simulator.request.RequestNode;
import io.rhizome.simulator.request.WorkerRunner;
import io.rhizome.simulator.request.Workers;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.simulator.scenario.TierSetup;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A node of a simulated mesh, from its start to its crash. A restart creates a new instance. */
public final class MeshNode extends RequestNode
    implements SimPlacementDriver.Host, NodePolicy.Host, SiteLinks {
  private static final Duration TICK = Duration.ofMillis(250);

  /** The usual size of a report or an answer of placement. */
  private static final int REPORT_BYTES = 200;

  public final Machine machine;
  public final SimModels models;
  public final SimPlacementDriver placement;
  final MeshRun run;
  final NodePolicy policy;
  private final NodeState state;
  private final SimNode gossip;
  private final PrefixIndex prefixes = new PrefixIndex();

  /** The domain of each language model, and that of the workers under the empty name. */
  private final SortedMap<String, LoadDomain> domains = new TreeMap<>();

  private final int placementDelayMillis;
  private boolean placing;
  private List<Residency> resident = List.of();

  MeshNode(MeshRun run, Machine machine, List<Endpoint> seeds, SplittableRandom random) {
    super(
        run.fabric, machine.site().number(), machine.site().tier().processing().toNanos(), random);
    this.run = run;
    this.machine = machine;
    placementDelayMillis = random.nextInt(1_000);
    state = Simulation.stateOf(machine.host()).withLabels(labels(machine));
    gossip = run.simulation.start(machine.host(), state, seeds);
    policy = run.world.inputs().policy().open(run.choices.routers(), this);
    PlacementPolicy rules = run.choices.placement().apply(policy);
    TierSetup tier = machine.site().tier();

    models =
        new SimModels(
            run.simulation,
            rules,
            tier.workers(),
            tier.memory().bytes(),
            this::costs,
            this::publish);
    placement = new SimPlacementDriver(run.simulation, this, models, rules);
    placing =
        run.world.inputs().policy().changes()
            || run.world.modelNames().stream().anyMatch(model -> rules.rule(model).isPresent());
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
    placement.start(Duration.ofMillis(placementDelayMillis));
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
        new ModelProfile(SimModels.ENGINE, bytes, bytes, true), setup.load().toNanos());
  }

  private void publish(List<Residency> held) {
    resident = held;
    if (isRunning()) {
      gossip.publish(new NodeState(state.mesh(), state.api(), state.labels(), held));
    }
  }

  @Override
  public NodeId id() {
    return gossip.id();
  }

  @Override
  public boolean isRunning() {
    return gossip.isRunning();
  }

  void crash() {
    run.simulation.crash(gossip);
    resetRequests();
  }

  /** Stops placement on this node for good. Gossip keeps running. */
  public void hangPlacement() {
    placing = false;
  }

  @Override
  protected LoadDomain domain(String model) {
    ModelSetup.Engine engine = model.isEmpty() ? null : run.world.model(model).engine();
    return domains.computeIfAbsent(
        engine == null ? "" : model,
        name ->
            new LoadDomain(
                this,
                createRunner(name, engine),
                new Routing(engine != null),
                run.world.scenario().loadAge().toNanos()));
  }

  private ModelRunner createRunner(String model, ModelSetup.@Nullable Engine engine) {
    TierSetup tier = machine.site().tier();
    if (engine != null) {
      return new EngineRunner(
          this, prefixes, model, engine.on(tier.speed()), engine.queue(), tier.workers());
    }
    Workers workers =
        new Workers(
            run.simulation.time(),
            run.simulation.queue(),
            Math.max(1, tier.workers()),
            tier.speed());
    return tier.admission()
        ? new WorkerRunner(this, workers, tier.queue())
        : new QueueRunner(this, workers, tier.queue(), 0);
  }

  /** The routers that policy selects, or the one that the run has chosen. */
  private final class Routing implements LoadDomain.Routing {
    private final boolean engine;
    private final @Nullable Router chosen;
    private long membersVersion = -1;

    Routing(boolean engine) {
      Supplier<Router> source = run.choices.router();
      this.engine = engine;
      this.chosen = source == null ? null : source.get();
    }

    @Override
    public Router router(Request request) {
      return chosen == null ? policy.router(request, engine) : chosen;
    }

    @Override
    public List<Router> routers() {
      return chosen == null ? policy.routers(engine) : List.of(chosen);
    }

    @Override
    public ClusterView view(LoadDomain domain, Request request) {
      MembershipView members = membership();
      if (members.version() != membersVersion) {
        membersVersion = members.version();
        domain.peers.retain(members.members().keySet());
      }
      return policy.view(domain.peers, domain.runner::load, request);
    }
  }

  @Override
  protected RequestNode.Limits limits(Request request) {
    return policy.limits(request);
  }

  @Override
  protected @Nullable NodePaths paths() {
    return run.hops == null ? policy.paths() : null;
  }

  @Override
  protected boolean isLoaded(String model) {
    return models.is(model, Residency.State.READY);
  }

  @Override
  protected void load(String model, Runnable ended) {
    if (models.has(model)) {
      bring(model, Residency.State.READY, error -> ended.run());
    } else {
      after(0, ended);
    }
  }

  @Override
  protected void onOffered(Request request) {
    models.countRequest(request.model());
  }

  @Override
  protected void onRan(String model, long nanos) {
    placement.countRun(model, nanos);
  }

  /** Returns the requests that wait for the node's workers and engines. */
  int waitingRequests() {
    return domains.values().stream().mapToInt(domain -> domain.runner.waiting()).sum();
  }

  void renewReports() {
    domains.values().forEach(LoadDomain::renewReport);
  }

  /** Fetches, loads and pins a model. */
  void loadByHand(String model) {
    if (isRunning() && machine.site().tier().workers() > 0) {
      models.pin(model);
      bring(model, Residency.State.READY, error -> {});
    }
  }

  /** Brings a copy into a state, after a download if the files are missing. */
  public void bring(String model, Residency.State wanted, Consumer<@Nullable String> ended) {
    if (models.has(model)) {
      models.change(model, wanted, ended);
      return;
    }
    run.transfers(model)
        .fetch(
            id(),
            error -> {
              if (error != null || (models.isFull() && !models.has(model))) {
                ended.accept(Objects.requireNonNullElse(error, "the store is full"));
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
    NodePaths own = paths();
    return own != null && !to.equals(id()) ? own.relays(to, mayPass) : Optional.of(List.of());
  }

  /** Sends a message on the best permitted path. It is dropped if that fails. */
  void send(NodeId to, Predicate<NodeId> mayPass, Traffic kind, long bytes, Runnable arrive) {
    relays(to, mayPass)
        .ifPresent(relays -> NodePath.of(this, relays, to).send(kind, bytes, arrive));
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
    NodePath path = NodePath.of(this, relays, peer);
    path.send(
        new Message(Traffic.PING, bytes, Trail.at(site()), Message.Account.NONE, wanted),
        () -> path.reversed().send(Traffic.PING, bytes, ifRunning(answered)),
        ifRunning(refused));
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
        Traffic.CONTROL,
        REPORT_BYTES,
        () -> {
          MeshNode there = run.node(to);
          if (there.isPlacing()) {
            arrival.accept(there.placement);
          }
        });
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
    bring(
        intent.key().model(),
        wanted,
        error -> {
          ended.accept(error);
          if (error == null && isRunning()) {
            run.onMoved.accept(this, intent);
          }
        });
  }
}
