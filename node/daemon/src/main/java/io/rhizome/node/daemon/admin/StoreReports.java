// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.models.FileVerification;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.transfer.ManifestMessages;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.UnreferencedFile;
import io.rhizome.v1.CollectGarbageResponse;
import io.rhizome.v1.ModelFile;
import io.rhizome.v1.ShowModelResponse;
import io.rhizome.v1.VerifiedFile;
import io.rhizome.v1.VerifyModelsResponse;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts the contents of the model store to API messages. */
final class StoreReports {
  private static final Logger log = LoggerFactory.getLogger(StoreReports.class);

  private StoreReports() {}

  /** Describes a stored model. Blocks on disk IO. */
  static ShowModelResponse shown(SignedManifest manifest, Models models) throws IOException {
    String id = manifest.id().toString();
    ShowModelResponse.Builder shown =
        ShowModelResponse.newBuilder()
            .setManifestId(id)
            .setSigned(ManifestMessages.toMessage(manifest))
            .setBatching(models.describeBatching(manifest.manifest()))
            .setState(
                models.resident().stream()
                    .filter(held -> held.manifest().equals(id))
                    .map(Residency::state)
                    .findFirst()
                    .orElse(Residency.State.STORED)
                    .name());
    models.device(manifest).ifPresent(device -> shown.setDevice(device.toString()));
    models
        .runtime(manifest)
        .ifPresent(runtime ->
            shown
                .setRuntime(runtime.name())
                .setPrecision(runtime.precision())
                .setRuntimeReason(runtime.reason()));
    if (TaskType.mayCutTexts(manifest.manifest())) {
      try {
        shown.setTokenLimit(
            TaskType.tokenLimit(manifest.manifest(), models.verifiedFiles(manifest)));
      } catch (IOException | IllegalArgumentException e) {
        log.debug("model {} is shown without its limit: {}", id, e.toString());
      }
    }
    for (Manifest.File file : manifest.manifest().files()) {
      int chunks = models.exports().chunkCount(file);
      shown.addFiles(message(file).toBuilder().setChunks(chunks));
    }
    return shown.build();
  }

  static VerifyModelsResponse verified(List<FileVerification> files) {
    VerifyModelsResponse.Builder response = VerifyModelsResponse.newBuilder();
    for (FileVerification each : files) {
      response.addFiles(
          VerifiedFile.newBuilder()
              .setModel(each.manifest().manifest().name())
              .setVersion(each.manifest().manifest().version())
              .setFile(message(each.file()))
              .setState(each.state().name())
              .setReason(each.reason()));
    }
    return response.build();
  }

  static CollectGarbageResponse collected(List<Manifest> versions, List<UnreferencedFile> garbage) {
    CollectGarbageResponse.Builder response = CollectGarbageResponse.newBuilder();
    versions.forEach(
        old -> response.addVersionsBuilder().setName(old.name()).setVersion(old.version()));
    for (UnreferencedFile each : garbage) {
      response.addFiles(
          io.rhizome.v1.Garbage.newBuilder()
              .setFile(each.file().toString())
              .setBytes(each.bytes())
              .setKind(each.kind().name()));
    }
    return response.build();
  }

  private static ModelFile message(Manifest.File file) {
    return ModelFile.newBuilder()
        .setName(file.name())
        .setBytes(file.bytes())
        .setDigest(file.digest().toString())
        .build();
  }
}
