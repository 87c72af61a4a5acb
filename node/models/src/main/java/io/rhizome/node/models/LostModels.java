// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.models.download.ModelDownloads;
import io.rhizome.node.models.download.ModelFetcher;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.store.Digest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings back the models of the last run whose files, manifest or signature are damaged, from the
 * peers that hold them. Thread-safe; does not block.
 */
public final class LostModels {
  private static final Logger LOG = LoggerFactory.getLogger(LostModels.class);

  private final Inventory inventory;
  private final ModelPorts ports;
  private final ModelFetcher fetcher;
  private final ModelDownloads downloads;
  private final ModelDownloads.LastStep<?> serve;
  private final Set<Digest> lost = new ConcurrentSkipListSet<>();
  private final Set<Digest> fetching = new ConcurrentSkipListSet<>();

  LostModels(
      Inventory inventory,
      ModelPorts ports,
      ModelFetcher fetcher,
      ModelDownloads downloads,
      ModelDownloads.LastStep<?> serve) {
    this.inventory = inventory;
    this.ports = ports;
    this.fetcher = fetcher;
    this.downloads = downloads;
    this.serve = serve;
  }

  void add(Digest id) {
    lost.add(id);
  }

  /** Ends the wait for a model, because it is served again or was unloaded. */
  void remove(Digest id) {
    lost.remove(id);
  }

  List<Digest> ids() {
    return List.copyOf(lost);
  }

  public boolean isEmpty() {
    return lost.isEmpty();
  }

  /**
   * Starts fetching each lost model that a peer advertises. Call it every few seconds while there
   * are any.
   */
  public void fetch() {
    for (Digest id : lost) {
      ports
          .membership()
          .get()
          .models()
          .filter(held -> held.manifest().equals(id.toString()))
          .findFirst()
          .filter(held -> fetching.add(id))
          .ifPresent(held -> fetch(held.model(), new ModelVersion(held.version(), id)));
    }
  }

  private void fetch(String name, ModelVersion version) {
    Digest id = version.manifest();
    var _ =
        downloads
            .withFiles(
                "repair of '" + name + "'",
                new ModelDownloads.Need(
                    name, version.counter(), false, null, () -> fetcher.manifest(name, version)),
                progress -> {},
                manifest -> {
                  if (lost.contains(id)) {
                    inventory.replaceSignature(manifest);
                    var unusedModel = serve.run(manifest);
                    lost.remove(id);
                    LOG.info("{} was damaged, and is fetched again", manifest);
                  }
                  return manifest;
                })
            .whenComplete((done, failure) -> {
              fetching.remove(id);
              if (failure != null) {
                LOG.debug("cannot fetch {} again yet: {}", name, failure.toString());
              }
            });
  }

  /** The problem of the models that are still lost. */
  public Optional<Problem> problem() {
    List<String> names =
        lost.stream()
            .map(id ->
                inventory
                    .get(id)
                    .map(SignedManifest::toString)
                    .orElse("manifest " + id.shortName()))
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            ProblemKind.STATE_LOST.ofThisNode(
                "files of the node's models are damaged, and no peer has sent them again: "
                    + String.join(", ", names),
                "start a node that holds them, or push them again; to give them up, run `rhizome model gc --on "
                    + Problem.THIS_NODE
                    + "`"));
  }
}
