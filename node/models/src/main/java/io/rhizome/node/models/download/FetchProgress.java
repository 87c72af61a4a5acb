// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.LoadProgress.Stage;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.util.function.Consumer;

/**
 * Tracks a model's download and reports the progress to a listener. Only {@link #fileBytes} is
 * thread-safe.
 */
final class FetchProgress {
  private final SignedManifest manifest;
  private final long total;
  private final Consumer<LoadProgress> listener;
  private final TransferCounters transfers;
  private long files;
  private volatile long file;
  private long fetched;

  FetchProgress(
      SignedManifest manifest, Consumer<LoadProgress> listener, TransferCounters transfers) {
    this.manifest = manifest;
    this.total = manifest.manifest().files().stream().mapToLong(Manifest.File::bytes).sum();
    this.listener = listener;
    this.transfers = transfers;
  }

  /** Reports the bytes of the current file that are on disk, and the peers that are sending. */
  void report(long bytesHere, int peers) {
    file = bytesHere;
    listener.accept(
        new LoadProgress(
            Stage.FETCHING,
            files + bytesHere,
            total,
            fetched,
            peers,
            manifest.id(),
            manifest.manifest().version()));
  }

  /** Counts bytes that came from a peer. */
  void received(int bytes) {
    fetched += bytes;
    transfers.addFetched(bytes);
  }

  /** The bytes of the current file that are on disk. */
  long fileBytes() {
    return file;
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
}
