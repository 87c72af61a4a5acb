// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.download.ModelSource;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the manifest of any model in the mesh, locally or at a holder. Manifests are immutable, so
 * the {@value #MAX_KEPT} most recently used ones from peers are cached. Thread-safe; does not
 * block.
 */
public final class ManifestResolver {
  private static final int MAX_KEPT = 256;

  private final ReadyModels models;
  private final ModelSource source;
  private final Signers signers;
  private final Supplier<MembershipView> membership;
  private final MissingModels missing;
  private final Map<Digest, Manifest> cache =
      Collections.synchronizedMap(
          new LinkedHashMap<>(16, 0.75f, true) {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<Digest, Manifest> eldest) {
              return size() > MAX_KEPT;
            }
          });

  public ManifestResolver(
      ReadyModels models,
      ModelSource source,
      Signers signers,
      Supplier<MembershipView> membership,
      MissingModels missing) {
    this.models = models;
    this.source = source;
    this.signers = signers;
    this.membership = membership;
    this.missing = missing;
  }

  /** Returns what is known of the models that no usable node serves. */
  public MissingModels missing() {
    return missing;
  }

  /**
   * Finds the manifest of a served model, or else of a stored one, which a request may load on
   * demand. Fails with a {@link ModelException}: {@code NOT_FOUND}, or {@code UNAVAILABLE} if the
   * holders are away or none returns it.
   *
   * @param version the version counter; 0 for the newest
   */
  public CompletableFuture<Manifest> find(String name, long version) {
    CompletableFuture<Void> far = missing.far().findModel(name, version);
    return far.isDone()
        ? findInView(name, version)
        : far.thenCompose(found -> findInView(name, version));
  }

  private CompletableFuture<Manifest> findInView(String name, long version) {
    NavigableMap<ModelVersion, List<NodeId>> served = held(name, version, true);
    Optional<ReadyModel> here = models.ready(name, version);
    if (here.isPresent()
        && (served.isEmpty()
            || new ModelVersion(here.get().manifest().version(), here.get().id())
                    .compareTo(served.lastKey())
                >= 0)) {
      return CompletableFuture.completedFuture(here.get().manifest());
    }
    NavigableMap<ModelVersion, List<NodeId>> held =
        served.isEmpty() ? held(name, version, false) : served;
    if (held.isEmpty()) {
      return CompletableFuture.failedFuture(
          missing.error(name, version, "no usable node holds it"));
    }
    Digest id = held.lastKey().manifest();
    Manifest known =
        models.manifest(id).map(SignedManifest::manifest).orElseGet(() -> cache.get(id));
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    Wanted wanted = new Wanted(name, held.lastKey());
    return ask(held.lastEntry().getValue().iterator(), wanted, "no peer holds it");
  }

  /**
   * Finds out whether a model takes tensors, unlike GGUF models and those of attached engines.
   * Fails like {@link #find}, but gives false for an unknown name.
   */
  public CompletableFuture<Boolean> takesTensors(String name, long version) {
    return EngineResidency.isStored(name, membership.get())
        ? find(name, version).thenApply(manifest -> !GgufOptions.isGguf(manifest))
        : CompletableFuture.completedFuture(false);
  }

  private record Wanted(String name, ModelVersion version) {
    boolean is(SignedManifest manifest) {
      return manifest.id().equals(version.manifest())
          && manifest.manifest().name().equals(name)
          && manifest.manifest().version() == version.counter();
    }
  }

  private CompletableFuture<Manifest> ask(
      Iterator<NodeId> holders, Wanted wanted, String lastError) {
    if (!holders.hasNext()) {
      String sites = missing.holderSites(wanted.name(), wanted.version().counter());
      return CompletableFuture.failedFuture(
          new ModelException(
              Code.UNAVAILABLE, "no holder gave the manifest: " + lastError + sites));
    }
    NodeId holder = holders.next();
    return source
        .manifest(holder, wanted.version().manifest())
        .toCompletableFuture()
        .thenApply(Optional::ofNullable)
        .exceptionally(error -> Optional.empty())
        .thenCompose(answer -> {
          if (answer.isEmpty() || !isValid(answer.get(), wanted)) {
            return ask(holders, wanted, holder.shortName() + " did not give it");
          }
          cache.put(answer.get().id(), answer.get().manifest());
          return CompletableFuture.completedFuture(answer.get().manifest());
        });
  }

  private boolean isValid(SignedManifest manifest, Wanted wanted) {
    return wanted.is(manifest) && manifest.trustedBy(signers);
  }

  /** Returns either the served or the merely stored versions, each with the peers that hold it. */
  private NavigableMap<ModelVersion, List<NodeId>> held(String name, long version, boolean served) {
    NavigableMap<ModelVersion, List<NodeId>> found = new TreeMap<>();
    add(found, null, models.resident(), name, version, served);
    MembershipView view = membership.get();
    for (Member peer : view.members().values()) {
      if (peer.id().equals(view.self()) || !peer.status().usable()) {
        continue;
      }
      add(found, peer.id(), peer.state().models(), name, version, served);
    }
    return found;
  }

  private static void add(
      NavigableMap<ModelVersion, List<NodeId>> found,
      @Nullable NodeId peer,
      List<Residency> models,
      String name,
      long version,
      boolean served) {
    for (Residency held : models) {
      if (held.model().equals(name)
          && held.state().isServed() == served
          && (version == 0 || held.version() == version)) {
        ModelVersion key = new ModelVersion(held.version(), Digest.parse(held.manifest()));
        List<NodeId> peers = found.computeIfAbsent(key, absent -> new ArrayList<>());
        if (peer != null) {
          peers.add(peer);
        }
      }
    }
  }
}
