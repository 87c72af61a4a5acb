// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.executor.example.VectorProbe;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.ModelTrials;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.vectors.VectorFingerprint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link VectorRules} to pushes, unloads, changes of policy and bundles. Futures fail
 * with a {@link ModelException}. Thread-safe.
 */
public final class VectorsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(VectorsFeature.class);

  /** A command waits only so long for its check. The comparison goes on, and is recorded. */
  private static final Duration CHECK_LIMIT = Duration.ofSeconds(30);

  private static final Duration LOOKUP_LIMIT = Duration.ofSeconds(10);

  private final Models models;
  private final ManifestResolver manifests;
  private final ModelNames names;
  private final Decisions decisions;
  private final PolicyEnrolledMembers enrolled;
  private final PolicyStore policy;
  private final NodeRuntime runtime;
  private final Fingerprints fingerprints;
  private final Executor threads;

  public VectorsFeature(
      Models models,
      ManifestResolver manifests,
      ModelNames names,
      Decisions decisions,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PolicyStore policy,
      LocalExecutor executor,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.models = models;
    this.manifests = manifests;
    this.names = names;
    this.decisions = decisions;
    this.enrolled = enrolled;
    this.policy = policy;
    this.runtime = runtime;
    fingerprints =
        new Fingerprints(models, manifests, names, decisions, membership, executor, runtime::nanos);
    // A comparison may wait for a download, which the shared pool cannot spare a thread for.
    threads = runtime.blockingPool(shutdown, "rhizome-vectors");
    names.compareVectorsBy(this::compareRecorded);
  }

  /** Either model may have changed since its fallback was set, so each use compares them again. */
  private Optional<String> compareRecorded(Target first, Target second, boolean embeds) {
    Vectors wanted = fingerprints.known(first);
    Vectors offered = fingerprints.known(second);
    return embeds && (wanted.fingerprint() == null || offered.fingerprint() == null)
        ? Optional.of(
            "the vectors of %s are not known yet"
                .formatted((wanted.fingerprint() == null ? wanted : offered).label()))
        : wanted.checkSameAs(offered);
  }

  /**
   * Imports a pushed model, unless it would give its name other vectors. Does not block.
   *
   * @param replace true if the operator wants other vectors, and all requests to switch at once
   */
  public CompletableFuture<ReadyModel> importModel(
      SignedManifest pushed, List<BlobWriter> staged, boolean replace) {
    if (!VectorProbe.embeds(pushed.manifest())) {
      return models.importModel(pushed, staged);
    }
    String name = pushed.manifest().name();
    long version = pushed.manifest().version();
    return CompletableFuture.supplyAsync(() -> planPush(pushed, replace), threads)
        .thenCompose(check -> models.importModel(pushed, staged, check))
        .thenCompose(ready -> {
          if (replace) {
            names.versions().switchAtOnce(name, version);
          }
          return decisions.saved().thenApply(saved -> ready);
        });
  }

  /** Finds the vectors to compare with before the new version takes memory. */
  private ModelTrials.Trial<Vectors> planPush(SignedManifest pushed, boolean replace) {
    String name = pushed.manifest().name();
    long version = pushed.manifest().version();
    VectorRules rules = new VectorRules(new KnownVersions(List.of()));
    Vectors now =
        replace
                || rules
                    .mesh()
                    .current(name)
                    .filter(current -> stays(current, name, version))
                    .isPresent()
            ? Vectors.none(name)
            : rules.currentVectors(name);
    List<Map.Entry<VersionChoice, Vectors>> beside = new ArrayList<>();
    for (VersionChoice choice : storedChoices()) {
      if (choice.splits() && choice.model().equals(name) && choice.versions().contains(version)) {
        choice.versions().stream()
            .filter(other -> other != version)
            .forEach(other -> beside.add(Map.entry(choice, fingerprints.of(name, other))));
      }
    }
    return loaded -> {
      Vectors next = fingerprints.probe(loaded);
      VectorRules.requireSame(name, now, next);
      for (Map.Entry<VersionChoice, Vectors> other : beside) {
        VectorRules.requireUnmixed(other.getKey(), other.getValue(), next);
      }
      fingerprints.record(loaded, next);
      return next;
    };
  }

  /**
   * Returns whether a push leaves its name alone, as one of an earlier version to a further node
   * does.
   */
  private boolean stays(Target current, String name, long pushed) {
    return current.model().equals(name)
        && (pushed == current.version()
            || (pushed < current.version()
                && fingerprints.copiesOf(name).stream()
                    .anyMatch(
                        held -> held.version() == current.version() && held.state().isServed())));
  }

  private List<VersionChoice> storedChoices() {
    return VersionChoice.KINDS.stream()
        .flatMap(kind -> policy.snapshot().list(kind).values().stream())
        .map(document -> VersionChoice.of(document.key(), document.body()))
        .toList();
  }

  /**
   * Checks a proposal. Anyone may send one, so only an operator's signature causes any work; voters
   * refuse the others. Does not block.
   */
  public CompletableFuture<Void> checkProposal(Proposal proposal, boolean replace) {
    if (proposal.changes().stream().noneMatch(VectorsFeature::choosesVersions)
        || !isOfOperator(proposal)) {
      return CompletableFuture.completedFuture(null);
    }
    return checkInTime(rules -> checkDocuments(rules, proposal.changes(), replace));
  }

  /**
   * Checks that an unload may give a model's name, and each of its aliases, to another version.
   * Does not block.
   *
   * @param next the version to which the model's own name moves; 0 if it stays
   * @param nextAmong returns the same for an alias of some versions
   */
  public CompletableFuture<Void> checkUnload(
      String model, long next, ToLongFunction<List<Long>> nextAmong) {
    Map<String, Long> moves = new TreeMap<>(Map.of(model, next));
    aliasesOf(model).forEach((alias, listed) -> moves.put(alias, nextAmong.applyAsLong(listed)));
    moves.values().removeIf(version -> version == 0);
    return moves.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : checkInTime(rules -> {
          for (Map.Entry<String, Long> move : moves.entrySet()) {
            rules.checkMove(move.getKey(), model, move.getValue());
          }
        });
  }

  /** Returns the aliases that choose one of several versions of a model. Does not block. */
  public Map<String, List<Long>> aliasesOf(String model) {
    Map<String, List<Long>> aliases = new TreeMap<>();
    for (VersionChoice choice : storedChoices()) {
      if (choice.model().equals(model) && !choice.splits() && choice.versions().size() > 1) {
        aliases.put(choice.document().name(), choice.versions());
      }
    }
    return aliases;
  }

  /** Compares two versions by their recorded fingerprints alone. Does not block. */
  public boolean mayDiffer(String model, long one, long other) {
    return fingerprints.known(model, one).checkSameAs(fingerprints.known(model, other)).isPresent();
  }

  /** Returns the recorded fingerprint of a version. Does not block. */
  public Optional<VectorFingerprint> fingerprintOf(String model, long version) {
    return Optional.ofNullable(fingerprints.known(model, version).fingerprint());
  }

  /** Returns true if a version is known to be no embedder of texts or images. Blocks. */
  public boolean isExempt(String model, long version) {
    try {
      return !VectorProbe.embeds(fingerprints.manifestOf(model, version));
    } catch (ModelException e) {
      log.debug("{}:{} counts as an embedder: {}", model, version, e.getMessage());
      return false;
    }
  }

  private interface Check {
    void run(VectorRules rules) throws ModelException;
  }

  private CompletableFuture<Void> checkInTime(Check check) {
    CompletableFuture<Void> checked =
        CompletableFuture.runAsync(
            () -> {
              try {
                check.run(new VectorRules(new KnownVersions(List.of())));
              } catch (ModelException e) {
                throw new CompletionException(e);
              }
            },
            threads);
    return runtime
        .orTimeout(checked, CHECK_LIMIT)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                ApiErrors.unwrap(failure) instanceof TimeoutException
                    ? new ModelException(
                        ModelException.Code.UNAVAILABLE,
                        "this node is still fetching and running the versions, to compare their vectors; try again in a minute")
                    : failure));
  }

  private static boolean choosesVersions(Change change) {
    return VersionChoice.KINDS.contains(change.key().kind());
  }

  private boolean isOfOperator(Proposal proposal) {
    Proof proof = proposal.proof();
    try {
      NodeId signer = NodeId.parse(proof.subject());
      return enrolled.current().isOperator(signer)
          && enrolled
              .current()
              .verify(signer, proposal.signedBytes().toArray(), proof.signature().toArray());
    } catch (IllegalArgumentException noKey) {
      return false;
    }
  }

  /**
   * Checks a bundle before it is kept. Blocks.
   *
   * @param arriving its models, whose files are in the store
   * @param switching those of them to which their names will move without a document
   * @param next the policy that this node will have
   * @param replace true if names may get other vectors. They may still not mix them.
   */
  public void checkBundle(
      List<SignedManifest> arriving,
      List<SignedManifest> switching,
      PolicySnapshot next,
      boolean replace)
      throws ModelException {
    VectorRules rules = new VectorRules(new KnownVersions(arriving));
    for (SignedManifest model : switching) {
      Manifest manifest = model.manifest();
      if (!replace
          && VectorProbe.embeds(manifest)
          && rules
              .mesh()
              .current(manifest.name())
              .filter(now -> now.version() < manifest.version())
              .isPresent()) {
        rules.checkMove(manifest.name(), manifest.name(), manifest.version());
      }
    }
    PolicySnapshot own = policy.snapshot();
    List<Change> changes = new ArrayList<>();
    for (String kind : VersionChoice.KINDS) {
      for (Resource document : next.list(kind).values()) {
        if (!own.get(kind, document.key().name())
            .map(Resource::body)
            .equals(Optional.of(document.body()))) {
          changes.add(Change.put(document.key(), document.body(), Change.ANY));
        } else {
          for (SignedManifest model : arriving) {
            rules.checkArrival(
                VersionChoice.of(document.key(), document.body()),
                model.manifest().name(),
                model.manifest().version());
          }
        }
      }
      own.list(kind).values().stream()
          .filter(document -> next.get(kind, document.key().name()).isEmpty())
          .forEach(document -> changes.add(Change.delete(document.key(), Change.ANY)));
    }
    checkDocuments(rules, changes, replace);
  }

  /** Moves all requests to the embedders of a kept bundle. Blocks. */
  public void switchAtOnce(List<SignedManifest> switching) {
    for (SignedManifest model : switching) {
      Manifest manifest = model.manifest();
      if (VectorProbe.embeds(manifest)) {
        names.versions().switchForward(manifest.name(), manifest.version());
      }
    }
    decisions.saved().join();
  }

  private void checkDocuments(VectorRules rules, List<Change> changes, boolean replace)
      throws ModelException {
    for (Change change : changes) {
      String name = change.key().name();
      if (!choosesVersions(change)) {
        continue;
      }
      if (change.body() != null) {
        VersionChoice choice = VersionChoice.of(change.key(), change.body());
        rules.check(choice, replace);
        rules.checkFallback(choice, FallbackSpec.of(CanonicalJson.read(change.body())).models());
      } else if (!replace && !keepsDocument(change, changes)) {
        long decided = names.versions().decided(name);
        if (decided != 0) {
          rules.checkMove(name, name, decided);
        }
      }
    }
  }

  /** Returns whether the other kind of document still chooses a name's version after a deletion. */
  private boolean keepsDocument(Change deletion, List<Change> changes) {
    return storedChoices().stream()
        .map(VersionChoice::document)
        .filter(key -> key.name().equals(deletion.key().name()))
        .anyMatch(key ->
            changes.stream()
                .noneMatch(change -> change.key().equals(key) && change.body() == null));
  }

  /** The mesh as one check sees it. Each version is looked up once. Not thread-safe. */
  private final class KnownVersions implements VectorRules.Mesh {
    private final List<SignedManifest> arriving;
    private final Map<Target, Vectors> found = new HashMap<>();

    KnownVersions(List<SignedManifest> arriving) {
      this.arriving = arriving;
    }

    /** A name that no holder serves, as after an unload, keeps the vectors of its newest copy. */
    @Override
    public Optional<Target> current(String name) {
      Target now = names.current(name, 0);
      List<Long> versions = versionsOf(now.model());
      long version = names.described(name, 0).version();
      return (versions.contains(version)
              ? Optional.of(version)
              : versions.stream().max(Long::compare))
          .map(existing -> new Target(now.model(), existing));
    }

    private List<Long> versionsOf(String model) {
      try {
        Fingerprints.await(
            CompletableFuture.allOf(
                decisions.heard(), manifests.missing().far().findModel(model, 0)),
            LOOKUP_LIMIT,
            model);
      } catch (ModelException e) {
        log.debug("only the known copies of {} count: {}", model, e.getMessage());
      }
      return fingerprints.copiesOf(model).stream().map(Residency::version).toList();
    }

    private Optional<SignedManifest> findArriving(String model, long version) {
      return arriving.stream()
          .filter(
              each -> each.manifest().name().equals(model) && each.manifest().version() == version)
          .findFirst();
    }

    @Override
    public Vectors vectorsOfEngine(String model) {
      return fingerprints.ofEngine(names.current(model, 0).model());
    }

    @Override
    public boolean has(String model, long version) {
      return findArriving(model, version).isPresent() || versionsOf(model).contains(version);
    }

    @Override
    public Vectors vectorsOf(String model, long version) {
      return found.computeIfAbsent(
          new Target(model, version),
          first ->
              findArriving(model, version)
                  .map(fingerprints::ofArriving)
                  .orElseGet(() -> fingerprints.of(model, version)));
    }
  }
}
