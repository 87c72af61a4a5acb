// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.download.RunningFetches;
import io.rhizome.node.models.download.TransferPeers;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides which files a peer may get: those of a stored or arriving model that has a trusted signer
 * and that policy allows at the peer's place. Thread-safe.
 */
final class ExportRights {
  /** Checking a signature for each range would take longer than sending the range. */
  private static final long TRUST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Inventory inventory;
  private final RunningFetches running;
  private final TransferPeers peers;
  private final Signers signers;
  private final Map<Digest, Long> trustedAt = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;

  ExportRights(
      Inventory inventory,
      RunningFetches running,
      TransferPeers peers,
      Signers signers,
      LongSupplier nanoClock) {
    this.inventory = inventory;
    this.running = running;
    this.peers = peers;
    this.signers = signers;
    this.nanoClock = nanoClock;
  }

  Optional<SignedManifest> manifest(Digest id) {
    return inventory.get(id).filter(manifest -> manifest.trustedBy(signers));
  }

  /**
   * Returns a file that a peer may get.
   *
   * @throws NoSuchFileException if no trusted model contains it
   * @throws ModelException {@code FORBIDDEN} if policy keeps all that do from the peer
   */
  Manifest.File require(NodeId asker, Digest digest) throws NoSuchFileException, ModelException {
    // A model enters the inventory before its fetch ends, so this order misses none.
    List<SignedManifest> models = new ArrayList<>(running.manifests());
    models.addAll(inventory.all());
    String refusal = null;
    for (SignedManifest model : models) {
      for (Manifest.File file : model.manifest().files()) {
        if (file.digest().equals(digest) && isTrusted(model)) {
          String name = model.manifest().name();
          Optional<String> denialReason = peers.denialReason(asker, name);
          if (denialReason.isEmpty()) {
            return file;
          }
          refusal =
              "policy keeps '%s' from node %s: %s"
                  .formatted(name, asker.shortName(), denialReason.get());
        }
      }
    }
    if (refusal != null) {
      throw new ModelException(Code.FORBIDDEN, refusal);
    }
    throw new NoSuchFileException(digest.toString());
  }

  /** The stored files that a peer may get. */
  List<Manifest.File> storedFilesFor(NodeId asker) throws ModelException {
    List<Manifest.File> files = new ArrayList<>();
    for (SignedManifest model : inventory.all()) {
      if (peers.denialReason(asker, model.manifest().name()).isEmpty() && isTrusted(model)) {
        files.addAll(model.manifest().files());
      }
    }
    return files.stream().distinct().toList();
  }

  private boolean isTrusted(SignedManifest model) {
    long now = nanoClock.getAsLong();
    trustedAt.values().removeIf(at -> now - at > TRUST_NANOS);
    if (!trustedAt.containsKey(model.id())) {
      if (!model.trustedBy(signers)) {
        return false;
      }
      trustedAt.put(model.id(), now);
    }
    return true;
  }
}
