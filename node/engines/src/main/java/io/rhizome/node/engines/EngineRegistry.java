// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.http.EngineHosts;
import io.rhizome.node.engines.http.EngineHttp;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.tenants.TenantIsolation;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.mesh.discovery.SystemInterfaces;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The engines of this node, as the rest of the node sees them. Connects the parts that store,
 * search for, validate, advertise and route to engines, and gives them their ticks.
 */
public final class EngineRegistry implements AttachedEngines, AutoCloseable {
  private final Dependencies ports;
  private final EngineHttp http;
  private final StartedEngines started;
  private final EngineStore store;
  private final EngineDiscovery discovery;
  private final EngineValidator validator;
  private final EngineOffers offers;
  private final EngineHosts hosts;
  private final EngineWeights weights;
  private final WeightsProblems weightsProblems;
  private final EngineAdvertiser advertiser;
  private final EngineRouter router;
  private final EngineStatuses statuses;
  private final GpuYield gpuYield;
  private final EngineSpeedFile speedFile;
  private volatile boolean yielding;

  /** Whether a request was sent since the last tick, and between the two ticks before it. */
  private volatile boolean used;

  private volatile boolean usedBefore;
  private volatile Runnable onUse = () -> {};
  private volatile Consumer<String> onUnloaded = model -> {};

  /**
   * The dependencies on the rest of the node.
   *
   * @param threads drive the connections, resolve host names and parse large requests
   * @param membership the members and their advertisements
   * @param absent the models of the nodes that are away
   * @param decisions the register in which names keep their weights
   * @param isRevoked tests for a node that has left the mesh for good
   * @param machine the address of this machine, as other nodes know it
   * @param advertise receives the models to advertise, whenever they change
   * @param gpus the GPUs of this machine
   * @param ownGpuWork whether a model of the node, GGUF included, has a request on a GPU now
   * @param hasLocationRules whether a route restricts where a model may run, for any tenant
   * @param meshKey the current key of the mesh
   * @param clock monotonic nanoseconds
   */
  public record Dependencies(
      ParserThreads threads,
      Supplier<MembershipView> membership,
      Supplier<Stream<AbsentHolders.Holding>> absent,
      Decisions decisions,
      Predicate<NodeId> isRevoked,
      Supplier<String> machine,
      Consumer<List<Residency>> advertise,
      Supplier<List<Gpu>> gpus,
      BooleanSupplier ownGpuWork,
      Predicate<String> hasLocationRules,
      Supplier<Bytes> meshKey,
      LongSupplier clock) {}

  private EngineRegistry(List<EngineEntry> entries, StateDirectory state, Dependencies ports) {
    this.hosts =
        new EngineHosts(ports.machine(), new SystemInterfaces()::all, InetAddress::getAllByName);
    this.ports = ports;
    this.gpuYield = new GpuYield(ports.clock().getAsLong());
    this.http = new EngineHttp(ports.threads().loops(), ports.threads().blocking());
    this.started = new StartedEngines(http, ports.clock());
    this.speedFile = new EngineSpeedFile(state);
    this.store = new EngineStore(entries, new EngineFile(state), hosts, this::newEngine);
    this.discovery = new EngineDiscovery(store, http, this::newEngine);
    this.validator = new EngineValidator(hosts, ports.hasLocationRules());
    this.offers = new EngineOffers(store, ports.membership(), this::yieldsGpu, ports.gpus());
    this.weights = new EngineWeights(store, http, state, ports, () -> onUse.run());
    this.weightsProblems = new WeightsProblems(weights, ports.membership());
    this.advertiser =
        new EngineAdvertiser(store, offers, weights, hosts, ports.membership(), ports.advertise());
    this.router =
        new EngineRouter(
            offers,
            (model, request, listener, send) ->
                new WeightsGate(weights, weightsProblems, model, request, listener, send),
            advertiser,
            hosts,
            new TenantIsolation(ports.meshKey()),
            ports.threads(),
            ports.membership(),
            this::noteUse);
    this.statuses =
        new EngineStatuses(
            store, offers, advertiser, validator, weightsProblems, ports.membership());
  }

  /**
   * Attaches the engines of the settings, and those that operators attached earlier.
   *
   * @param state the directory that keeps the latter
   */
  public static EngineRegistry open(
      List<EngineEntry> entries, StateDirectory state, Dependencies ports) throws IOException {
    EngineRegistry engines = new EngineRegistry(entries, state, ports);
    engines.weights.start();
    return engines;
  }

  private AttachedEngine newEngine(EngineSettings settings) {
    EngineForecaster forecaster =
        new EngineForecaster(
            speedFile.of(settings.address()),
            ports.clock(),
            ports.threads().loops().runtime()::wallMillis);
    return new AttachedEngine(settings, http, forecaster, ports.clock());
  }

  /** Stores what the node has learned of its engines' speeds. Blocks if that has changed. */
  void saveSpeeds() {
    Map<EngineAddress, EngineForecaster.Learned> learned = new LinkedHashMap<>();
    store
        .engines()
        .forEach(engine -> learned.put(engine.settings.address(), engine.forecaster.learned()));
    speedFile.save(learned);
  }

  /** Sets durably whether this machine answers whenever it is free. Blocks. */
  public void prefer(boolean preferred) throws IOException {
    store.prefer(preferred);
  }

  boolean isPreferred() {
    return store.isPreferred();
  }

  /**
   * Attaches an engine durably, or replaces its settings. Blocks while it probes the engine.
   *
   * @param names maps mesh names to the engine's model names
   * @param site the site of the engine; empty for none
   * @param key the engine's API key; empty for none
   */
  public EngineStatus attach(
      String url, Map<String, String> names, String site, String key, EngineScope scope)
      throws EngineException, IOException {
    EngineAddress address = EngineValidator.parse(url);
    String login = EngineSettings.keyIn(url);
    if (!login.isEmpty() && !key.isEmpty()) {
      throw new EngineException(
          "cannot attach "
              + address
              + ": a request can carry a password or a key, but not both; leave out one");
    }
    return attach(new EngineSettings(address, new TreeMap<>(names), site, login + key, scope));
  }

  private EngineStatus attach(EngineSettings settings) throws EngineException, IOException {
    saveSpeeds();
    AttachedEngine engine = newEngine(settings);
    validator.validate(engine);
    store.add(engine);
    onAttached();
    return statuses.status(engine);
  }

  /**
   * Attaches the engines at these loopback ports, unless an operator has decided about them.
   * Blocks.
   */
  void search(List<Integer> loopbackPorts) {
    discovery.search(loopbackPorts, this::onAttached);
  }

  private void onAttached() {
    advertiser.advertise();
    onUse.run();
  }

  /** Detaches an engine durably; requests that it has go on. Blocks. */
  public void detach(String url) throws EngineException, IOException {
    store.remove(EngineValidator.parse(url));
    advertiser.advertise();
  }

  /**
   * Gives a name the weights of an engine durably, and returns that engine's address. Blocks.
   *
   * @param url empty if only one engine has the model, or only one is kept apart
   */
  String use(String model, String url) throws EngineException {
    weights.heard().join();
    EngineWeights.Own own = find(model, url);
    weights.choose(own).join();
    advertiser.advertise();
    return own.url();
  }

  /** Gives an engine's model another name durably, and returns the engine's address. Blocks. */
  String rename(String model, String url, String name) throws EngineException, IOException {
    EngineWeights.Own own = find(model, url);
    if (!name.equals(own.name()) && own.engine().known().listed().containsKey(name)) {
      throw new EngineException(
          "the engine has another model as %s; choose another name".formatted(Excerpt.of(name)));
    }
    return attach(own.engine().settings.withName(name, own.model().ownName())).url();
  }

  private EngineWeights.Own find(String model, String url) throws EngineException {
    List<EngineWeights.Own> all = new ArrayList<>(weights.own(ModelNaming.meshName(model)));
    if (!url.isEmpty()) {
      EngineAddress address = EngineValidator.parse(url);
      all.removeIf(own -> !hosts.isSameEngine(own.engine().settings.address(), address));
    }
    if (all.isEmpty()) {
      throw new EngineException(
          "no such engine of this node has a model %s; `rhizome engine ls` lists them, and --on selects another node"
              .formatted(Excerpt.of(model)));
    }
    List<EngineWeights.Own> chosen =
        all.size() == 1
            ? all
            : all.stream().filter(own -> weightsProblems.fault(own).isPresent()).toList();
    if (chosen.size() != 1) {
      throw new EngineException(
          "several engines have %s; name one with --engine: %s"
              .formatted(
                  Excerpt.of(model),
                  EngineOutages.join(all.stream().map(EngineWeights.Own::url).toList())));
    }
    return chosen.get(0);
  }

  /** The attached engines, for operators. */
  public List<EngineStatus> list() {
    return store.engines().stream().map(statuses::status).toList();
  }

  /** The attached Ollamas, for the management of their models. */
  public List<AttachedOllama> ollamas() {
    return store.engines().stream()
        .filter(engine -> engine.known().report().kind() == EngineKind.OLLAMA)
        .map(engine ->
            new AttachedOllama(engine, http, advertiser.isLocal(engine), () -> tick(engine)))
        .toList();
  }

  /** Sets the callback that gets the name of each model that a client has stopped here. */
  public void onUnloaded(Consumer<String> callback) {
    onUnloaded = callback;
  }

  List<String> urls() {
    return store.engines().stream().map(engine -> engine.settings.address().toString()).toList();
  }

  /** Returns the engines that are down, or stuck on a model. */
  List<EngineOutages.Fault> faults() {
    return statuses.faults();
  }

  /** Returns a problem for each name that keeps an engine of this node apart. */
  List<Problem> weightsProblems() {
    return weightsProblems.of(advertiser.models());
  }

  @Override
  public SortedSet<NodeId> eligibleHolders(String model, boolean embeds) {
    return weights.eligibleHolders(model, embeds, advertiser.models());
  }

  @Override
  public String keptWeights(String model) {
    return weights.of(model).header();
  }

  /**
   * Sets the callback for the events that need a tick soon: a new engine, a decision on weights,
   * and the first request after a pause.
   */
  public void onUse(Runnable callback) {
    onUse = callback;
  }

  private void noteUse() {
    if (!used) {
      used = true;
      if (!usedBefore) {
        onUse.run();
      }
    }
  }

  /** True if {@link #tick} is needed a few times a second. */
  public boolean isBusy() {
    return usedBefore
        || started.hasRequests()
        || store.engines().stream().anyMatch(AttachedEngine::isBusy)
        // Samples at each tick tell the node's own use of a GPU from other work.
        || (!store.engines().isEmpty()
            && ports.gpus().get().stream().anyMatch(gpu -> gpu.busyPercent() > 0));
  }

  /** True if there is no engine and no GPU, so that {@link #tick} only follows the membership. */
  public boolean isUnused() {
    return store.watched().isEmpty()
        && started.isEmpty()
        && !usedBefore
        && ports.gpus().get().isEmpty();
  }

  /**
   * Starts due probes and updates the advertisement. Call it every second unless {@link #isUnused},
   * and soon after the membership has changed.
   */
  public void tick() {
    usedBefore = used;
    used = false;
    started.tick();
    store.watched().forEach(this::tick);
    int busyPercent = GpuYield.busyPercent(ports.gpus().get());
    int running = store.engines().stream().mapToInt(AttachedEngine::running).sum();
    boolean ownWork = busyPercent > 0 && ports.ownGpuWork().getAsBoolean();
    yielding = gpuYield.update(ports.clock().getAsLong(), busyPercent, running, ownWork);
    if (advertiser.isStale()) {
      advertiser.advertise();
    }
  }

  private void tick(AttachedEngine engine) {
    engine.tick(advertiser::advertise, model -> offers.isServedBesides(engine, model));
  }

  @Override
  public boolean yieldsGpu() {
    return yielding;
  }

  @Override
  public void freeMemory(boolean wanted) {
    store.engines().stream()
        .filter(engine -> engine.settings.address().isOfThisMachine())
        .forEach(engine -> engine.unloadWhenIdle(wanted));
  }

  @Override
  public List<Residency> models() {
    return advertiser.models();
  }

  @Override
  public Load load(String model) {
    List<Offer> all = offers.of(model);
    return all.isEmpty() ? started.load(model) : all.get(0).load();
  }

  @Override
  public Optional<Forecast> forecast(String model) {
    return offers.of(model).stream()
        .findFirst()
        .map(offers::forecast)
        .map(forecast -> store.isPreferred() ? forecast.asPreferred() : forecast);
  }

  @Override
  public List<String> ownNames(String model) {
    return advertiser.ownNames(model);
  }

  @Override
  public List<EngineModelInfo> details() {
    return advertiser.details();
  }

  @Override
  public StreamHandle call(
      String model, EngineRequest request, Requester requester, ResponseListener listener) {
    return router.call(
        model,
        request,
        requester,
        UnloadRequest.matches(request) ? watchUnload(model, listener) : listener);
  }

  /** Tells if the engine has agreed to {@code ollama stop}. */
  private ResponseListener watchUnload(String model, ResponseListener listener) {
    return new ForwardingListener(listener) {
      @Override
      public void onHead(int status, Map<String, String> headers) {
        if (status == 200) {
          onUnloaded.accept(model);
        }
        super.onHead(status, headers);
      }
    };
  }

  @Override
  public StreamHandle callServer(
      String model,
      Digest manifest,
      ModelServer server,
      ModelServer.Instance instance,
      EngineRequest request,
      Requester requester,
      ResponseListener listener) {
    Offer offer = started.offer(model, manifest, server, instance);
    return router.callAsTenant(model, List.of(offer), request, requester, listener);
  }

  @Override
  public void close() {
    saveSpeeds();
    closeWithoutSaving();
  }

  /** Closes the connections, and forgets what was learned of the engines. */
  public void closeWithoutSaving() {
    http.close();
  }
}
