// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.store.ChunkIndex;
import io.rhizome.store.PartialFile;
import java.io.IOException;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the written chunks of a download, hashes the file and forces it to disk, while the
 * download goes on. Thread-safe.
 *
 * <p>The signature covers only the digest of the whole file, so one pass must take all chunks in
 * order. The index's prefix digests let that pass verify a chunk on the way. Only a chunk that the
 * pass is not about to reach gets a pass of its own, so that peers need not wait for it.
 */
final class ChunkVerifier {
  /** A running pass over the file is about to reach the chunks that begin within this distance. */
  private static final long NEAR_BYTES = 32L << 20;

  /** Each sync costs a commit of the file system's journal. The last one delays the file. */
  private static final long SYNC_BYTES = 16L << 20;

  private final PartialFile partial;
  private final ChunkIndex index;
  private final Executor threads;
  private final Listener listener;
  private final BitSet verified;
  private final BitSet waiting = new BitSet();
  private final Set<Lane> running = EnumSet.noneOf(Lane.class);

  /** The first chunk that the file's digest has not taken. */
  private int next;

  private long unsyncedBytes;
  private boolean stopped;
  private @Nullable IOException failure;

  /** Gets the results, on the verifier's threads. Must not block. */
  interface Listener {
    void onVerified(int chunk, boolean matches);

    /** Reports that the disk failed, which stops the verifier. */
    void onFailure(IOException failure);
  }

  /** A kind of work, which runs on one thread at a time. */
  private enum Lane {
    FILE,
    CHUNKS,
    SYNC
  }

  @FunctionalInterface
  private interface Task {
    void run() throws IOException;
  }

  /**
   * Creates the verifier of a file that follows an index.
   *
   * @param onDisk the chunks that are verified already
   */
  ChunkVerifier(
      PartialFile partial, ChunkIndex index, BitSet onDisk, Executor threads, Listener listener) {
    this.partial = partial;
    this.index = index;
    this.verified = (BitSet) onDisk.clone();
    this.threads = threads;
    this.listener = listener;
  }

  /** Verifies a chunk whose ranges have all been written. */
  synchronized void verify(int chunk) {
    waiting.set(chunk);
    unsyncedBytes += index.chunks().get(chunk).length();
    startLanes();
  }

  /** Starts no further work. */
  synchronized void stop() {
    stopped = true;
  }

  /** Waits until no work runs, and throws a failure of the disk. */
  synchronized void await() throws IOException, InterruptedException {
    while (!running.isEmpty()) {
      wait();
    }
    if (failure != null) {
      throw new IOException(failure.getMessage(), failure);
    }
  }

  private synchronized void startLanes() {
    for (Lane lane : Lane.values()) {
      Task first = running.contains(lane) ? null : takeTask(lane);
      if (first != null) {
        try {
          threads.execute(() -> run(lane, first));
          running.add(lane);
        } catch (RejectedExecutionException e) {
          // The node is stopping, and interrupts the download.
          stopped = true;
        }
      }
    }
  }

  private void run(Lane lane, Task first) {
    for (Task task = first; task != null; task = continueLane(lane)) {
      try {
        task.run();
      } catch (IOException e) {
        fail(e);
      } catch (RuntimeException e) {
        fail(new IOException("cannot verify the file: " + e, e));
      }
    }
  }

  /** Returns the next task of a lane, or ends the lane and returns null. */
  private synchronized @Nullable Task continueLane(Lane lane) {
    Task task = takeTask(lane);
    if (task == null) {
      running.remove(lane);
      notifyAll();
    }
    startLanes();
    return task;
  }

  private synchronized @Nullable Task takeTask(Lane lane) {
    if (stopped) {
      return null;
    }
    return switch (lane) {
      case FILE -> takeNextOfFile();
      case CHUNKS -> takeDistantChunk();
      case SYNC -> takeSync();
    };
  }

  private @Nullable Task takeNextOfFile() {
    int chunk = next;
    if (verified.get(chunk)) {
      next++;
      return partial::hashNext;
    }
    if (!waiting.get(chunk) || index.prefixes().isEmpty()) {
      return null;
    }
    waiting.clear(chunk);
    return () -> report(chunk, partial.verifyNext(), Lane.FILE);
  }

  private @Nullable Task takeDistantChunk() {
    int chunk = waiting.stream().filter(i -> !isLeftToFile(i)).findFirst().orElse(-1);
    if (chunk < 0) {
      return null;
    }
    waiting.clear(chunk);
    return () -> report(chunk, partial.verify(index.chunks().get(chunk)), Lane.CHUNKS);
  }

  private boolean isLeftToFile(int chunk) {
    long distance = index.chunks().get(chunk).offset() - index.chunks().get(next).offset();
    return !index.prefixes().isEmpty() && running.contains(Lane.FILE) && distance < NEAR_BYTES;
  }

  private @Nullable Task takeSync() {
    if (unsyncedBytes < SYNC_BYTES) {
      return null;
    }
    unsyncedBytes = 0;
    return partial::force;
  }

  private void report(int chunk, boolean matches, Lane lane) {
    synchronized (this) {
      verified.set(chunk, matches);
      next += matches && lane == Lane.FILE ? 1 : 0;
    }
    listener.onVerified(chunk, matches);
  }

  private void fail(IOException cause) {
    synchronized (this) {
      stopped = true;
      failure = cause;
    }
    listener.onFailure(cause);
  }
}
