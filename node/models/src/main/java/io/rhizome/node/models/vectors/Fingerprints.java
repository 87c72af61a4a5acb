// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.example.VectorProbe;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.Decision;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.versions.VersionManifests;
import io.rhizome.node.models.weights.KeptWeights;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.vectors.VectorFingerprint;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Finds the vectors of a version. A node that has run an embedder writes its fingerprint to the
 * register of decisions, so that others need neither its files nor its holders. A version without
 * an entry, such as one from release 0.6, is fetched and tried once. Thread-safe; blocks.
 */
final class Fingerprints {
  /** Changes of models that are no embedders wait this long for a silent holder. */
  private static final Duration MANIFEST_LIMIT = Duration.ofSeconds(5);

  private static final Duration TRIAL_LIMIT = Duration.ofHours(1);

  private final Models models;
  private final ManifestResolver manifests;
  private final ModelNames names;
  private final Decisions decisions;
  private final Membership membership;
  private final Executor executor;
  private final LongSupplier nanoClock;

  Fingerprints(
      Models models,
      ManifestResolver manifests,
      ModelNames names,
      Decisions decisions,
      Membership membership,
      Executor executor,
      LongSupplier nanoClock) {
    this.models = models;
    this.manifests = manifests;
    this.names = names;
    this.decisions = decisions;
    this.membership = membership;
    this.executor = executor;
    this.nanoClock = nanoClock;
  }

  /** Returns the copies of a model, also those on absent nodes. */
  List<Residency> copiesOf(String model) {
    return Stream.of(
            models.resident().stream(),
            membership.get().models(),
            manifests.missing().absent().all().map(AbsentHolders.Holding::model))
        .flatMap(copies -> copies)
        .filter(held -> held.model().equals(model) && !EngineResidency.isEngineModel(held))
        .toList();
  }

  /** Returns the vectors of a version. One that no node has gives none. */
  Vectors of(String model, long version) {
    String label = model + ":" + version;
    Optional<Digest> id = idOf(model, version);
    if (id.isEmpty()) {
      return Vectors.none(label);
    }
    return recorded(model, id.get(), label).orElseGet(() -> find(model, version, label));
  }

  /** Returns the vectors of a version as far as they are recorded. Does not block. */
  Vectors known(String model, long version) {
    String label = model + ":" + version;
    return idOf(model, version)
        .flatMap(id -> recorded(model, id, label))
        .orElse(new Vectors(label, null, null, "no node has run it yet"));
  }

  /** Returns the vectors of an attached engine's model, which its first embedding records. */
  Vectors ofEngine(String model) {
    VectorFingerprint kept =
        new NameWeights(decisions.register(), model)
            .vectors()
            .map(KeptWeights::vectors)
            .orElse(null);
    if (kept != null) {
      return Vectors.of(model, kept);
    }
    return EngineResidency.isOffered(model, membership.get())
        ? new Vectors(
            model,
            null,
            null,
            "'%s' has made no embedding yet; send it one request".formatted(model))
        : Vectors.none(model);
  }

  /** Like {@link #known(String, long)}, for a resolved name of any kind. Does not block. */
  Vectors known(Target target) {
    long decided =
        target.version() != 0 ? target.version() : names.versions().decided(target.model());
    List<Residency> copies = copiesOf(target.model());
    return copies.isEmpty()
        ? ofEngine(target.model())
        : known(target.model(), decided != 0 ? decided : copies.get(0).version());
  }

  private Optional<Digest> idOf(String model, long version) {
    return new VersionManifests(copiesOf(model).stream())
        .manifest(model, version)
        .map(Digest::parse);
  }

  Manifest manifestOf(String model, long version) throws ModelException {
    return await(
        manifests.find(model, version == 0 ? names.described(model, 0).version() : version),
        MANIFEST_LIMIT,
        model + ":" + version);
  }

  private Vectors find(String model, long version, String label) {
    Manifest manifest;
    try {
      manifest = manifestOf(model, version);
    } catch (ModelException e) {
      return new Vectors(label, null, null, String.valueOf(e.getMessage()));
    }
    return VectorProbe.embeds(manifest)
        ? awaitTrial(
            models.trials().tryVersion(model, version, this::probeAndRecord), manifest, label)
        : Vectors.none(label);
  }

  /** Returns the vectors of a model whose files are in the store, although it is not kept yet. */
  Vectors ofArriving(SignedManifest model) {
    if (!VectorProbe.embeds(model.manifest())) {
      return Vectors.none(label(model));
    }
    return recorded(model.manifest().name(), model.id(), label(model))
        .orElseGet(() ->
            awaitTrial(
                models.trials().tryFiles(model, this::probeAndRecord),
                model.manifest(),
                label(model)));
  }

  private static Vectors awaitTrial(
      CompletableFuture<Vectors> trial, Manifest model, String label) {
    try {
      return await(trial, TRIAL_LIMIT, label);
    } catch (ModelException e) {
      return new Vectors(label, null, model, String.valueOf(e.getMessage()));
    }
  }

  static <T> T await(CompletableFuture<T> result, Duration limit, String what)
      throws ModelException {
    try {
      return BoundedWait.forResult(result, limit, what);
    } catch (ExecutionException e) {
      throw new ModelException(
          ModelException.Code.UNAVAILABLE, String.valueOf(BoundedWait.cause(e).getMessage()), e);
    }
  }

  /** Runs an embedder that the executor has loaded. */
  Vectors probe(SignedManifest loaded) throws ModelException {
    try {
      return Vectors.of(
              label(loaded), VectorProbe.take(executor, loaded.id(), loaded.manifest(), nanoClock))
          .withPromptsOf(loaded.manifest());
    } catch (IOException e) {
      return new Vectors(
          label(loaded), null, loaded.manifest(), label(loaded) + ": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ModelException(ModelException.Code.UNAVAILABLE, "this node is stopping", e);
    }
  }

  private Vectors probeAndRecord(SignedManifest loaded) throws ModelException {
    Vectors vectors = probe(loaded);
    record(loaded, vectors);
    return vectors;
  }

  void record(SignedManifest model, Vectors vectors) {
    String name = model.manifest().name();
    if (vectors.fingerprint() != null && recorded(name, model.id(), label(model)).isEmpty()) {
      decisions.register().decide(Decision.Kind.VECTORS, key(name, model.id()), vectors.toText());
    }
  }

  private Optional<Vectors> recorded(String model, Digest id, String label) {
    return Optional.ofNullable(decisions.register().get(Decision.Kind.VECTORS, key(model, id)))
        .flatMap(entry -> Vectors.parse(label, entry.value()));
  }

  private static String key(String model, Digest id) {
    return model + "/" + id.toString().substring(0, 16);
  }

  private static String label(SignedManifest model) {
    return model.manifest().name() + ":" + model.manifest().version();
  }
}
