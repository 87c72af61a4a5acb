// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.models.LoadProgress.Stage;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.util.function.Consumer;

/** Tracks a model's download and reports the progress to a listener. Not thread-safe. */
final class FetchProgress {
  private final SignedManifest manifest;
  private final long total;
  private final Consumer<LoadProgress> listener;
  private final TransferCounters transfers;
  private long files;
  private long file;
  private long fetched;

  FetchProgress(
      SignedManifest manifest, Consumer<LoadProgress> listener, TransferCounters transfers) {
    this.manifest = manifest;
    this.total = manifest.manifest().files().stream().mapToLong(Manifest.File::bytes).sum();
    this.listener = listener;
    this.transfers = transfers;
  }

  /** Starts the next file, of which {@code bytesHere} are already on disk. */
  void begin(long bytesHere) {
    file = bytesHere;
    reportProgress(0);
  }

  /** Records a received chunk and the number of peers that are still sending. */
  void arrived(int bytes, int peers) {
    file += bytes;
    fetched += bytes;
    transfers.addFetched(bytes);
    reportProgress(peers);
  }

  /** Records a completed file. */
  void end(Manifest.File whole) {
    files += whole.bytes();
    file = 0;
  }

  /** The bytes received from peers, over all files. */
  long fetched() {
    return fetched;
  }

  private void reportProgress(int peers) {
    listener.accept(
        new LoadProgress(
            Stage.FETCHING,
            files + file,
            total,
            fetched,
            peers,
            manifest.id(),
            manifest.manifest().version()));
  }
}
