// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.core.discovery.SystemInterfaces;
import io.rhizome.node.core.engines.AttachedEngines;
import io.rhizome.node.core.engines.EngineListener;
import io.rhizome.node.core.engines.EngineRequest;
import io.rhizome.node.core.engines.Requester;
import io.rhizome.node.core.engines.StreamHandle;
import io.rhizome.node.core.engines.UnloadRequest;
import io.rhizome.node.core.models.AbsentHolders;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.features.engines.http.EngineAddress;
import io.rhizome.node.features.engines.http.EngineHosts;
import io.rhizome.node.features.engines.http.EngineHttp;
import io.rhizome.node.features.engines.probe.EngineKind;
import io.rhizome.node.features.engines.tenants.TenantIsolation;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.InetAddress;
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
  private final EngineWeights weights;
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
      Supplier<String> machine,
      Consumer<List<Residency>> advertise,
      Supplier<List<Gpu>> gpus,
      BooleanSupplier ownGpuWork,
      Predicate<String> hasLocationRules,
      Supplier<Bytes> meshKey,
      LongSupplier clock) {}

  private EngineRegistry(List<EngineEntry> entries, StateDirectory state, Dependencies ports) {
    EngineHosts hosts =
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
    this.weights = new EngineWeights(store, ports.membership(), ports.absent());
    this.advertiser =
        new EngineAdvertiser(store, offers, weights, hosts, ports.membership(), ports.advertise());
    this.router =
        new EngineRouter(
            offers,
            weights,
            advertiser,
            hosts,
            new TenantIsolation(ports.meshKey()),
            ports.threads(),
            ports.membership(),
            this::noteUse);
    this.statuses = new EngineStatuses(store, offers, advertiser, validator, ports.membership());
  }

  /**
   * Attaches the engines of the settings, and those that operators attached earlier.
   *
   * @param state the directory that keeps the latter
   */
  public static EngineRegistry open(
      List<EngineEntry> entries, StateDirectory state, Dependencies ports) throws IOException {
    return new EngineRegistry(entries, state, ports);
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
    saveSpeeds();
    AttachedEngine engine =
        newEngine(new EngineSettings(address, new TreeMap<>(names), site, key, scope));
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

  /** The attached engines, for operators. */
  public List<EngineStatus> list() {
    return store.engines().stream().map(statuses::status).toList();
  }

  /** The attached Ollamas, for the management of their models. */
  public List<AttachedOllama> ollamas() {
    return store.engines().stream()
        .filter(engine -> engine.known().report().kind() == EngineKind.OLLAMA)
        .map(
            engine ->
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

  /** Returns a problem for each name under which engines have different weights. */
  List<Problem> weightsProblems() {
    return weights.problems(advertiser.models());
  }

  @Override
  public SortedSet<NodeId> embedders(String model) {
    return weights.embedders(model);
  }

  /**
   * Sets the callback for a new engine and the first request after a pause, which need a tick soon.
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
      String model, EngineRequest request, Requester requester, EngineListener reply) {
    EngineListener watched =
        UnloadRequest.matches(request)
            ? new UnloadWatch(reply, () -> onUnloaded.accept(model))
            : reply;
    return router.call(model, request, requester, watched);
  }

  @Override
  public StreamHandle callServer(
      String model,
      Digest manifest,
      ModelServer server,
      ModelServer.Instance instance,
      EngineRequest request,
      Requester requester,
      EngineListener reply) {
    Offer offer = started.offer(model, manifest, server, instance);
    return router.callAsTenant(model, List.of(offer), request, requester, reply);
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
