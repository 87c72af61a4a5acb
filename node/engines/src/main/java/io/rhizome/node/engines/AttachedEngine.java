// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.channel.EventLoop;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.context.OllamaContexts;
import io.rhizome.node.engines.context.OllamaModel;
import io.rhizome.node.engines.continuation.TurnProbes;
import io.rhizome.node.engines.http.EngineHttp;
import io.rhizome.node.engines.probe.EngineHealth;
import io.rhizome.node.engines.probe.EngineInspector;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.engines.queue.EngineQueue;
import io.rhizome.node.engines.queue.ProgressWatch;
import io.rhizome.node.engines.tenants.PromptCaches;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.admission.EngineSlots;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PrefixIndex;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes an engine periodically, tracks its health, and sends it requests through an {@link
 * EngineQueue} for each model. Thread-safe.
 */
final class AttachedEngine {
  private static final Logger log = LoggerFactory.getLogger(AttachedEngine.class);

  /** The most requests at the engine, of all models and with those that have no slot. */
  private static final int MAX_RUNNING = 2 * EngineSlots.MAX;

  /** The limit of a test request for a loaded model. */
  private static final Duration TEST_TIME = Duration.ofSeconds(30);

  final EngineSettings settings;
  final TurnProbes turnProbes;
  final EngineForecaster forecaster;
  private final EngineHttp http;
  private final EngineInspector inspector;
  private final LongSupplier clock;
  private final EngineHealth health;

  /** The queues by the engine's names of their models. */
  private final Map<String, EngineQueue> queues = new ConcurrentHashMap<>();

  /** The estimates of the engine's caches, by the same names. See {@link EngineChoice}. */
  private final Map<String, EngineCache> caches = new ConcurrentHashMap<>();

  /** The known contexts of an Ollama's models, by the same names. */
  private final Map<String, OllamaContexts> contexts = new ConcurrentHashMap<>();

  private final Map<String, PromptCaches> promptCaches = new ConcurrentHashMap<>();

  /** Whether each ranker has been seen to give logits, by the same names. */
  private final Map<String, AtomicBoolean> givesLogits = new ConcurrentHashMap<>();

  private final PrefixIndex prefixes = new PrefixIndex();

  /** The number of this node's requests at the engine. */
  private int running;

  /** The engine's names of the models that are stuck; see {@link ProgressWatch}. */
  private Set<String> stuck = Set.of();

  /**
   * The latest report on the engine.
   *
   * @param models the models that it serves, by their names in the mesh
   * @param listed the same with those that are stuck, or during an outage those that it served last
   */
  record Known(
      EngineReport report,
      SortedMap<String, EngineModel> models,
      SortedMap<String, EngineModel> listed) {

    /** The mesh names of the models that the engine lists now, but computes nothing for. */
    List<String> stuck() {
      return report.state() == EngineState.READY
          ? listed.keySet().stream().filter(name -> !models.containsKey(name)).toList()
          : List.of();
    }

    /** The reason why the engine does not serve all its models; empty if it does. */
    String fault() {
      return stuck().isEmpty()
          ? report.problem()
          : "it answers probes, but makes no progress with " + EngineOutages.join(stuck());
    }
  }

  private volatile Known known;

  private volatile boolean unloadWanted;

  AttachedEngine(
      EngineSettings settings, EngineHttp http, EngineForecaster forecaster, LongSupplier clock) {
    this.forecaster = forecaster;
    this.settings = settings;
    this.http = http;
    this.turnProbes = new TurnProbes(clock);
    this.clock = clock;
    this.inspector =
        new EngineInspector(
            http.pages(settings.address(), settings.key()), settings.names().values());
    this.health = new EngineHealth(clock.getAsLong());
    this.known =
        new Known(health.report(), Collections.emptySortedMap(), Collections.emptySortedMap());
  }

  /**
   * Probes the engine if a probe is due.
   *
   * @param onChange runs if the report changed
   * @param servedElsewhere tests whether another engine serves a mesh name; if so, requests do not
   *     wait for an engine that hangs
   */
  void tick(Runnable onChange, Predicate<String> servedElsewhere) {
    tickQueues();
    noteChunks();
    watchProgress(onChange, servedElsewhere);
    giveUpIfStopped();
    unloadIfWanted();
    boolean thorough;
    synchronized (this) {
      if (!health.startProbe(clock.getAsLong())) {
        return;
      }
      thorough = health.isInDoubt(clock.getAsLong(), running);
    }
    var _ =
        inspector
            .inspect(thorough)
            .thenAccept(found -> {
              if (found.equals(EngineReport.PORT_CLOSED)) {
                queues.values().forEach(EngineQueue::onPortClosed);
              }
              if (applyReport(found)) {
                onChange.run();
              }
              if (hasAbandonedRequests()) {
                giveUpWaiting(Set.copyOf(queues.keySet()), servedElsewhere);
              }
            });
  }

  /** Sets whether an Ollama is to unload the offered models, once, when its requests have ended. */
  void unloadWhenIdle(boolean wanted) {
    unloadWanted = wanted;
  }

  private void unloadIfWanted() {
    EngineReport report = known.report();
    if (!unloadWanted || report.state() != EngineState.READY || !isIdle()) {
      return;
    }
    unloadWanted = false;
    if (report.kind() == EngineKind.OLLAMA) {
      known
          .listed()
          .forEach((name, model) -> {
            if (settings.offers(name) && forecaster.isLoaded(model)) {
              unload(model);
            }
          });
    }
  }

  /** Sends what {@code ollama stop} sends. */
  private void unload(EngineModel model) {
    String body =
        JsonNodeFactory.instance
            .objectNode()
            .put("model", model.requestName())
            .put("keep_alive", 0)
            .toString();
    var _ =
        http.post(settings.address(), settings.key(), "/api/generate", body, TEST_TIME)
            .thenAccept(page -> {
              if (page.status() != 200) {
                log.warn(
                    "{} has not unloaded {}; run `ollama stop` for it",
                    settings.address(),
                    model.ownName());
              }
            });
  }

  /** True if {@link #tick} is needed a few times a second. */
  synchronized boolean isBusy() {
    return running > 0 || health.isProbeNear(clock.getAsLong());
  }

  private synchronized boolean hasAbandonedRequests() {
    return health.hasAbandonedRequests(clock.getAsLong());
  }

  private void watchProgress(Runnable onChange, Predicate<String> servedElsewhere) {
    Set<String> found = new TreeSet<>();
    for (EngineModel model : known.report().models()) {
      EngineQueue queue = queues.get(model.ownName());
      if (queue != null && queue.watchProgress(model.loaded(), embeds -> test(model, embeds))) {
        found.add(model.ownName());
      }
    }
    if (applyStuck(found)) {
      onChange.run();
    }
    giveUpWaiting(found, servedElsewhere);
  }

  /** Asks for the least work that the model can do, and tells whether the engine answered. */
  private CompletableFuture<Boolean> test(EngineModel model, boolean embeds) {
    ObjectNode body = JsonNodeFactory.instance.objectNode().put("model", model.requestName());
    if (embeds) {
      body.put("input", "Hi");
    } else {
      body.put("max_tokens", 1)
          .putArray("messages")
          .addObject()
          .put("role", "user")
          .put("content", "Hi");
    }
    String path = embeds ? "/v1/embeddings" : "/v1/chat/completions";
    Duration limit = model.loaded() ? TEST_TIME : Duration.ofNanos(ProgressWatch.LOAD_NANOS);
    // An error is an answer too, unless it says that the queue is full.
    return http.post(settings.address(), settings.key(), path, body.toString(), limit)
        .thenApply(page ->
            page.state() == EngineState.READY && page.status() != 429 && page.status() != 503);
  }

  private synchronized boolean applyStuck(Set<String> found) {
    if (found.equals(stuck)) {
      return false;
    }
    stuck = found;
    know(known.report());
    return true;
  }

  private void know(EngineReport report) {
    SortedMap<String, EngineModel> all = new TreeMap<>();
    report.models().forEach(model -> all.putIfAbsent(settings.meshName(model.ownName()), model));
    SortedMap<String, EngineModel> served = new TreeMap<>(all);
    served.values().removeIf(model -> stuck.contains(model.ownName()));
    known =
        new Known(
            report,
            Collections.unmodifiableSortedMap(served),
            report.state() == EngineState.READY
                ? Collections.unmodifiableSortedMap(all)
                : known.listed());
  }

  /** Makes a probe due at the next tick. */
  synchronized void probeSoon() {
    health.probeSoon(clock.getAsLong());
  }

  /** Probes the engine now. Blocks for a few seconds at most. */
  void probe() {
    applyReport(inspector.inspect(false).join());
  }

  /** Takes the queues' chunks as a sign of health. Tokens thus need not wait for this lock. */
  private synchronized void noteChunks() {
    queues.values().forEach(queue -> queue.takeChunkNanos().ifPresent(health::onBytes));
  }

  private synchronized boolean applyReport(EngineReport found) {
    noteChunks();
    health.onReport(clock.getAsLong(), found, running);
    EngineReport report = health.report();
    if (report.equals(known.report())) {
      return false;
    }
    know(report);
    forecaster.onReport(report);
    // An engine that comes back may have other settings, so its slots are learned again.
    Set<String> served =
        report.models().stream().map(EngineModel::ownName).collect(Collectors.toSet());
    queues
        .entrySet()
        .removeIf(queue -> !served.contains(queue.getKey()) && queue.getValue().isIdle());
    caches.keySet().retainAll(served);
    contexts.keySet().retainAll(served);
    givesLogits.keySet().retainAll(served);
    if (report.state() == EngineState.READY) {
      promptCaches
          .keySet()
          .retainAll(served); // An engine that was only silent has kept its caches.
    }
    if (served.isEmpty()) {
      turnProbes.forget();
    }
    return true;
  }

  private void giveUpWaiting(Set<String> ownNames, Predicate<String> servedElsewhere) {
    for (String model : ownNames) {
      EngineQueue queue = queues.get(model);
      if (queue != null && !queue.isIdle() && servedElsewhere.test(settings.meshName(model))) {
        queue.giveUpWaiting();
      }
    }
  }

  private void giveUpIfStopped() {
    boolean down;
    synchronized (this) {
      if (running == 0 || health.mayBeDraining(clock.getAsLong())) {
        return;
      }
      down = health.isDown();
    }
    queues.values().forEach(queue -> queue.giveUpIfStopped(down));
  }

  /** True if no request runs at the engine or waits for it. */
  boolean isIdle() {
    return queues.values().stream().allMatch(EngineQueue::isIdle);
  }

  /** Frees the slots of requests whose clients have stalled. */
  void tickQueues() {
    queues.values().forEach(EngineQueue::tick);
  }

  Known known() {
    return known;
  }

  /** The number of this node's requests at the engine. */
  synchronized int running() {
    return running;
  }

  /** The estimate of the cache for a model that it serves. */
  EngineCache cache(EngineModel model) {
    return caches.computeIfAbsent(model.ownName(), name -> new EngineCache(prefixes, name));
  }

  /** The load for a model that it serves. */
  Load load(EngineModel model) {
    EngineQueue queue = queues.get(model.ownName());
    Load load =
        queue == null
            ? new Load(running(), 1, 0, 0)
            : queue.load(Math.max(0, running() - queue.running()));
    return forecaster.isLoaded(model)
        ? load
        : new Load(
            load.inFlight(),
            load.limit(),
            load.queueNanos() + Forecast.ASSUMED_LOAD_NANOS,
            load.serviceNanos());
  }

  /**
   * What to expect of a request for a model that it serves.
   *
   * @param capacityBytes the size of the engine's memory; 0 if it is unknown
   */
  Forecast forecast(EngineModel model, long capacityBytes) {
    // An engine that answers no probes is the last choice, however fast it was.
    return known.report().state() == EngineState.BUSY
        ? new Forecast(false, 0, 0, 0, 0, Forecast.ASSUMED_LOAD_NANOS, true, false)
        : forecaster.forecast(model, capacityBytes);
  }

  /** Describes a model of an Ollama. */
  OllamaModel ollamaModel(EngineModel model) {
    String name = model.ownName();
    return new OllamaModel(
        inspector.shown(name),
        model.contextTokens(),
        contexts.computeIfAbsent(name, first -> new OllamaContexts()),
        () -> inspector.askContextTokens(name),
        clock);
  }

  /** The requests that one slot of the engine runs, one after the other, for one answer. */
  interface Turn {
    StreamHandle start(
        BiFunction<EngineRequest, ResponseListener, StreamHandle> engine,
        ResponseListener listener);
  }

  /** Sends a request for a model that it serves, when the engine has a slot for it. */
  StreamHandle send(
      EngineModel model, EngineRequest request, Requester requester, ResponseListener listener) {
    return EnginePaths.runsModel(request)
        ? send(
            model, request, requester, (engine, answer) -> engine.apply(request, answer), listener)
        : sendNow(http.currentLoop(), request, listener);
  }

  /** Starts the turn for a request when the engine has a slot for it. */
  StreamHandle send(
      EngineModel model,
      EngineRequest request,
      Requester requester,
      Turn turn,
      ResponseListener listener) {
    // Any loop may admit a waiting request. Its tokens must still arrive on the loop of its client.
    EventLoop loop = http.currentLoop();
    PromptCaches separate =
        promptCaches.computeIfAbsent(model.ownName(), name -> new PromptCaches());
    // Only a server that the node started for a GGUF model is never probed for its kind.
    EngineKind kind = Objects.requireNonNullElse(known.report().kind(), EngineKind.LLAMA_CPP);
    BiFunction<EngineRequest, ResponseListener, StreamHandle> direct =
        (sent, answer) -> sendNow(loop, sent, answer);
    return queues
        .computeIfAbsent(
            model.ownName(), name -> new EngineQueue(settings.address().toString(), clock))
        .offer(
            model,
            request,
            requester,
            queued ->
                turn.start(
                    (sent, answer) -> separate.send(kind, model, sent, requester, direct, answer),
                    forecaster.follow(model, requester, queued)),
            listener);
  }

  private StreamHandle sendNow(EventLoop loop, EngineRequest request, ResponseListener listener) {
    boolean full;
    synchronized (this) {
      if (running == 0) {
        health.onFirstRequest(clock.getAsLong());
      }
      full = running >= MAX_RUNNING;
      running += full ? 0 : 1;
    }
    if (full) {
      String why = "the engine has " + MAX_RUNNING + " requests already";
      return listener.refuse(new ServingError(ErrorCode.OVERLOADED, why));
    }
    return http.send(
        loop, settings.address(), settings.key(), request, new WatchedResponse(listener));
  }

  /** Takes the head and the end of a response as signs of the engine's health. */
  private final class WatchedResponse extends ForwardingListener {
    WatchedResponse(ResponseListener listener) {
      super(listener);
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      synchronized (AttachedEngine.this) {
        health.onBytes(clock.getAsLong());
      }
      super.onHead(status, headers);
    }

    @Override
    public void onCompleted() {
      synchronized (AttachedEngine.this) {
        running--;
      }
      super.onCompleted();
    }

    @Override
    public void onFailed(ServingError failure) {
      synchronized (AttachedEngine.this) {
        running--;
        if (failure.code() != ErrorCode.CANCELLED) {
          health.probeSoon(clock.getAsLong());
        }
      }
      super.onFailed(failure);
    }
  }

  AtomicBoolean givesLogits(EngineModel model) {
    return givesLogits.computeIfAbsent(model.ownName(), first -> new AtomicBoolean());
  }
}
