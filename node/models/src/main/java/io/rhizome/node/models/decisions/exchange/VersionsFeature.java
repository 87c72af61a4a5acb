// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions.exchange;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.models.ModelChangeListener;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.Copies;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.store.Digest;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives {@link NameVersions}. If this node serves a version that its site has kept after the mesh
 * has switched, it also fetches the new one, unless that would cross a metered link.
 */
public final class VersionsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(VersionsFeature.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The time for the peers to hear that a name has moved, before its old version is unloaded. */
  private static final Duration SPREAD_TIME = Duration.ofMillis(500);

  private static final long RETRY_NANOS = 30_000_000_000L;

  /** A site that is behind for less time is no problem: it is fetching the new version. */
  private static final long PATIENCE_NANOS = 60_000_000_000L;

  /** The most models that are reported as down. */
  private static final int MAX_DOWN = 64;

  private final ThisNode self;
  private final Decisions decisions;
  private final Models models;
  private final ModelNames names;
  private final Membership membership;
  private final KnownMembers members;
  private final LinkProfiles links;
  private final NodeRuntime runtime;
  private final PlacementFeature placement;
  private final VectorsFeature vectors;
  private final KnownCopies copies;
  private final NameVersions versions;
  private final RoundDriver driver;
  private final AtomicBoolean stepWaits = new AtomicBoolean();
  private final AtomicBoolean decisionsChanged = new AtomicBoolean(true);

  /** The models whose old version this node serves to its site. */
  private final Map<String, Lag> lags = new ConcurrentSkipListMap<>();

  private volatile boolean started;
  private volatile boolean waitsForTime;

  /** The copies at the latest update. Confined to the driver. */
  private Map<String, Copies> seen = Map.of();

  /** The time since which a site is behind, and the latest attempt to end that. */
  private record Lag(long sinceNanos, long retryNanos, CompletableFuture<?> fetch) {}

  public VersionsFeature(
      ThisNode self,
      Decisions decisions,
      Models models,
      ModelNames names,
      PlacementFeature placement,
      VectorsFeature vectors,
      Membership membership,
      KnownMembers members,
      LinkProfiles links,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.self = self;
    this.decisions = decisions;
    this.models = models;
    this.names = names;
    this.membership = membership;
    this.members = members;
    this.links = links;
    this.runtime = runtime;
    this.vectors = vectors;
    this.placement = placement;
    copies = new KnownCopies(self, models, membership, members, placement::hasStandbys);
    versions = new NameVersions(decisions.register(), copies, runtime::nanos);
    versions.checkVectorsBy(vectors::mayDiffer);
    versions.findAliasesBy(vectors::aliasesOf);
    driver = shutdown.add(runtime.rounds("versions", new Rounds()));
    names.decideBy(versions, decisions::heard);
    models.setChangeListener(new NameUpdates());
    placement.onRulesChange(() -> {
      driver.execute(copies::onPolicyChange);
      requestStep();
    });
    decisions.onChange(decision -> {
      decisionsChanged.set(true);
      requestStep();
    });
  }

  @Override
  public void start() {
    started = true;
    membership.onChange(view -> requestStep());
    requestStep();
  }

  private void requestStep() {
    if (started && !stepWaits.getAndSet(true)) {
      driver.execute(this::step);
    }
  }

  @SuppressWarnings("ReferenceEquality") // KnownCopies returns the same map until a copy changes.
  private void step() {
    stepWaits.set(false);
    Map<String, Copies> now = copies.get();
    boolean decided = decisionsChanged.getAndSet(false);
    if (decided || now != seen || waitsForTime) {
      seen = now;
      boolean heard = decisions.heard().isDone();
      waitsForTime = versions.update(heard) || !heard;
    }
    if (decided) {
      placement.onVersionsChange();
    }
    catchUp();
    driver.wake();
  }

  private void catchUp() {
    long nowNanos = runtime.nanos();
    Set<String> behind = new HashSet<>();
    for (Residency held : models.resident()) {
      String model = held.model();
      if (held.state().isServed()
          && held.version() == versions.used(model)
          && versions.isSiteBehind(model)
          && !names.isSetByPolicy(model)) {
        behind.add(model);
        Lag lag =
            lags.computeIfAbsent(
                model,
                first -> new Lag(nowNanos, nowNanos, CompletableFuture.completedFuture(null)));
        if (lag.fetch().isDone() && nowNanos - lag.retryNanos() >= 0 && mayFetch(model)) {
          lags.put(model, new Lag(lag.sinceNanos(), nowNanos + RETRY_NANOS, fetch(held)));
        }
      }
    }
    lags.keySet().retainAll(behind);
  }

  /** True if this node may load the new version, and gets it without a metered link. */
  private boolean mayFetch(String model) {
    long version = versions.decided(model);
    return placement.obstacleToLoad(model).isEmpty()
        && membership.get().members().values().stream()
            .filter(member -> member.status().usable())
            .filter(member -> member.id().equals(self.id()) || !links.to(member.id()).isMetered())
            .flatMap(member -> member.state().models().stream())
            .anyMatch(held -> held.model().equals(model) && held.version() == version);
  }

  /** The new copy is pinned if an operator had pinned the old one. */
  private CompletableFuture<?> fetch(Residency old) {

    Digest id = Digest.parse(old.manifest());
    long version = versions.decided(old.model());
    CompletableFuture<?> load =
        models.isPinned(id) && !models.isOnlyPushed(id)
            ? models.load(old.model(), version, progress -> {})
            : models.place(old.model(), version, true, progress -> {});
    return load.whenComplete((done, error) -> {
      if (error != null) {
        log.warn("cannot load version {} of {}: {}", version, old.model(), error.getMessage());
      }
    });
  }

  @Override
  public List<Problem> problems() {
    long nowNanos = runtime.nanos();
    return Stream.concat(
            lags.entrySet().stream()
                .filter(lag -> nowNanos - lag.getValue().sinceNanos() >= PATIENCE_NANOS)
                .map(lag -> problem(lag.getKey())),
            versions.withoutHolder(!members.far().mayExist()).stream()
                .filter(model -> !names.isSetByPolicy(model))
                .limit(MAX_DOWN)
                .map(this::downProblem))
        .toList();
  }

  private Problem downProblem(String model) {
    long version = versions.decided(model);
    long next = versions.successor(model, Set.of(version), NameVersions.Reach.ALL_NODES);
    if (next != 0 && vectors.mayDiffer(model, version, next)) {
      return ProblemKind.MODEL_DOWN.of(
          model,
          "",
          "model %s is down: no node serves its current version, %d, and version %d may give other vectors"
              .formatted(model, version, next),
          "start a holder, or run `rhizome model load %1$s --version %2$d`; or run `rhizome model unload %1$s --version %2$d --replace-vectors`, and build the search index again"
              .formatted(model, version));
    }
    return ProblemKind.MODEL_DOWN.of(
        model,
        "",
        "model %s is down: no node that is up has its current version, %d"
            .formatted(model, version),
        "start a holder, or push the model again; to go back to another version, run `rhizome model unload %s --version %d --everywhere`"
            .formatted(model, version));
  }

  private Problem problem(String model) {
    long version = versions.decided(model);
    return ProblemKind.VERSION_BEHIND.of(
        model,
        self.site(),
        "this site answers with version %d of %s, because it lacks version %d"
            .formatted(versions.used(model), model, version),
        "run `rhizome model load %s --version %d --on %s`, or bring the version by a bundle"
            .formatted(model, version, Problem.THIS_NODE));
  }

  @Override
  public void drain() {
    driver.close();
  }

  private final class NameUpdates implements ModelChangeListener {
    @Override
    public void onPushed(String model, long version) {
      versions.onPushed(model, version);
      decisions.saved().join();
    }

    @Override
    public void onLoaded(String model, long version) {
      Optional<NameVersions.KeptName> kept = versions.onLoaded(model, version);
      decisions.saved().join();
      if (kept.isPresent()) {
        throw new CompletionException(
            new ModelException(
                ModelException.Code.CONFLICT, describeConflict(model, version, kept.get())));
      }
    }

    private static String describeConflict(String model, long loaded, NameVersions.KeptName kept) {
      String remedy =
          kept.isAlias()
              ? "list only version %d in the Model '%s', apply it with `rhizome policy apply -f FILE --replace-vectors`, load the version again"
                  .formatted(loaded, kept.name())
              : "run `rhizome model unload %s --version %d --replace-vectors`"
                  .formatted(model, kept.version());
      return "%1$s:%2$d is loaded, but does not get the name '%3$s': it may give other vectors than %1$s:%4$d, which would spoil a search index. Ask for '%1$s:%2$d'; or %5$s, and build the index again"
          .formatted(model, loaded, kept.name(), kept.version(), remedy);
    }

    @Override
    public CompletableFuture<Boolean> onUnloading(
        String model, Set<Long> unloaded, NameVersions.Reach reach) {
      return vectors
          .checkUnload(
              model,
              versions.successor(model, unloaded, reach),
              listed -> versions.successorAmong(model, listed, unloaded, reach))
          .thenCompose(passed -> spread(versions.onUnloading(model, unloaded, reach)));
    }

    @Override
    public CompletableFuture<Boolean> onReplacingVectors(String model, long version) {
      long next = versions.successor(model, Set.of(version), NameVersions.Reach.ALL_NODES);
      if (next != 0) {
        versions.switchAtOnce(model, next);
      }
      return spread(
          versions.onUnloading(model, Set.of(version), NameVersions.Reach.ALL_NODES) || next != 0);
    }

    private CompletableFuture<Boolean> spread(boolean moved) {
      decisionsChanged.set(true);
      requestStep();
      return moved
          ? decisions.saved().thenApplyAsync(saved -> true, runtime.delayed(SPREAD_TIME))
          : CompletableFuture.completedFuture(false);
    }

    @Override
    public void onReleased(String model, long version) {
      versions.onReleased(model, version);
      decisionsChanged.set(true);
      requestStep();
    }
  }

  private final class Rounds implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return waitsForTime || !lags.isEmpty();
    }

    @Override
    public void runRound() {
      step();
    }

    @Override
    public long intervalNanos() {
      return (waitsForTime ? 1 : RoundDriver.SLEEP_ROUNDS) * INTERVAL.toNanos();
    }
  }
}
