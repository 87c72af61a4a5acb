// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.ModelException.Code;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Manifest;
import io.rhizome.store.PartialFile;
import io.rhizome.store.swarm.Download;
import io.rhizome.store.swarm.DownloadStep;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one {@link Download}: requests chunks, writes them and reports the results. Chunks are
 * hashed and written concurrently on the receiving threads. Everything else runs on the models
 * thread, which {@link #run} blocks.
 */
final class FileFetch {
  private static final Logger LOG = LoggerFactory.getLogger(FileFetch.class);
  private static final long PEERS_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SETTLE_BYTES = 8L << 20;

  private final Manifest.File file;
  private final PartialFile partial;
  private final ChunkIndex index;
  private final Download download;
  private final ModelSource source;
  private final Supplier<? extends Collection<NodeId>> holders;
  private final BooleanSupplier requestsWait;
  private final FetchProgress progress;
  private final Executor settling;
  private final BitSet present;
  // Bounded by the download's limit on outstanding requests.
  private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
  private final SortedMap<Long, CompletableFuture<?>> calls = new TreeMap<>();
  private final SortedSet<NodeId> senders = new TreeSet<>();
  private CompletableFuture<Void> settled = CompletableFuture.completedFuture(null);
  private long settledTo;
  private @Nullable DownloadStep end;

  private sealed interface Answer {
    DownloadStep.Ask ask();
  }

  private record Arrived(DownloadStep.Ask ask, boolean requestsWait) implements Answer {}

  private record Corrupt(DownloadStep.Ask ask) implements Answer {}

  private record Refused(DownloadStep.Ask ask, Throwable why) implements Answer {}

  private record WriteFailed(DownloadStep.Ask ask, IOException why) implements Answer {}

  /**
   * Creates a fetch of the missing chunks.
   *
   * @param present the chunks already on disk; this object takes ownership
   * @param settling hashes and syncs received data while the download continues
   */
  FileFetch(
      Manifest.File file,
      PartialFile partial,
      ChunkIndex index,
      BitSet present,
      Download download,
      ModelSource source,
      Supplier<? extends Collection<NodeId>> holders,
      BooleanSupplier requestsWait,
      FetchProgress progress,
      Executor settling) {
    this.file = file;
    this.partial = partial;
    this.index = index;
    this.download = download;
    this.source = source;
    this.holders = holders;
    this.requestsWait = requestsWait;
    this.progress = progress;
    this.present = present;
    this.settling = settling;
  }

  /**
   * Fetches all missing chunks.
   *
   * @return the peers that sent at least one chunk
   * @throws ModelException {@code UNAVAILABLE} if no usable peer is left
   * @throws IOException if a chunk cannot be written
   */
  SortedSet<NodeId> run() throws ModelException, IOException {
    try {
      long peersAt = System.nanoTime();
      while (end == null) {
        long now = System.nanoTime();
        download.requestsWait(requestsWait.getAsBoolean());
        if (now - peersAt >= 0) {
          executeSteps(download.onPeers(now, holders.get()));
          peersAt = now + PEERS_NANOS;
        } else {
          long wait = Math.min(download.nextDeadlineNanos() - now, peersAt - now);
          Answer answer = answers.poll(wait, TimeUnit.NANOSECONDS);
          executeSteps(answer == null ? download.onTick(System.nanoTime()) : handleAnswer(answer));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ModelException(
          Code.UNAVAILABLE, "fetching '" + file.name() + "': this node is stopping", e);
    } finally {
      calls.values().forEach(call -> call.cancel(true));
    }
    awaitSettled();
    if (end instanceof DownloadStep.Failed failed) {
      throw new ModelException(Code.UNAVAILABLE, failed.why());
    }
    return senders;
  }

  /** Hashes and syncs the file's contiguous prefix in the background, once it has grown enough. */
  private void settle() throws IOException {
    int gap = present.nextClearBit(0);
    long end = gap < index.chunks().size() ? index.chunks().get(gap).offset() : file.bytes();
    if (end - settledTo < SETTLE_BYTES || !settled.isDone()) {
      return;
    }
    awaitSettled();
    settledTo = end;
    settled =
        CompletableFuture.runAsync(
            () -> {
              try {
                partial.checkpoint(end);
              } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
              }
            },
            settling);
  }

  private void awaitSettled() throws IOException {
    try {
      settled.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UncheckedIOException failure) {
        throw new IOException(failure.getMessage(), failure);
      }
      throw e;
    }
  }

  private void executeSteps(List<DownloadStep> steps) {
    for (DownloadStep step : steps) {
      if (step instanceof DownloadStep.Ask ask) {
        ask(ask);
      } else if (step instanceof DownloadStep.Cancel cancel) {
        CompletableFuture<?> call = calls.remove(cancel.ask().number());
        if (call != null) {
          call.cancel(true);
        }
      } else {
        end = step;
      }
    }
  }

  private void ask(DownloadStep.Ask ask) {
    Chunk chunk = index.chunks().get(ask.chunk());
    CompletableFuture<ModelSource.Fetched> call =
        source.chunk(ask.peer(), file.digest(), chunk).toCompletableFuture();
    calls.put(ask.number(), call);
    var unused =
        call.whenComplete(
            (fetched, failure) ->
                answers.add(
                    failure != null ? new Refused(ask, failure) : write(ask, chunk, fetched)));
  }

  private Answer write(DownloadStep.Ask ask, Chunk chunk, ModelSource.Fetched fetched) {
    try {
      return partial.write(chunk, fetched.bytes())
          ? new Arrived(ask, fetched.requestsWait())
          : new Corrupt(ask);
    } catch (IOException e) {
      return new WriteFailed(ask, e);
    }
  }

  private List<DownloadStep> handleAnswer(Answer answer) throws IOException {
    DownloadStep.Ask ask = answer.ask();
    if (calls.remove(ask.number()) == null) {
      return List.of();
    }
    Chunk chunk = index.chunks().get(ask.chunk());
    long now = System.nanoTime();
    if (answer instanceof Arrived arrived) {
      senders.add(ask.peer());
      present.set(ask.chunk());
      List<DownloadStep> steps = download.onChunk(now, ask, arrived.requestsWait());
      progress.arrived(chunk.length(), download.peersAsked());
      settle();
      return steps;
    }
    if (answer instanceof WriteFailed unwritten) {
      throw unwritten.why();
    }
    if (answer instanceof Refused refused) {
      String why = reason(refused.why());
      warn(ask, chunk, why);
      return download.onFailure(now, ask, why);
    }
    warn(ask, chunk, "digest mismatch; excluding the node");
    return download.onWrongBytes(now, ask);
  }

  private void warn(DownloadStep.Ask ask, Chunk chunk, String what) {
    LOG.warn(
        "chunk at {} of file '{}' ({}) could not be fetched from node {}: {}",
        chunk.offset(),
        file.name(),
        file.digest().shortName(),
        ask.peer().shortName(),
        what);
  }

  private static String reason(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return String.valueOf(cause.getMessage());
  }
}
