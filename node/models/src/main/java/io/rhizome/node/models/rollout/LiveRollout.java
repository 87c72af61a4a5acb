// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.models.names.ResponseComparer;
import io.rhizome.node.models.names.VersionSteering;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import io.rhizome.scheduler.rollout.Agreement;
import io.rhizome.scheduler.rollout.Rollout;
import io.rhizome.scheduler.rollout.RolloutCopies.Operation;
import io.rhizome.scheduler.rollout.RolloutPlan;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.scheduler.rollout.RolloutView;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import io.rhizome.scheduler.rollout.VersionSplit;
import io.rhizome.store.Digest;
import io.rhizome.text.Printable;
import io.rhizome.v1.RolloutInfo;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects one {@link Rollout} to requests, peers and models. Other threads only fill its meters
 * and its inbox, and read the state that the driver's thread has published.
 */
final class LiveRollout implements VersionSteering {
  private static final Logger log = LoggerFactory.getLogger(LiveRollout.class);
  private static final int MAX_INBOX = 16;

  /** A bound above the size of any valid state. */
  private static final int MAX_STATE_BYTES = 256 << 10;

  final RolloutDocument.Id id;
  final RolloutPlan plan;

  /** The last state of the revision before this one; empty if there is none. */
  final RolloutState predecessor;

  private final String spec;
  private final boolean endedByOperator;
  private final @Nullable ComparisonMeter comparisons;
  private final Rollout rollout;
  private final VersionMeter baseline = new VersionMeter();
  private final VersionMeter canary = new VersionMeter();
  private final Queue<RolloutState> inbox = new ArrayBlockingQueue<>(MAX_INBOX);
  private final NodeRuntime runtime;
  private final NameVersions names;
  private volatile Published published;
  private @Nullable String failure;

  private record Published(RolloutProgress progress, VersionSplit split, RolloutState state) {}

  LiveRollout(
      RolloutDocument document,
      RolloutState predecessor,
      RolloutProgress initial,
      NameVersions names,
      NodeRuntime runtime) {
    this.names = names;
    this.runtime = runtime;
    id = document.id();
    plan = document.plan();
    this.predecessor = predecessor;
    spec = document.spec();
    endedByOperator = !RolloutSpec.of(spec).verdict().isEmpty();
    ResponseComparison comparison = document.comparison();
    comparisons = comparison == null ? null : new ComparisonMeter(plan, comparison, runtime);
    rollout = new Rollout(plan, initial, runtime.nanos(), runtime.newRandom());
    long before = names.rolledOut(id.model());
    long used = names.used(id.model());
    if (before != 0) {
      rollout.resumeFrom(before);
    } else if (used != 0
        && used <= Math.max(plan.from(), plan.to())
        && initial.phase() == RolloutProgress.Phase.RUNNING) {
      rollout.resumeFrom(used);
    }
    published =
        new Published(rollout.progress(), rollout.split(), RolloutState.getDefaultInstance());
  }

  @Override
  public VersionSplit split() {
    return published.split();
  }

  @Override
  public long nowNanos() {
    return runtime.nanos();
  }

  @Override
  public void record(long version, boolean answered, long nanos) {
    if (version == plan.from()) {
      baseline.record(answered, nanos);
    } else if (version == plan.to()) {
      canary.record(answered, nanos);
    }
  }

  @Override
  public void recordModelError(long version) {
    if (version == plan.from()) {
      baseline.recordModelError();
    } else if (version == plan.to()) {
      canary.recordModelError();
    }
  }

  @Override
  public @Nullable ResponseComparer comparer() {
    return comparisons;
  }

  RolloutVersions versions() {
    RolloutProgress.Phase phase = published.progress().phase();
    return phase == RolloutProgress.Phase.COMPLETED
        ? new RolloutVersions(plan.to(), plan.from())
        : new RolloutVersions(plan.from(), plan.to(), phase == RolloutProgress.Phase.RUNNING);
  }

  RolloutState publishedState() {
    return published.state();
  }

  /** Queues a state for the next round. A full inbox drops it; peers repeat themselves. */
  void receive(RolloutState state) {
    if (RolloutDocument.Id.of(state).equals(id) && state.getSerializedSize() <= MAX_STATE_BYTES) {
      inbox.offer(state);
    }
  }

  Rollout.Effects runRound(RolloutView view) {
    for (int left = inbox.size(); left > 0; left--) {
      try {
        rollout.onSummary(RolloutMessages.decode(inbox.remove()));
      } catch (IllegalArgumentException e) {
        log.debug("Rollout/{} ignores a malformed state: {}", id.model(), e.getMessage());
      }
    }
    rollout.onSiteVersion(names.rolledOut(id.model()));
    return rollout.onRound(
        runtime.nanos(),
        view,
        baseline.drain(),
        canary.drain(),
        comparisons == null ? Agreement.EMPTY : comparisons.drain());
  }

  /** The state for this node's disk. */
  RolloutState storedState() {
    return state().toBuilder().setSpec(spec).build();
  }

  private RolloutState state() {
    return RolloutMessages.encode(id, rollout.summary());
  }

  void publish() {
    RolloutProgress now = rollout.progress();
    if (now.phase() != published.progress().phase() || now.wave() != published.progress().wave()) {
      log.info("Rollout/{} is {}: {}", id.model(), now.phase(), Printable.escape(now.reason()));
    }
    long base = rollout.split().base();
    if (base != published.split().base() || names.rolledOut(id.model()) == 0) {
      names.setRolledOut(id.model(), base);
    }
    published = new Published(now, rollout.split(), state());
    recordVerdict();
  }

  /** Gives the model's name to the winner, so that it stays there if the document is deleted. */
  private void recordVerdict() {
    RolloutVersions both = versions();
    if (!both.running()) {
      long rank = 2 * id.revision() + (both.stable() == plan.from() ? 1 : 0);
      names.onVerdict(id.model(), both.stable(), both.other(), id.stampMillis() / 1_000, rank);
    }
  }

  /** Begins an operation, or fails a load that has an obstacle. Such a failure reverts nothing. */
  static CompletableFuture<?> unlessForbidden(
      Operation operation, @Nullable Obstacle obstacle, Supplier<CompletableFuture<?>> begin) {
    return operation.kind() != Operation.Kind.UNLOAD && obstacle != null
        ? CompletableFuture.failedFuture(
            new ModelException(ModelException.Code.FORBIDDEN, "the node is " + obstacle.text()))
        : begin.get();
  }

  /** Begins an operation. A new copy is pinned if a copy that it may replace is. */
  CompletableFuture<?> begin(Operation operation, Models models) {
    String model = id.model();
    if (operation.kind() == Operation.Kind.FETCH) {
      return models.fetchAhead(model, operation.version(), progress -> {});
    }
    if (operation.kind() == Operation.Kind.UNLOAD) {
      return models.unload(model, operation.version());
    }
    return hasPinnedCopy(models)
        ? models.load(model, operation.version(), progress -> {})
        : models.place(model, operation.version(), true, progress -> {});
  }

  boolean hasPinnedCopy(Models models) {
    return models.resident().stream()
        .anyMatch(held ->
            held.model().equals(id.model())
                && held.state().isServed()
                && models.isPinned(Digest.parse(held.manifest())));
  }

  void onEnded(Operation operation, String node, @Nullable Throwable error) {
    rollout.onOperationEnded(runtime.nanos(), error == null);
    failure = null;
    if (error != null) {
      String reason =
          "%s cannot %s version %d: %s"
              .formatted(
                  node,
                  operation.kind().name().toLowerCase(Locale.ROOT),
                  operation.version(),
                  error.getMessage());
      failure = "Rollout/" + id.model() + ": " + reason;
      log.warn(failure);
      if (operation.equals(new Operation(Operation.Kind.LOAD, plan.to()))
          && error instanceof ModelException e
          && e.code() == ModelException.Code.INVALID) {
        rollout.onUnloadable(reason);
      }
    }
  }

  /** The error of the latest operation. */
  Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  RolloutInfo describe(RolloutView view) {
    RolloutProgress progress = rollout.progress();
    RolloutInfo.Builder info =
        RolloutInfo.newBuilder()
            .setModel(id.model())
            .setFromVersion(plan.from())
            .setToVersion(plan.to())
            .setPhase(progress.phase().name())
            .setReason(progress.reason())
            .setEndedByOperator(endedByOperator)
            .setWaitingFor(rollout.waitingFor())
            .setUnapprovedWave(plan.awaitsApproval(progress) ? progress.wave() + 1 : 0);
    Map<Integer, List<Host>> byWave =
        view.nodes().stream().collect(Collectors.groupingBy(node -> plan.waveOf(node.site())));
    for (int wave = 0; wave <= plan.lastWave(); wave++) {
      List<Host> nodes = byWave.getOrDefault(wave, List.of());
      info.addWavesBuilder()
          .addAllSites(wave < plan.lastWave() ? plan.waves().get(wave) : List.of())
          .setState(plan.stateOf(wave, progress).name())
          .setOutcome(progress.outcomes().getOrDefault(wave, ""))
          .setSkipped(progress.wasSkipped(wave))
          .setSitesAway(wave < plan.lastWave() ? countAway(plan.waves().get(wave), nodes) : 0)
          .setNodes(nodes.size())
          .setOldCopies((int) nodes.stream().filter(node -> node.hasLoaded(plan.from())).count())
          .setNewCopies((int) nodes.stream().filter(node -> node.hasLoaded(plan.to())).count());
    }
    return info.build();
  }

  private static int countAway(Collection<String> sites, List<Host> living) {
    return sites.size() - (int) living.stream().map(Host::site).distinct().count();
  }
}
