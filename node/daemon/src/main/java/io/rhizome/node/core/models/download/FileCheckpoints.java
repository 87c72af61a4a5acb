// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.download;

import io.rhizome.store.PartialFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Hashes and syncs the complete beginning of a file in the background, while its download goes on.
 * Not thread-safe.
 */
final class FileCheckpoints {
  /** Each step costs a commit of the file system's journal. The last one delays the file. */
  private static final long STEP_BYTES = 16L << 20;

  private final PartialFile partial;
  private final Executor threads;
  private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);
  private long reached;

  FileCheckpoints(PartialFile partial, Executor threads) {
    this.partial = partial;
    this.threads = threads;
  }

  /** Begins a checkpoint if the verified bytes before {@code end} have grown enough. */
  void advance(long end) throws IOException {
    if (end - reached < STEP_BYTES || !latest.isDone()) {
      return;
    }
    await();
    reached = end;
    latest =
        CompletableFuture.runAsync(
            () -> {
              try {
                partial.checkpoint(end);
              } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
              }
            },
            threads);
  }

  /** Waits for the latest checkpoint, and throws its failure. */
  void await() throws IOException {
    try {
      latest.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UncheckedIOException failure) {
        throw new IOException(failure.getMessage(), failure);
      }
      throw e;
    }
  }
}
