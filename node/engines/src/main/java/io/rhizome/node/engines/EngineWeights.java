// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.engines.http.EngineHttp;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.engines.probe.VectorProbes;
import io.rhizome.node.engines.queue.ProgressWatch;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.Decision;
import io.rhizome.node.models.previous.PreviousHolders;
import io.rhizome.node.models.weights.KeptWeights;
import io.rhizome.node.models.weights.NameHolders;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.models.weights.WeightsKeeper;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.vectors.VectorFingerprint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Drives the {@link WeightsKeeper}: tells it what the engines list, and probes their vectors.
 * Thread-safe; only the constructor blocks.
 */
final class EngineWeights {
  /** No event announces that an absent holder is forgotten, so a name that waits for it polls. */
  private static final long RECHECK_NANOS = 10_000_000_000L;

  private static final Duration PROBE_TIME = Duration.ofSeconds(30);

  private final EngineStore store;
  private final EngineHttp http;
  private final EngineRegistry.Dependencies ports;
  private final Runnable onStale;
  private final HeldWeightsFile file;
  private final WeightsKeeper keeper;
  private final Map<AttachedEngine, VectorProbes> probes = new ConcurrentHashMap<>();

  /** The parsed decisions of the names that have some. */
  private final Map<String, NameWeights> decided = new ConcurrentHashMap<>();

  /** The engines of the last run that have not listed their models in this one. */
  private final Set<String> silent = new HashSet<>();

  private List<String> attached = List.of();
  private volatile Map<String, NameHolders> peers = Map.of();
  private volatile Map<String, String> storedAway = Map.of();
  private volatile boolean stale;
  private volatile boolean refusesChats;
  private volatile boolean waiting;
  private volatile long reviewedNanos;

  /** A model that an engine of this node lists, or listed before its outage. */
  record Own(String name, AttachedEngine engine, EngineModel model) {
    boolean isServed() {
      return engine.known().models().containsKey(name);
    }

    /** Returns whether an operator gave it the name, which pools it for chats. */
    boolean isNamed() {
      return engine.settings.names().containsKey(name);
    }

    boolean takesTensors() {
      return engine.known().report().kind() == EngineKind.OPEN_INFERENCE;
    }

    String url() {
      return engine.settings.address().toString();
    }
  }

  /** {@code onStale} asks for a {@link #review} soon. */
  EngineWeights(
      EngineStore store,
      EngineHttp http,
      StateDirectory state,
      EngineRegistry.Dependencies ports,
      Runnable onStale) {
    this.store = store;
    this.http = http;
    this.ports = ports;
    this.onStale = onStale;
    this.file = new HeldWeightsFile(state, ports.decisions().writer());
    this.keeper =
        new WeightsKeeper(
            ports.membership().get().self(), ports.decisions().register(), file.content());
    file.content().forEach(held -> silent.add(held.engine()));
    silent.remove("");
  }

  /** Follows the register from now on. */
  void start() {
    ports
        .decisions()
        .onChange(decision -> {
          if (decision.key().kind() == Decision.Kind.WEIGHTS) {
            decided.remove(decision.key().model());
            markStale();
          }
        });
  }

  private void markStale() {
    stale = true;
    // This node decides only during a review or a request, which a tick follows anyway.
    if (!Thread.holdsLock(this)) {
      onStale.run();
    }
  }

  boolean isStale() {
    return stale || (waiting && ports.clock().getAsLong() - reviewedNanos >= RECHECK_NANOS);
  }

  /** Returns the decisions on a name. */
  NameWeights of(String name) {
    NameWeights kept =
        decided.computeIfAbsent(
            name,
            first -> {
              NameWeights read = new NameWeights(ports.decisions().register(), name);
              return read.isEmpty() ? null : read;
            });
    return kept == null ? NameWeights.NONE : kept;
  }

  /** Returns the other nodes that have a name, as of the last review. */
  NameHolders peers(String name) {
    return peers.getOrDefault(name, NameHolders.NONE);
  }

  /** Returns an absent node that has a stored model of a name, as of the last review. */
  Optional<String> absentOwner(String name) {
    return Optional.ofNullable(storedAway.get(name));
  }

  /** Gossip shows a member's death before that member is listed as absent, so both are read. */
  private Map<String, String> findStoredAway(MembershipView members) {
    Map<String, String> owners = new HashMap<>();
    for (Member member : members.members().values()) {
      if (!member.status().usable() && !ports.isRevoked().test(member.id())) {
        String name = member.state().labels().getOrDefault("name", member.id().shortName());
        member.state().models().stream()
            .filter(held -> !EngineResidency.isEngineModel(held))
            .forEach(held -> owners.put(held.model(), name));
      }
    }
    ports
        .absent()
        .get()
        .filter(held -> !EngineResidency.isEngineModel(held.model()))
        .forEach(held -> owners.put(held.model().model(), held.name()));
    return owners;
  }

  /** Returns the nodes that may get a request; empty if all may. */
  SortedSet<NodeId> eligibleHolders(String name, boolean embeds, List<Residency> advertised) {
    NameHolders others = peers(name);
    if (!embeds && others.allAnswerChats(of(name)) && !refusesChats) {
      return Collections.emptySortedSet();
    }
    return others.eligible(
        of(name),
        embeds,
        ports.membership().get().self(),
        advertised.stream().filter(held -> held.model().equals(name)).toList());
  }

  /** Returns the models that this node's engines offer under a name. */
  List<Own> own(String name) {
    return store.engines().stream()
        .filter(engine -> engine.settings.offers(name))
        .flatMap(engine ->
            Stream.ofNullable(engine.known().listed().get(name))
                .map(model -> new Own(name, engine, model)))
        .toList();
  }

  private WeightsKeeper.Holders holders(String name) {
    return new WeightsKeeper.Holders(
        own(name).stream()
            .map(own ->
                new WeightsKeeper.Listed(
                    own.url(), own.model().origin(), own.isNamed() || own.takesTensors()))
            .toList(),
        peers(name).origins());
  }

  /** Makes the decisions that the engines and the other nodes' advertisements call for. */
  synchronized void review(MembershipView members) {
    stale = false;
    reviewedNanos = ports.clock().getAsLong();
    peers = NameHolders.byName(members, ports.absent().get());
    storedAway = findStoredAway(members);
    SortedMap<String, List<Own>> names = new TreeMap<>();
    keeper.held().forEach(held -> names.put(held.name(), List.of()));
    silent.removeAll(attached.stream().filter(url -> !isAttached(url)).toList());
    attached = new ArrayList<>();
    for (AttachedEngine engine : store.engines()) {
      AttachedEngine.Known known = engine.known();
      attached.add(engine.settings.address().toString());
      if (known.report().state() == EngineState.READY) {
        silent.remove(engine.settings.address().toString());
      }
      known.listed().keySet().forEach(name -> names.put(name, own(name)));
      probesOf(engine).retain(known.models().values());
    }
    probes.keySet().retainAll(store.engines());
    boolean heard = heard().isDone();
    WeightsKeeper.Facts facts =
        new WeightsKeeper.Facts(silent::contains, ports.isRevoked(), heard, nowMillis());
    names.keySet().forEach(name -> keeper.review(name, holders(name), facts));
    if (!heard && !names.isEmpty()) {
      var _ = heard().thenRun(this::markStale);
    }
    file.save(keeper.held());
    List<Own> all = names.values().stream().flatMap(List::stream).toList();
    refusesChats = all.stream().anyMatch(own -> otherWeights(own).isPresent());
    waiting =
        refusesChats
            || names.keySet().stream().anyMatch(storedAway::containsKey)
            || keeper.held().stream().anyMatch(WeightsKeeper.Held::awaitsPeer);
    for (Own own : all) {
      if (isWorthProbing(own)) {
        var _ = probe(own);
      }
    }
  }

  private boolean isAttached(String url) {
    return store.engines().stream()
        .anyMatch(engine -> engine.settings.address().toString().equals(url));
  }

  /** A loaded model is compared once without a request, so that other vectors are reported. */
  private boolean isWorthProbing(Own own) {
    return own.isServed()
        && own.model().loaded()
        && of(own.name()).vectors().isPresent()
        && !probesOf(own.engine()).wasProbed(own.model());
  }

  private VectorProbes probesOf(AttachedEngine engine) {
    return probes.computeIfAbsent(
        engine,
        first ->
            new VectorProbes(
                (model, body) ->
                    http.post(
                        engine.settings.address(),
                        engine.settings.key(),
                        "/v1/embeddings",
                        body,
                        model.loaded() ? PROBE_TIME : Duration.ofNanos(ProgressWatch.LOAD_NANOS)),
                ports.clock()));
  }

  /** Returns a model's vectors, for which its engine may have to load it. Never fails. */
  CompletableFuture<VectorProbes.Result> probe(Own own) {
    Optional<VectorFingerprint> before = vectors(own);
    return probesOf(own.engine())
        .probe(own.model())
        .whenComplete((result, never) -> {
          if (!before.equals(vectors(own))) {
            markStale();
          }
        });
  }

  Optional<VectorFingerprint> vectors(Own own) {
    return probesOf(own.engine()).known(own.model());
  }

  /** Completes once this node has its peers' decisions. */
  CompletableFuture<Void> heard() {
    return ports.decisions().heard();
  }

  /** Returns the name's weights if a model may not answer its chats. */
  Optional<Weights> otherWeights(Own own) {
    Weights weights = own.model().origin().weights();
    if (weights == null || own.isNamed()) {
      return Optional.empty();
    }
    NameWeights kept = of(own.name());
    return kept.forKindOf(weights).isPresent()
        ? kept.inPlaceOf(weights)
        : PreviousHolders.unclaimedInPlaceOf(weights, peers(own.name()), holders(own.name()).all());
  }

  /** Says how a model's vectors differ from its name's; empty if they are not known to. */
  String otherVectors(Own own) {
    return of(own.name())
        .vectors()
        .map(KeptWeights::vectors)
        .flatMap(kept -> vectors(own).map(kept::difference))
        .orElse("");
  }

  /**
   * Returns whether a model is not worth loading for a comparison of its vectors: its weights
   * differ, and an engine with the name's weights is up.
   */
  boolean isSpared(Own own) {
    Weights weights = own.model().origin().weights();
    Weights kept = of(own.name()).vectors().map(KeptWeights::weights).orElse(null);
    return weights != null
        && kept != null
        && weights.conflictsWith(kept)
        && !own.model().loaded()
        && vectors(own).isEmpty()
        && (peers(own.name()).isServing(kept)
            || own(own.name()).stream()
                .anyMatch(
                    other -> other.isServed() && kept.equals(other.model().origin().weights())));
  }

  /** Returns whether a model may make its name's first embedding. */
  boolean mayEmbedFirst(Own own) {
    return of(own.name())
        .embedsUnchecked(own.model().origin().weights(), holders(own.name()).all());
  }

  /**
   * Returns whether the node that claimed a name should make its first embedding. Equal sizes or
   * directories do not prove equal weights, and two nodes must not begin with different vectors.
   */
  boolean leavesFirstToPeer(Own own) {
    Weights weights = own.model().origin().weights();
    return (weights == null || !weights.isExact())
        && of(own.name())
            .first()
            .map(KeptWeights::node)
            .filter(peers(own.name())::isServing)
            .isPresent();
  }

  /** Notes that a model makes no embeddings. */
  synchronized void onNoVectors(Own own) {
    keeper.onNoVectors(own.name(), own.model().origin().weights(), holders(own.name()));
  }

  /** Notes that a model answers for its name. */
  void onAnswer(Own own) {
    Weights weights = own.model().origin().weights();
    if (of(own.name()).forKindOf(weights).filter(kept -> !kept.isUsed()).isPresent()) {
      synchronized (this) {
        keeper.onAnswer(own.name(), weights);
      }
    }
  }

  /** Gives a name the vectors of its first embedding, unless it has some. */
  synchronized void onVectors(Own own, VectorFingerprint vectors) {
    keeper.onVectors(own.name(), own.model().origin().weights(), vectors, nowMillis());
  }

  /** Gives a name the weights and vectors of a model. The future completes once that is on disk. */
  synchronized CompletableFuture<Void> choose(Own own) {
    keeper.choose(
        own.name(), own.model().origin().weights(), vectors(own).orElse(null), nowMillis());
    return ports.decisions().saved();
  }

  /**
   * Completes an advertisement. It names the name's weights as long as any engine here has them,
   * and tells which requests no engine here may answer.
   */
  synchronized Residency advertise(Residency held) {
    List<Own> all = own(held.model());
    List<Own> served = all.stream().filter(Own::isServed).toList();
    ModelOrigin origin =
        keeper
            .heldWeights(held.model())
            .map(weights ->
                all.stream()
                    .map(own -> own.model().origin())
                    .filter(each -> weights.equals(each.weights()))
                    .findFirst()
                    .orElse(ModelOrigin.of(weights)))
            .orElse(EngineResidency.origin(held));
    return served.isEmpty()
        ? EngineResidency.withWeights(held, origin)
        : EngineResidency.refusing(
            EngineResidency.withWeights(held, origin),
            served.stream().allMatch(own -> otherWeights(own).isPresent()),
            served.stream().allMatch(own -> !otherVectors(own).isEmpty() || isSpared(own)));
  }

  private long nowMillis() {
    return ports.threads().loops().runtime().wallMillis();
  }
}
