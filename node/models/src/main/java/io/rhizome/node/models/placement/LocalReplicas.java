// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.store.LoadRules;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports this node's copies and carries out intents on them. Only {@link #setDraining} and {@link
 * #obstacleToLoad} are thread-safe.
 */
public final class LocalReplicas {
  /** The free slots below which the files of an unloaded copy are deleted. */
  private static final int SPARE_SLOTS = 64;

  /** The free disk space, as a multiple of a copy's size, below which its files are deleted. */
  private static final int SPARE_SIZES = 10;

  /** The reports of a resting node that share one reading of its resources, which is costly. */
  private static final int REPORTS_PER_READING = 10;

  private static final ModelProfile UNTRUSTED = new ModelProfile("unknown", 0, 0, false);

  final DemandMeter meter;
  private final Models models;
  private final LocalRequests serving;
  private final PlacementFacts facts;
  private final LivePlacementPolicy policy;
  private final CopyMarks marks;
  private final StateFile<String> drainMarker;

  /** The results of signature checks. A passed check holds until policy changes. */
  private Map<Digest, Optional<SignedManifest>> trusted = Map.of();

  private long trustedAtVersion;
  private NodeResources resources = NodeResources.NONE;
  private int reusesLeft;
  private volatile boolean draining;

  /** Creates the replicas of a node that is drained while the marker file exists. */
  LocalReplicas(
      Models models,
      LocalRequests serving,
      PlacementFacts facts,
      LivePlacementPolicy policy,
      CopyMarks marks,
      StateDirectory state,
      LongSupplier nanoClock) {
    this.marks = marks;
    this.models = models;
    this.serving = serving;
    this.facts = facts;
    this.policy = policy;
    drainMarker =
        state.file(
            "drained",
            StateFormat.reported(
                StateFormat.Codec.TEXT,
                "run `rhizome node drain --on " + Problem.THIS_NODE + "` again"));
    meter = new DemandMeter(serving, nanoClock.getAsLong());
    draining = drainMarker.read().isPresent();
  }

  synchronized void setDraining(boolean wanted) throws IOException {
    if (!wanted) {
      drainMarker.delete();
    } else if (!draining) {
      drainMarker.write("");
    }
    draining = wanted;
  }

  boolean isDraining() {
    return draining;
  }

  /** The reason why Routes or a drain keep a model off this node, which must be a member. */
  public Optional<Obstacle> obstacleToLoad(String model) {
    return policy.obstacleToLoad(model, takesNoCopies());
  }

  private boolean takesNoCopies() {
    return draining || serving.isPaused();
  }

  NodeReport measure(boolean resting) {
    long policyVersion = facts.policyVersion();
    Map<Digest, Optional<SignedManifest>> checked =
        policyVersion == trustedAtVersion ? trusted : Map.of();
    trusted = new HashMap<>();
    trustedAtVersion = policyVersion;
    marks.reconcile(models);
    Map<VersionKey, Replica> replicas = new LinkedHashMap<>();
    long evictableBytes = 0;
    for (Residency held : models.resident()) {
      Digest id = Digest.parse(held.manifest());
      Optional<SignedManifest> manifest =
          checked.getOrDefault(id, Optional.empty()).or(() -> models.manifest(id));
      trusted.put(id, manifest);
      LoadRules rules = policy.loadRules(held.model());
      ModelProfile profile =
          manifest
              .map(signed -> facts.profile(id, rules.applyTo(signed.manifest())))
              .orElse(UNTRUSTED);
      if (policy.isCached(held.model())
          && takesMainMemory(held, manifest.flatMap(models::device).orElse(null))) {
        evictableBytes += profile.memoryBytes();
      }
      VersionKey key = new VersionKey(held.model(), held.version());
      // The served manifest stands for the version if two have the same number.
      replicas.merge(
          key,
          new Replica(
              key,
              Replica.State.of(held.state()),
              held.state().isServed() && models.isPinned(id),
              profile,
              meter.serviceSeconds(key),
              meter.busyCores(key),
              ""),
          (one, other) -> one.state().isServed() ? one : other);
    }
    for (VersionKey key : marks.keptOff()) {
      Replica held =
          replicas.getOrDefault(
              key, Replica.idle(key, Replica.State.FAILED, false, ModelProfile.UNKNOWN));
      if (!held.state().isServed() && policy.hasStandbys(key.model())) {
        replicas.put(key, Replica.idle(key, held.state(), true, held.profile()));
      }
    }
    return NodeReport.of(
            readResources(evictableBytes, resting),
            takesNoCopies(),
            List.copyOf(replicas.values()),
            meter.requestsPerSecond())
        .withJobs(meter.jobs());
  }

  /** Ages the last reading of the resources. */
  void skipRounds(int skipped) {
    reusesLeft -= skipped;
  }

  private NodeResources readResources(long evictableBytes, boolean resting) {
    if (!resting || --reusesLeft <= 0) {
      resources = facts.resources(evictableBytes);
      reusesLeft = REPORTS_PER_READING;
    }
    return resources;
  }

  /** True if a copy is loaded on the CPU, or is being reloaded and so has no device yet. */
  private boolean takesMainMemory(Residency held, @Nullable Device device) {
    return held.state() == Residency.State.EVICTED
        ? models.runningLoad().filter(load -> load.model().equals(held.model())).isPresent()
        : Device.CPU.equals(device);
  }

  /** Begins an intent. {@code onProgress} is called on any thread. */
  CompletableFuture<?> execute(Move intent, Runnable onProgress) {
    VersionKey key = intent.key();
    boolean protects = policy.hasStandbys(key.model());
    if (protects
        && models.resident().stream()
            .noneMatch(
                held -> held.model().equals(key.model()) && held.version() == key.version())) {
      marks.add(CopyMarks.Mark.SPARE, List.of(key));
    }
    if (intent.action() == Move.Action.FETCH) {
      return models.fetchAhead(key.model(), key.version(), progress -> onProgress.run());
    }
    if (intent.action() != Move.Action.UNLOAD) {
      return models.place(
          key.model(),
          key.version(),
          intent.action() == Move.Action.LOAD,
          progress -> onProgress.run());
    }
    boolean crowded =
        models.freeSlots() < SPARE_SLOTS
            || models.freeDiskBytes() / SPARE_SIZES < intent.profile().fileBytes();
    // The files of a superseded version may be the last ones, and a protected copy's make a
    // standby.
    return models.release(
        key.model(),
        key.version(),
        crowded && !protects && intent.reason() != Move.Reason.SUPERSEDED);
  }
}
