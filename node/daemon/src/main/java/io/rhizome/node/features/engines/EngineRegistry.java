// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.core.engines.AttachedEngines;
import io.rhizome.node.core.engines.DeferredCall;
import io.rhizome.node.core.engines.EngineFailure;
import io.rhizome.node.core.engines.EngineListener;
import io.rhizome.node.core.engines.EngineModel;
import io.rhizome.node.core.engines.EnginePaths;
import io.rhizome.node.core.engines.EngineRequest;
import io.rhizome.node.core.engines.EngineResidency;
import io.rhizome.node.core.engines.ModelNaming;
import io.rhizome.node.core.engines.ModelOrigin;
import io.rhizome.node.core.engines.Requester;
import io.rhizome.node.core.engines.ResponseOrigin;
import io.rhizome.node.core.engines.StreamHandle;
import io.rhizome.node.core.engines.Weights;
import io.rhizome.node.core.models.AbsentHolders;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.features.engines.tenants.TenantIsolation;
import io.rhizome.scheduler.Load;
import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engines attached to this node. Probes them, advertises their models, and sends each request
 * to the engine that answers soonest.
 */
public final class EngineRegistry implements AttachedEngines, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EngineRegistry.class);
  private static final String SITE_UNKNOWN =
      "the engine is not on the node's machine and has no site; name it with `engine add --site`, or with site= in the setting 'engines'";

  private final EngineHttp http;
  private final StartedEngines started;
  private final TenantIsolation isolation;
  private final Dependencies ports;
  private final EngineFile file;
  private final List<EngineSettings> configured;

  /** Serializes changes. It is not this object's lock, which event loops take. */
  private final Object changing = new Object();

  private volatile List<AttachedEngine> engines = List.of();

  /** The engines that the search found. They are not stored, because each start searches again. */
  private final Set<AttachedEngine> found = new HashSet<>();

  private final EngineSearch search;
  private volatile List<Residency> advertised = List.of();
  private volatile WeightsConflicts conflicts = WeightsConflicts.NONE;
  private volatile long seenVersion = -1;
  private final GpuYield gpuYield;
  private volatile boolean yielding;

  /** Whether a request was sent since the last tick, and between the two ticks before it. */
  private volatile boolean used;

  private volatile boolean usedBefore;
  private volatile Runnable onUse = () -> {};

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

  private EngineRegistry(List<EngineEntry> entries, EngineFile file, Dependencies ports)
      throws IOException {
    this.ports = ports;
    this.file = file;
    this.isolation = new TenantIsolation(ports.meshKey());
    this.gpuYield = new GpuYield(ports.clock().getAsLong());
    this.http = new EngineHttp(ports.threads().loops(), ports.threads().blocking());
    this.started = new StartedEngines(http, ports.clock());
    this.search =
        new EngineSearch(
            EngineSearch::listens,
            port -> http.pages(onLoopback(port), "").get("/v1/models").thenApply(EnginePage::json));
    this.configured = entries.stream().map(EngineSettings::of).toList();
    configured.forEach(settings -> engines = with(newEngine(settings)));
    file.read().forEach(settings -> engines = with(newEngine(settings)));
  }

  /**
   * Attaches the engines of the settings, and those that operators attached earlier.
   *
   * @param state the directory that keeps the latter
   */
  public static EngineRegistry open(
      List<EngineEntry> entries, StateDirectory state, Dependencies ports) throws IOException {
    return new EngineRegistry(entries, new EngineFile(state), ports);
  }

  private AttachedEngine newEngine(EngineSettings settings) {
    return new AttachedEngine(settings, http, ports.clock());
  }

  /** Returns the engines with this one, in place of one with the same address. */
  private List<AttachedEngine> with(AttachedEngine engine) {
    return Stream.concat(without(engine.settings.address()).stream(), Stream.of(engine)).toList();
  }

  private List<AttachedEngine> without(EngineAddress address) {
    return engines.stream().filter(engine -> !engine.settings.address().equals(address)).toList();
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
    EngineAddress address = parse(url);
    requirePaths(scope.paths());
    AttachedEngine engine =
        newEngine(new EngineSettings(address, new TreeMap<>(names), site, key, scope));
    engine.probe();
    EngineReport report = engine.known().report();
    if (report.state() != EngineState.READY && report.state() != EngineState.LOADING) {
      String remedy =
          report.state() == EngineState.UNREACHABLE
              ? "; start the engine, or give the address by which this node reaches it"
              : "";
      throw new EngineException("cannot attach " + address + ": " + report.problem() + remedy);
    }
    requireNames(names, report);
    requireListedModels(engine);
    requireSite(engine);
    synchronized (changing) {
      // The operator may have called a found engine by another name, such as localhost.
      replaceEngines(
          with(engine).stream()
              .filter(
                  other -> !found.contains(other) || !isAt(engine, other.settings.address().port()))
              .toList());
    }
    advertise();
    onUse.run();
    return status(engine);
  }

  /** Attaches the engines at those of these loopback ports that have none yet. Blocks. */
  void search(List<Integer> loopbackPorts) {
    for (int port : search.find(loopbackPorts.stream().filter(this::hasNoEngineAt).toList())) {
      AttachedEngine engine =
          newEngine(
              new EngineSettings(
                  onLoopback(port),
                  new TreeMap<>(),
                  "",
                  "",
                  new EngineScope(List.of(), List.of())));
      engine.probe();
      synchronized (changing) {
        if (hasNoEngineAt(port)) {
          log.info("found the engine at {}", engine.settings.address());
          found.add(engine);
          engines = with(engine);
        }
      }
      advertise();
      onUse.run();
    }
  }

  private static EngineAddress onLoopback(int port) {
    return new EngineAddress(false, EngineSearch.HOST, port, "");
  }

  private boolean hasNoEngineAt(int port) {
    return engines.stream().noneMatch(engine -> isAt(engine, port));
  }

  private boolean isAt(AttachedEngine engine, int port) {
    return isOnThisMachine(engine) && engine.settings.address().port() == port;
  }

  private static EngineAddress parse(String url) throws EngineException {
    try {
      return EngineAddress.parse(url);
    } catch (IllegalArgumentException e) {
      throw new EngineException(String.valueOf(e.getMessage()));
    }
  }

  private static void requireNames(Map<String, String> names, EngineReport report)
      throws EngineException {
    List<String> own = report.models().stream().map(EngineModel::ownName).toList();
    for (Map.Entry<String, String> name : names.entrySet()) {
      if (!ModelNaming.meshName(name.getKey()).equals(name.getKey())) {
        throw new EngineException(
            "%s cannot be the name of a model in the mesh: use at most 64 letters, digits, dots, dashes and underscores"
                .formatted(Excerpt.of(name.getKey())));
      }
      if (report.state() == EngineState.READY && !own.contains(name.getValue())) {
        throw new EngineException(
            "the engine has no model %s; it has: %s"
                .formatted(Excerpt.of(name.getValue()), String.join(", ", own)));
      }
    }
  }

  private static void requirePaths(List<String> paths) throws EngineException {
    try {
      paths.forEach(EngineEntry::requirePath);
    } catch (IllegalArgumentException e) {
      throw new EngineException(String.valueOf(e.getMessage()));
    }
  }

  private static void requireListedModels(AttachedEngine engine) throws EngineException {
    AttachedEngine.Known known = engine.known();
    for (String name : engine.settings.scope().only()) {
      if (known.report().state() == EngineState.READY
          && !known.models().containsKey(engine.settings.meshName(name))) {
        throw new EngineException(
            "--only: the engine has no model %s; it has: %s"
                .formatted(Excerpt.of(name), String.join(", ", known.models().keySet())));
      }
    }
  }

  private void requireSite(AttachedEngine engine) throws EngineException {
    for (String model : engine.known().models().keySet()) {
      if (engine.settings.offers(model) && lacksSite(engine, model)) {
        throw new EngineException(
            "cannot attach %s: a Route restricts where '%s' may run, and %s"
                .formatted(engine.settings.address(), model, SITE_UNKNOWN));
      }
    }
  }

  private boolean lacksSite(AttachedEngine engine, String model) {
    return engine.settings.site().isEmpty()
        && !isOnThisMachine(engine)
        && ports.hasLocationRules().test(model);
  }

  private boolean isOnThisMachine(AttachedEngine engine) {
    EngineAddress address = engine.settings.address();
    return address.isOfThisMachine() || address.host().equalsIgnoreCase(ports.machine().get());
  }

  /** Detaches an engine; requests that it has go on. Blocks on disk. */
  public void detach(String url) throws EngineException, IOException {
    EngineAddress address = parse(url);
    synchronized (changing) {
      if (configured.stream().anyMatch(settings -> settings.address().equals(address))) {
        throw new EngineException(
            address + " is in the setting 'engines': remove it there and restart the node");
      }
      if (found.stream()
          .anyMatch(
              engine ->
                  engine.settings.address().equals(address) && fault(engine.known()).isEmpty())) {
        throw new EngineException(
            address
                + " would be found again: remove its port from the setting 'engineSearch.ports' and restart the node, or attach it with --only to offer fewer models");
      }
      List<AttachedEngine> others = without(address);
      if (others.size() == engines.size()) {
        throw new EngineException(
            "no engine is attached here as %s; `rhizome engine ls` lists them".formatted(address));
      }
      replaceEngines(others);
    }
    advertise();
  }

  /** Writes the list first, so that a change that cannot be stored has no effect. */
  private void replaceEngines(List<AttachedEngine> next) throws IOException {
    file.write(
        next.stream()
            .filter(engine -> !found.contains(engine))
            .map(engine -> engine.settings)
            .filter(settings -> !configured.contains(settings))
            .toList());
    found.retainAll(next);
    engines = next;
  }

  /** The attached engines, for operators. */
  public List<EngineStatus> list() {
    return engines.stream().map(this::status).toList();
  }

  private EngineStatus status(AttachedEngine engine) {
    EngineReport report = engine.known().report();
    MembershipView members = ports.membership().get();
    List<EngineStatus.Model> models = new ArrayList<>();
    engine
        .known()
        .models()
        .forEach(
            (name, model) ->
                models.add(
                    new EngineStatus.Model(
                        name,
                        model,
                        hidden(engine, residency(engine, name, model, members), members))));
    return new EngineStatus(
        engine.settings.address().toString(),
        report.kind() == null ? "" : report.kind().toString(),
        report.state(),
        problem(engine),
        engine.settings.site(),
        engine.settings.scope(),
        engine.running(),
        models);
  }

  private String problem(AttachedEngine engine) {
    String reported = fault(engine.known());
    boolean excluded =
        engine.known().models().keySet().stream()
            .anyMatch(model -> engine.settings.offers(model) && lacksSite(engine, model));
    return reported.isEmpty() && excluded ? "location rules exclude it: " + SITE_UNKNOWN : reported;
  }

  private static String fault(AttachedEngine.Known known) {
    return known.stuck().isEmpty()
        ? known.report().problem()
        : "it answers probes, but makes no progress with " + EngineOutages.join(known.stuck());
  }

  List<String> urls() {
    return engines.stream().map(engine -> engine.settings.address().toString()).toList();
  }

  /** Returns the engines that are down, or stuck on a model. */
  List<EngineOutages.Fault> faults() {
    List<EngineOutages.Fault> faults = new ArrayList<>();
    for (AttachedEngine engine : engines) {
      AttachedEngine.Known known = engine.known();
      EngineState state = known.report().state();
      if (!fault(known).isEmpty() && state != EngineState.UNKNOWN && state != EngineState.BUSY) {
        List<String> lost =
            known.listed().keySet().stream()
                .filter(
                    model -> engine.settings.offers(model) && !known.models().containsKey(model))
                .filter(model -> !isServedBesides(engine, model))
                .toList();
        String url = engine.settings.address().toString();
        faults.add(
            new EngineOutages.Fault(
                url, state, fault(known), lost, configured.contains(engine.settings)));
      }
    }
    return faults;
  }

  /** Returns a problem for each name under which engines have different weights. */
  List<Problem> weightsProblems() {
    List<Problem> problems = new ArrayList<>(conflicts.problems(ports.membership().get()));
    // Other nodes know only the weights that this node has chosen among its own.
    for (Residency held : engines.size() < 2 ? List.<Residency>of() : advertised) {
      SortedMap<String, ModelOrigin> own = ownOrigins(held.model());
      if (new WeightsChoice(own.values()).hasConflict()) {
        SortedMap<String, List<String>> places = new TreeMap<>();
        own.forEach(
            (url, origin) ->
                places
                    .computeIfAbsent(
                        WeightsConflicts.describe(
                            origin, inPlaceOf(held.model(), origin).isEmpty()),
                        first -> new ArrayList<>())
                    .add(url));
        problems.add(WeightsConflicts.problem(held.model(), places));
      }
    }
    return problems;
  }

  /**
   * Returns the origins of a model by the URLs of its engines here, also of those that are away.
   */
  private SortedMap<String, ModelOrigin> ownOrigins(String model) {
    SortedMap<String, ModelOrigin> origins = new TreeMap<>();
    for (AttachedEngine engine : engines) {
      EngineModel listed = engine.known().listed().get(model);
      if (listed != null && listed.origin().weights() != null && engine.settings.offers(model)) {
        origins.put(engine.settings.address().toString(), listed.origin());
      }
    }
    return origins;
  }

  /** Returns the weights that make a model's embeddings in place of these; empty if these do. */
  private Optional<Weights> inPlaceOf(String model, ModelOrigin origin) {
    return conflicts.chosenHolders(model).isEmpty()
        ? new WeightsChoice(ownOrigins(model).values()).inPlaceOf(origin.weights())
        : conflicts.inPlaceOf(model, origin);
  }

  /** Gives an advertisement the weights that this node chooses among those of its engines. */
  private Residency withChosenWeights(Residency held) {
    Collection<ModelOrigin> own = ownOrigins(held.model()).values();
    Weights weights = EngineResidency.origin(held).weights();
    Weights chosen = new WeightsChoice(own).inPlaceOf(weights).orElse(weights);
    return own.stream()
        .filter(origin -> Objects.equals(origin.weights(), chosen))
        .min(Comparator.comparingLong(ModelOrigin::createdSeconds))
        .map(origin -> EngineResidency.withWeights(held, origin))
        .orElse(held);
  }

  @Override
  public SortedSet<NodeId> embedders(String model) {
    return conflicts.chosenHolders(model);
  }

  /**
   * Sets the callback for a new engine and the first request after a pause, which need a tick soon.
   */
  public void onUse(Runnable callback) {
    onUse = callback;
  }

  /** True if {@link #tick} is needed a few times a second. */
  public boolean isBusy() {
    return usedBefore
        || started.hasRequests()
        || engines.stream().anyMatch(AttachedEngine::isBusy)
        // Samples at each tick tell the node's own use of a GPU from other work.
        || (!engines.isEmpty()
            && ports.gpus().get().stream().anyMatch(gpu -> gpu.busyPercent() > 0));
  }

  /** True if there is no engine and no GPU, so that {@link #tick} only follows the membership. */
  public boolean isUnused() {
    return engines.isEmpty() && started.isEmpty() && !usedBefore && ports.gpus().get().isEmpty();
  }

  /**
   * Starts due probes and updates the advertisement. Call it every second unless {@link #isUnused},
   * and soon after the membership has changed.
   */
  public void tick() {
    usedBefore = used;
    used = false;
    started.tick();
    for (AttachedEngine engine : engines) {
      engine.tick(this::advertise, model -> isServedBesides(engine, model));
    }
    boolean before = yielding;
    // Work for which one GPU is enough leaves the others free.
    int busyPercent = ports.gpus().get().stream().mapToInt(Gpu::busyPercent).min().orElse(0);
    int running = engines.stream().mapToInt(AttachedEngine::running).sum();
    boolean ownWork = busyPercent > 0 && ports.ownGpuWork().getAsBoolean();
    yielding = gpuYield.update(ports.clock().getAsLong(), busyPercent, running, ownWork);
    if (yielding != before
        || ports.membership().get().version() != seenVersion
        // The record of absent nodes may end a conflict later than the membership does.
        || !conflicts.isEmpty()) {
      advertise();
    }
  }

  @Override
  public boolean yieldsGpu() {
    return yielding;
  }

  @Override
  public List<Residency> models() {
    return advertised;
  }

  @Override
  public Load load(String model) {
    return offers(model).stream()
        .map(Offer::load)
        .min(Offer.SOONEST)
        .orElseGet(() -> started.load(model));
  }

  @Override
  public List<String> ownNames(String model) {
    return engines.stream()
        .filter(engine -> engine.settings.offers(model))
        .flatMap(engine -> Stream.ofNullable(engine.known().listed().get(model)))
        .flatMap(listed -> Stream.of(listed.ownName(), listed.requestName()))
        .distinct()
        .toList();
  }

  @Override
  public List<EngineModelInfo> details() {
    List<EngineModelInfo> all = new ArrayList<>();
    for (Residency held : advertised) {
      offers(held.model()).stream()
          .flatMap(
              offer ->
                  Stream.ofNullable(
                      offer.engine().known().report().details().get(offer.model().ownName())))
          .min(Comparator.comparing(info -> !info.getLoaded()))
          .ifPresent(info -> all.add(info.toBuilder().setModel(held.model()).build()));
    }
    return all;
  }

  @Override
  public StreamHandle call(
      String model, EngineRequest request, Requester requester, EngineListener reply) {
    List<Offer> allowed = new ArrayList<>();
    EngineFailure refusal = EngineFailure.noEngine(model);
    for (Offer offer : offers(model)) {
      Optional<String> objection =
          objectionToSite(offer, requester).or(() -> objectionToWeights(model, offer, request));
      if (objection.isEmpty()) {
        allowed.add(offer);
      } else {
        refusal = new EngineFailure(EngineFailure.Kind.REFUSED, objection.get(), 0);
      }
    }
    if (allowed.isEmpty()) {
      return refusal.report(reply);
    }
    return callAsTenant(model, allowed, request, requester, reply);
  }

  /** Edits a request for its tenant and sends it, off the event loops if its body is large. */
  private StreamHandle callAsTenant(
      String model,
      List<Offer> offers,
      EngineRequest request,
      Requester requester,
      EngineListener reply) {
    Supplier<StreamHandle> start =
        () ->
            isolation.call(
                request,
                requester,
                reply,
                (edited, answer) -> send(model, offers, edited, requester, answer));
    DeferredCall call = new DeferredCall();
    try {
      ports.threads().execute(request.isLarge(), () -> call.set(start.get()));
    } catch (RejectedExecutionException e) {
      return EngineFailure.noMemory().report(reply);
    }
    return call;
  }

  private Optional<String> objectionToWeights(String model, Offer offer, EngineRequest request) {
    return EnginePaths.embeds(request)
        ? inPlaceOf(model, offer.model().origin())
            .map(
                chosen ->
                    "embeddings of '%s' stay with the weights %s, and the engine has %s; `rhizome status` says more"
                        .formatted(model, chosen, offer.model().weights()))
        : Optional.empty();
  }

  private Optional<String> objectionToSite(Offer offer, Requester requester) {
    ModelOrigin origin = offer.model().origin();
    if (origin.isRemote()) {
      return requester
          .objectionToSite("")
          .map(rule -> rule + ", because the engine forwards this model to " + origin.remoteHost());
    }
    AttachedEngine engine = offer.engine();
    String site = engine.settings.site();
    if (!site.isEmpty()) {
      return requester
          .objectionToSite(site)
          .map(rule -> "the engine's site '" + site + "': " + rule);
    }
    // The router has checked the location of this node.
    return isOnThisMachine(engine)
        ? Optional.empty()
        : requester.objectionToSite("").map(rule -> rule + ", because " + SITE_UNKNOWN);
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
    List<Offer> offers = List.of(started.offer(model, manifest, server, instance));
    return callAsTenant(model, offers, request, requester, reply);
  }

  private StreamHandle send(
      String model,
      List<Offer> offers,
      EngineRequest request,
      Requester requester,
      EngineListener reply) {
    noteUse();
    List<Offer> open =
        offers.stream()
            .filter(offer -> EnginePaths.allows(request, offer.engine().settings.scope().paths()))
            .toList();
    if (open.isEmpty()) {
      String why =
          "engines get only inference requests, not %s; an operator allows a further path with `rhizome engine add --path`"
              .formatted(Excerpt.of(request.method() + " " + request.path()));
      return new EngineFailure(EngineFailure.Kind.UNSUITABLE, why, 0).report(reply);
    }
    ResponseOrigin named = ResponseOrigin.inRequest(request).orElse(null);
    if (named != null) {
      List<Offer> keeping =
          open.stream()
              .filter(offer -> origin(offer, model).engine().equals(named.engine()))
              .toList();
      if (keeping.isEmpty() && !request.insists() && isAtPeer(named, model)) {
        return EngineFailure.declined(
                "this node", model, "another node's engine keeps the response")
            .report(reply);
      }
      open = keeping.isEmpty() ? open : keeping;
    }
    EngineChoice choice = new EngineChoice(open, requester.prompt());
    // The needs choose among engines, so the body is not read for the only one.
    boolean mayDecline = !request.insists() && isServedByPeer(model);
    RequestNeeds needs =
        EnginePaths.runsModel(request) && (mayDecline || open.size() > 1)
            ? RequestNeeds.of(request.body())
            : RequestNeeds.NONE;
    // The needs are an estimate, and some engines shorten a prompt. So they only set the order.
    List<Offer> ordered =
        choice.ordered().stream()
            .sorted(Comparator.comparing(offer -> !needs.objection(offer.model()).isEmpty()))
            .toList();
    Offer first = ordered.get(0);
    String objection = needs.objection(first.model());
    if (!objection.isEmpty() && mayDecline) {
      return EngineFailure.declined("the engine", model, objection).report(reply);
    }
    EngineAttempts attempts =
        new EngineAttempts(
            ordered,
            choice::onAnswered,
            request,
            requester,
            new EngineAdapter(ports.threads(), offer -> origin(offer, model)),
            reply);
    attempts.start();
    return attempts;
  }

  private void noteUse() {
    if (!used) {
      used = true;
      if (!usedBefore) {
        onUse.run();
      }
    }
  }

  private ResponseOrigin origin(Offer offer, String model) {
    MembershipView members = ports.membership().get();
    return ResponseOrigin.of(
        members.self(), residency(offer.engine(), model, offer.model(), members), model);
  }

  private boolean isAtPeer(ResponseOrigin origin, String model) {
    MembershipView members = ports.membership().get();
    return members.members().values().stream()
        .anyMatch(member -> !member.id().equals(members.self()) && origin.isAt(member, model));
  }

  /** An engine that serves a model now. */
  record Offer(AttachedEngine engine, EngineModel model, Load load) {
    static final Comparator<Load> SOONEST =
        Comparator.comparing(load -> load.queueNanos() + load.serviceNanos());
  }

  /** Returns whether an engine other than that, here or at another node, answers for a model. */
  private boolean isServedBesides(AttachedEngine silent, String model) {
    return offers(model).stream().anyMatch(offer -> offer.engine() != silent)
        || isServedByPeer(model);
  }

  private boolean isServedByPeer(String model) {
    MembershipView members = ports.membership().get();
    for (Member member : members.members().values()) {
      for (Residency held : member.state().models()) {
        if (held.model().equals(model)
            && held.state().isServed()
            && member.status().usable()
            && !member.id().equals(members.self())) {
          return true;
        }
      }
    }
    return false;
  }

  /** The engines that serve a model, the one that answers soonest first. */
  private List<Offer> offers(String model) {
    List<Offer> offers = new ArrayList<>();
    for (AttachedEngine engine : engines) {
      EngineModel served = engine.known().models().get(model);
      if (served != null && engine.settings.offers(model) && !yields(engine)) {
        offers.add(new Offer(engine, served, engine.load(served)));
      }
    }
    offers.sort(Comparator.comparing(Offer::load, Offer.SOONEST));
    return offers;
  }

  private synchronized void advertise() {
    MembershipView members = ports.membership().get();
    seenVersion = members.version();
    SortedMap<String, Residency> offered = new TreeMap<>();
    for (AttachedEngine engine : engines) {
      AttachedEngine.Known known = engine.known();
      known
          .listed()
          .forEach(
              (name, listed) -> {
                EngineModel served = yields(engine) ? null : known.models().get(name);
                Residency held =
                    served == null
                        ? EngineResidency.asAway(residency(engine, name, listed, members))
                        : residency(engine, name, served, members);
                if (hidden(engine, held, members).isEmpty()) {
                  offered.merge(name, held, EngineRegistry::readierOne);
                }
              });
    }
    List<Residency> now =
        offered.values().stream()
            .sorted(Comparator.comparing(EngineResidency::isAway))
            .limit(EngineInspector.MAX_MODELS)
            .map(this::withChosenWeights)
            .toList();
    conflicts = new WeightsConflicts(members, now, ports.absent().get());
    if (!now.equals(advertised)) {
      advertised = now;
      ports.advertise().accept(now);
    }
  }

  private Residency residency(
      AttachedEngine engine, String name, EngineModel model, MembershipView members) {
    String site = engine.settings.site();
    String address = engine.settings.address().seenFrom(ports.machine().get());
    Residency held =
        EngineResidency.of(name, site.isEmpty() ? ownSite(members) : site, address, model);
    return engine.known().report().kind() == EngineKind.OPEN_INFERENCE
        ? EngineResidency.asOpenInference(held)
        : held;
  }

  private static String ownSite(MembershipView members) {
    Member self = members.members().get(members.self());
    return self == null ? "" : self.state().labels().getOrDefault("site", "");
  }

  /** The reason why a model is not offered to the mesh by this node; empty if it is. */
  private String hidden(AttachedEngine engine, Residency model, MembershipView members) {
    if (!engine.settings.offers(model.model())) {
      return "not named by --only";
    }
    if (yields(engine) && model.state().isServed()) {
      return GPU_BUSY;
    }
    for (Member member : members.members().values()) {
      if (!member.status().usable()) {
        continue;
      }
      for (Residency held : member.state().models()) {
        boolean sameName = held.model().equals(model.model());
        if (sameName && !EngineResidency.isEngineModel(held)) {
          return "a stored model has this name; attach the engine with --name";
        }
        if (EngineResidency.isSameEngine(held, model)
            && member.id().compareTo(members.self()) < 0) {
          return "offered by "
              + member.state().labels().getOrDefault("name", member.id().shortName());
        }
      }
    }
    return "";
  }

  private boolean yields(AttachedEngine engine) {
    return yielding && engine.settings.address().isOfThisMachine();
  }

  private static Residency readierOne(Residency some, Residency other) {
    return some.state() == Residency.State.READY || !other.state().isServed() ? some : other;
  }

  @Override
  public void close() {
    http.close();
  }
}
