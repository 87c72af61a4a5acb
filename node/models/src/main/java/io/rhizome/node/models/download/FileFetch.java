// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Manifest;
import io.rhizome.store.PartialFile;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.swarm.Arrival;
import io.rhizome.store.swarm.Download;
import io.rhizome.store.swarm.DownloadStep;
import io.rhizome.store.swarm.DownloadStep.Ask;
import io.rhizome.store.swarm.DownloadStep.Call;
import io.rhizome.store.swarm.DownloadStep.Tell;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.LocatedChunks;
import io.rhizome.store.swarm.Offer;
import io.rhizome.store.swarm.SwarmPeer;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one {@link Download}: makes its calls, writes what arrives and reports the results. Ranges
 * are written on the receiving threads, and a {@link ChunkVerifier} hashes them on its own.
 * Everything else runs on the thread that {@link #run} blocks; only the methods for {@code
 * ModelExports} are thread-safe.
 */
public final class FileFetch {
  private static final Logger LOG = LoggerFactory.getLogger(FileFetch.class);
  private static final long PEERS_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The time that a call gets if the download does not wait for its answer. */
  private static final Duration UNAWAITED_CALL_LIMIT = Duration.ofSeconds(30);

  /** Holdings that peers send are dropped above this many queued events. Peers repeat them. */
  private static final int MAX_EVENTS = 1_024;

  private final Manifest.File file;
  private final PartialFile partial;
  private final ChunkIndex index;
  private final Download download;
  private final Surroundings around;
  private final ChunkVerifier verifier;
  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final Map<Long, CompletableFuture<?>> calls = new HashMap<>();
  private final Map<Long, RangeWriter> writers = new HashMap<>();
  private final Map<Long, Ask> moving = new ConcurrentHashMap<>();

  /** The chunks that nodes of this site have in other files. */
  private final Map<NodeId, LocatedChunks> elsewhere = new HashMap<>();

  /** The peers that have sent ranges of each chunk that is not verified yet. */
  private final Map<Integer, SortedSet<NodeId>> chunkSenders = new HashMap<>();

  private final SortedSet<NodeId> senders = new TreeSet<>();
  private final ReusedChunks reused;
  private final NodeRuntime runtime;
  private volatile Holdings holdings;
  private long reportedAt;
  private @Nullable DownloadStep end;

  /**
   * What a fetch needs from its node.
   *
   * @param site the node's site; empty if it has none
   * @param contacts the holders and the nodes of the site
   * @param getsReused true for the peers that may get chunks of any model of this site
   * @param settling hashes and syncs received data while the download continues
   */
  record Surroundings(
      SwarmCalls peers,
      String site,
      Supplier<List<SwarmPeer>> contacts,
      PeerDirectory directory,
      Predicate<NodeId> getsReused,
      BooleanSupplier requestsWait,
      FetchProgress progress,
      Executor settling) {}

  /** Something that happened on another thread, and is applied on the fetch's own. */
  @FunctionalInterface
  private interface Event {
    List<DownloadStep> apply(long nowNanos) throws IOException;
  }

  FileFetch(
      Manifest.File file,
      PartialFile partial,
      ChunkIndex index,
      Download download,
      Surroundings around,
      NodeRuntime runtime) {
    this.file = file;
    this.partial = partial;
    this.index = index;
    this.download = download;
    this.around = around;
    this.runtime = runtime;
    this.holdings = download.holdings();
    this.reused = new ReusedChunks(holdings.have(), around.getsReused());
    this.verifier =
        new ChunkVerifier(partial, index, holdings.have(), around.settling(), new Verdicts());
  }

  public ChunkIndex index() {
    return index;
  }

  /** True if a chunk is here and verified, and the peer may get it. */
  public boolean offers(NodeId peer, Chunk chunk) {
    int at =
        Collections.binarySearch(index.chunks(), chunk, Comparator.comparingLong(Chunk::offset));
    return at >= 0
        && index.chunks().get(at).equals(chunk)
        && reused.shownTo(peer, holdings).have().get(at);
  }

  /** Takes the holdings of a peer that calls, and returns what this node {@link #offers}. */
  public Holdings exchange(NodeId caller, Holdings sent) {
    if (events.size() < MAX_EVENTS) {
      int chunks = index.chunks().size();
      Holdings theirs =
          new Holdings(sent.have().get(0, chunks), sent.fetching().get(0, chunks), sent.progress());
      around
          .directory()
          .find(caller)
          .ifPresent(peer -> events.add(now -> download.onHoldings(now, peer, theirs)));
    }
    return reused.shownTo(caller, holdings);
  }

  /**
   * Fetches all missing chunks.
   *
   * @return the peers that sent at least one range
   * @throws ModelException {@code UNAVAILABLE} if no usable peer is left
   * @throws IOException if a chunk cannot be written
   */
  SortedSet<NodeId> run() throws ModelException, IOException {
    try {
      long peersAt = runtime.nanos();
      reportedAt = peersAt;
      while (end == null) {
        long now = runtime.nanos();
        download.requestsWait(around.requestsWait().getAsBoolean());
        if (now - peersAt >= 0) {
          List<SwarmPeer> contacts = around.contacts().get();
          elsewhere.keySet().retainAll(contacts.stream().map(SwarmPeer::id).toList());
          execute(download.onPeers(now, contacts));
          reused.forgetRights();
          peersAt = now + PEERS_NANOS;
        } else if (now - download.nextDeadlineNanos() >= 0) {
          noteMovingAsks(now);
          execute(download.onTick(now));
        } else {
          long wait = Math.min(download.nextDeadlineNanos() - now, peersAt - now);
          Event event = events.poll(wait, TimeUnit.NANOSECONDS);
          now = runtime.nanos();
          noteMovingAsks(now);
          execute(event == null ? List.of() : event.apply(now));
        }
      }
      verifier.stop();
      verifier.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ModelException(
          Code.UNAVAILABLE, "fetching '" + file.name() + "': this node is stopping", e);
    } finally {
      verifier.stop();
      writers.values().forEach(RangeWriter::cancel);
      calls.values().forEach(this::abandon);
    }
    if (end instanceof DownloadStep.Failed failed) {
      throw new ModelException(Code.UNAVAILABLE, failed.why());
    }
    return senders;
  }

  /** Cancels a call. After a success, it gets time to tell its peer that all chunks are here. */
  private void abandon(CompletableFuture<?> call) {
    if (end instanceof DownloadStep.Complete) {
      var _ = runtime.orTimeout(call, UNAWAITED_CALL_LIMIT);
    } else {
      call.cancel(true);
    }
  }

  private void noteMovingAsks(long nowNanos) {
    for (Ask ask : List.copyOf(moving.values())) {
      moving.remove(ask.number());
      download.onProgress(nowNanos, ask);
      if (nowNanos - reportedAt >= REPORT_NANOS) {
        report();
      }
    }
  }

  private void execute(List<DownloadStep> steps) {
    // Peers may ask for a chunk as soon as they are told of it.
    holdings = download.holdings();
    for (DownloadStep step : steps) {
      switch (step) {
        case Ask ask -> ask(ask);
        case Tell tell -> tell(tell);
        case DownloadStep.Cancel cancel -> cancel(cancel.call());
        case DownloadStep.Verify verify -> verifier.verify(verify.chunk());
        case DownloadStep.Banned banned ->
            warn(banned.chunk(), banned.peer(), "digest mismatch; excluding the node");
        default -> end = step;
      }
    }
  }

  private void cancel(Call step) {
    RangeWriter writer = writers.remove(step.number());
    if (writer != null) {
      writer.cancel();
    }
    CompletableFuture<?> call = calls.remove(step.number());
    if (call != null) {
      call.cancel(true);
    }
  }

  private List<DownloadStep> onVerified(long nowNanos, int chunk, boolean matches) {
    SortedSet<NodeId> suspects = chunkSenders.remove(chunk);
    if (!matches && suspects != null) {
      suspects.forEach(peer -> askToVerify(peer, chunk));
    }
    List<DownloadStep> steps = download.onVerified(nowNanos, chunk, matches);
    holdings = download.holdings();
    report();
    return steps;
  }

  /** Makes a peer verify its copy of a chunk. If that is damaged, the peer repairs its file. */
  private void askToVerify(NodeId peer, int chunk) {
    ChunkRange firstByte = new ChunkRange(file.digest(), index.chunks().get(chunk), -1, 0, 1, true);
    var _ =
        runtime.orTimeout(around.peers().range(peer, firstByte, () -> {}), UNAWAITED_CALL_LIMIT);
  }

  private void report() {
    reportedAt = runtime.nanos();
    around.progress().report(download.bytesHere(), download.peersAsked());
  }

  /** Applies the result of a call on this fetch's thread, unless the call is cancelled by then. */
  private <T> void follow(Call step, CompletableFuture<T> call, Function<T, Event> onResult) {
    calls.put(step.number(), call);
    var _ =
        call.whenComplete((result, failure) -> {
          Event event = failure == null ? onResult.apply(result) : now -> fail(now, step, failure);
          events.add(now -> calls.remove(step.number()) == null ? List.of() : event.apply(now));
        });
  }

  private void tell(Tell tell) {
    follow(
        tell,
        around
            .peers()
            .exchange(
                tell.peer(),
                file.digest(),
                reused.shownTo(tell.peer(), tell.holdings()),
                tell.insists(),
                around.directory()),
        offer -> now -> onOffer(now, tell, offer));
  }

  private List<DownloadStep> onOffer(long nowNanos, Tell tell, Offer offer) {
    LocatedChunks stored = elsewhere.get(tell.peer());
    if (stored == null && offer.kind() == Offer.Kind.IDLE && isInSite(tell.peer())) {
      follow(
          tell,
          around.peers().locate(tell.peer(), index),
          found -> {
            LocatedChunks located = new LocatedChunks(found);
            return now -> {
              elsewhere.put(tell.peer(), located);
              return onOffer(now, tell, offer);
            };
          });
      return List.of();
    }
    return download.onOffer(
        nowNanos, tell, stored == null ? offer : offer.withStored(stored.positions()));
  }

  private boolean isInSite(NodeId node) {
    return around.directory().find(node).filter(peer -> peer.isIn(around.site())).isPresent();
  }

  private void ask(Ask ask) {
    Chunk chunk = index.chunks().get(ask.chunk());
    StoredChunk stored = locatedAt(ask.peer()).flatMap(at -> at.find(ask.chunk())).orElse(null);
    if (stored != null) {
      reused.add(ask.chunk());
    }
    // Only the peer can tell whether another of its files still has the chunk.
    ChunkRange range =
        stored == null
            ? new ChunkRange(file.digest(), chunk, ask.chunk(), ask.offset(), ask.length(), false)
            : new ChunkRange(
                stored.file(), stored.copyOf(chunk), -1, ask.offset(), ask.length(), true);
    // The time of the last bytes tells of the path. The answer may then wait for a thread.
    AtomicLong bytesAt = new AtomicLong(runtime.nanos());
    Runnable onBytes =
        () -> {
          bytesAt.set(runtime.nanos());
          moving.put(ask.number(), ask);
        };
    RangeWriter writer = new RangeWriter(partial, chunk, ask.offset());
    writers.put(ask.number(), writer);
    follow(
        ask,
        around.peers().range(ask.peer(), range, onBytes),
        fetched -> receive(ask, writer, fetched, bytesAt.get()));
  }

  private Optional<LocatedChunks> locatedAt(NodeId peer) {
    return Optional.ofNullable(elsewhere.get(peer));
  }

  /** Runs on a receiving thread. The event must not keep the bytes, since events may queue up. */
  private Event receive(Ask ask, RangeWriter writer, SwarmCalls.Fetched fetched, long arrivedAt) {
    Arrival arrival = new Arrival(arrivedAt, fetched.peerNanos(), fetched.requestsWait());
    try {
      writer.write(fetched.bytes());
      return now -> onRange(now, ask, arrival);
    } catch (IOException e) {
      return now -> {
        throw e;
      };
    }
  }

  private List<DownloadStep> onRange(long nowNanos, Ask ask, Arrival arrival) {
    writers.remove(ask.number());
    senders.add(ask.peer());
    chunkSenders.computeIfAbsent(ask.chunk(), chunk -> new TreeSet<>()).add(ask.peer());
    around.progress().received(ask.length());
    return download.onRange(nowNanos, ask, arrival);
  }

  private List<DownloadStep> fail(long nowNanos, Call call, Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    String why = String.valueOf(cause.getMessage());
    boolean refused = cause instanceof ModelException;
    if (call instanceof Ask ask) {
      writers.remove(ask.number());
      warn(ask.chunk(), ask.peer(), why);
      if (refused) {
        locatedAt(ask.peer()).ifPresent(chunks -> chunks.remove(ask.chunk()));
      }
    }
    return download.onFailure(nowNanos, call, why, refused);
  }

  private void warn(int chunk, NodeId peer, String what) {
    LOG.warn(
        "chunk at {} of file '{}' ({}) could not be fetched from node {}: {}",
        index.chunks().get(chunk).offset(),
        file.name(),
        file.digest().shortName(),
        peer.shortName(),
        what);
  }

  /** Passes the verifier's results to the fetch's thread. */
  private final class Verdicts implements ChunkVerifier.Listener {
    @Override
    public void onVerified(int chunk, boolean matches) {
      events.add(now -> FileFetch.this.onVerified(now, chunk, matches));
    }

    @Override
    public void onFailure(IOException failure) {
      events.add(now -> {
        throw failure;
      });
    }
  }
}
