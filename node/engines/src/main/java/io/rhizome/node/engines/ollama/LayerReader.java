// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ReadOllamaLayerResponse;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.PartialFile;
import io.rhizome.store.swarm.Arrival;
import io.rhizome.store.swarm.Download;
import io.rhizome.store.swarm.DownloadConfig;
import io.rhizome.store.swarm.DownloadStep;
import io.rhizome.store.swarm.DownloadStep.Ask;
import io.rhizome.store.swarm.DownloadStep.Call;
import io.rhizome.store.swarm.DownloadStep.Tell;
import io.rhizome.store.swarm.Offer;
import io.rhizome.store.swarm.RateCap;
import io.rhizome.store.swarm.SwarmPeer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Streams the layers of one manifest from its holders. A {@link Download} of the swarm decides whom
 * to ask for what, how fast, and what follows a failure.
 *
 * <p>Ollama keeps no digests of chunks, and a holder would need minutes to hash a large model. So
 * only the receiving Ollama verifies, a layer at a time, and {@link #distrustSenders} takes its
 * verdict. Blocks; not thread-safe.
 */
final class LayerReader {
  /** The time without a byte after which a copy ends. A laptop changes its network within it. */
  static final long GIVE_UP_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** The most bytes that wait in memory for earlier ones. */
  static final long MAX_LEAD_BYTES = DownloadConfig.DEFAULT.maxBytesInFlight();

  private static final int CHUNK_BYTES = OllamaExports.MAX_RANGE_BYTES;

  /** Bounds the list of chunks. Ollama asks for smaller parts, except of tensors. */
  private static final long MAX_DOWNLOAD_BYTES = 1L << 30;

  private static final long HOLDERS_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A holder's first refusal is final. */
  private static final DownloadConfig LIMITS =
      new DownloadConfig(
          MAX_LEAD_BYTES,
          DownloadConfig.DEFAULT.stallNanos(),
          DownloadConfig.DEFAULT.restNanos(),
          1,
          GIVE_UP_NANOS);

  private final Ports ports;
  private final NodeId self;
  private final String site;
  private final RateCap cap;
  private final RandomGenerator random;

  /** The holders that have refused, or have sent wrong bytes. */
  private final Set<NodeId> excluded = new HashSet<>();

  /** The holders that have sent bytes since the last wrong layer. */
  private final SequencedSet<NodeId> senders = new LinkedHashSet<>();

  /** The order in which single holders are tried. That of their round trips may change. */
  private final Map<NodeId, Integer> ranks = new HashMap<>();

  private boolean oneHolderAtATime;
  private long receivedBytes;
  private volatile int holdersAsked;

  /** The world of a reader. */
  interface Ports {
    /** Returns the usable holders of the manifest, the best one first. */
    List<Holder> holders();

    SwarmPeer describe(Holder holder);

    /**
     * Reads a range. Fails with a {@link ModelException}, {@code UNAVAILABLE} if a retry may help.
     */
    CompletableFuture<ReadOllamaLayerResponse> range(
        Holder holder, String digest, long offset, int length);

    /** Counts bytes of a layer that have arrived. */
    void countFetched(int bytes);

    /** Returns whether inference requests are queued on this node. */
    boolean requestsWait();

    long nanos();

    /** Takes the next element, or returns null after the time. */
    <T> @Nullable T poll(BlockingQueue<T> queue, long nanos) throws InterruptedException;
  }

  /** Takes the bytes of a range, in order. */
  interface Sink {
    /** Returns false if no more bytes are wanted. */
    boolean accept(ByteString data) throws InterruptedException;
  }

  /** A call that has ended, and the time of that. */
  private record Ended(Call call, long atNanos) {}

  LayerReader(Ports ports, NodeId self, String site, RateCap cap, RandomGenerator random) {
    this.ports = ports;
    this.self = self;
    this.site = site;
    this.cap = cap;
    this.random = random;
  }

  /** The bytes that peers have sent. Another thread may see an earlier value. */
  synchronized long receivedBytes() {
    return receivedBytes;
  }

  private synchronized void count(int bytes) {
    receivedBytes += bytes;
  }

  /** The number of holders with open requests. Thread-safe. */
  int holdersAsked() {
    return holdersAsked;
  }

  /**
   * Handles a layer with a wrong digest. Any of its senders may be at fault, so from now on one
   * holder sends at a time. A holder is excluded if it alone has sent a wrong result.
   *
   * @return false if no holder is left
   */
  boolean distrustSenders() {
    if (senders.size() == 1) {
      excluded.add(senders.getFirst());
    }
    senders.clear();
    oneHolderAtATime = true;
    return !holders().isEmpty();
  }

  /** Passes the bytes from {@code start} to before {@code end} to the sink. */
  void read(String digest, long start, long end, Sink sink)
      throws ModelException, InterruptedException {
    for (long from = start; from < end; from += MAX_DOWNLOAD_BYTES) {
      if (!new Fetch(digest, from, Math.min(end - from, MAX_DOWNLOAD_BYTES)).run(sink)) {
        return;
      }
    }
  }

  private Map<NodeId, Holder> holders() {
    Map<NodeId, Holder> holders = new LinkedHashMap<>();
    ports.holders().forEach(holder -> holders.putIfAbsent(holder.id(), holder));
    holders.keySet().removeAll(excluded);
    return holders;
  }

  /** Drives the download of one part of a layer. */
  private final class Fetch {
    private final String digest;
    private final long start;
    private final long bytes;
    private final Download download;
    private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();
    private final Map<Call, CompletableFuture<ReadOllamaLayerResponse>> calls =
        new LinkedHashMap<>();

    /** The ranges that the sink has not got yet, by their offset in the part. */
    private final Map<Long, ByteString> arrived = new HashMap<>();

    private Map<NodeId, Holder> holders = Map.of();
    private long deliveredBytes;

    Fetch(String digest, long start, long bytes) {
      this.digest = digest;
      this.start = start;
      this.bytes = bytes;
      // Each chunk is verified as a part of the layer, so it bears the layer's digest.
      Digest layer = Digest.parse(digest.substring(digest.indexOf(':') + 1));
      List<Chunk> chunks = new ArrayList<>();
      for (long offset = 0; offset < bytes; offset += CHUNK_BYTES) {
        chunks.add(new Chunk(offset, (int) Math.min(CHUNK_BYTES, bytes - offset), layer));
      }
      download =
          new Download(
              self,
              site,
              new ChunkIndex(chunks),
              new PartialFile.Contents(new BitSet()),
              LIMITS,
              cap,
              random,
              ports.nanos());
      download.streamInOrder((int) (MAX_LEAD_BYTES / CHUNK_BYTES));
    }

    /** Returns false if the sink wants no more bytes. */
    boolean run(Sink sink) throws ModelException, InterruptedException {
      try {
        long holdersAt = ports.nanos();
        while (deliveredBytes < bytes) {
          long now = ports.nanos();
          download.requestsWait(ports.requestsWait());
          if (now - holdersAt >= 0) {
            execute(download.onPeers(now, listHolders()));
            holdersAt = now + HOLDERS_NANOS;
          } else if (now - download.nextDeadlineNanos() >= 0) {
            execute(download.onTick(now));
          } else {
            Ended next =
                ports.poll(ended, Math.min(download.nextDeadlineNanos() - now, holdersAt - now));
            if (next != null) {
              execute(onEnded(next));
            }
          }
          holdersAsked = download.peersAsked();
          if (!deliver(sink)) {
            return false;
          }
        }
        return true;
      } finally {
        calls.values().forEach(call -> call.cancel(false));
      }
    }

    private List<SwarmPeer> listHolders() {
      holders = holders();
      List<SwarmPeer> peers = new ArrayList<>();
      for (Holder holder : holders.values()) {
        // A download uses only the cheapest holder that works, so rising prices select one.
        peers.add(
            oneHolderAtATime
                ? new SwarmPeer(
                    holder.id(), "", ranks.computeIfAbsent(holder.id(), _ -> ranks.size()), true)
                : ports.describe(holder));
      }
      return peers;
    }

    private void execute(List<DownloadStep> first) throws ModelException {
      Deque<DownloadStep> steps = new ArrayDeque<>(first);
      while (!steps.isEmpty()) {
        switch (steps.remove()) {
          case Ask ask -> call(ask, offset(ask), ask.length());
          // A holder has all chunks. One byte shows that it serves them, and the round trip.
          case Tell tell -> call(tell, 0, 1);
          case DownloadStep.Cancel cancel ->
              Objects.requireNonNullElseGet(calls.remove(cancel.call()), CompletableFuture::new)
                  .cancel(false);
          case DownloadStep.Verify verify ->
              steps.addAll(download.onVerified(ports.nanos(), verify.chunk(), true));
          case DownloadStep.Failed failed ->
              throw new ModelException(
                  ModelException.Code.UNAVAILABLE,
                  "no holder sends the rest of the copy (%s); repeat it, and it continues where it stopped"
                      .formatted(holders.isEmpty() ? "its holders are away" : failed.why()));
          case DownloadStep.Banned _, DownloadStep.Complete _ -> {}
        }
      }
    }

    private static long offset(Ask ask) {
      return (long) ask.chunk() * CHUNK_BYTES + ask.offset();
    }

    private void call(Call call, long offset, int length) {
      Holder holder = Objects.requireNonNull(holders.get(call.peer()));
      var response = ports.range(holder, digest, start + offset, length);
      calls.put(call, response);
      var _ = response.whenComplete((_, _) -> ended.add(new Ended(call, ports.nanos())));
    }

    private List<DownloadStep> onEnded(Ended end) throws ModelException, InterruptedException {
      var result = calls.remove(end.call());
      if (result == null) {
        return List.of();
      }
      try {
        ReadOllamaLayerResponse response = OllamaApi.await(result);
        return switch (end.call()) {
          case Ask ask -> onRange(ask, response, end.atNanos());
          case Tell tell -> download.onOffer(ports.nanos(), tell, Offer.of(Offer.Kind.COMPLETE));
        };
      } catch (ModelException e) {
        boolean refused = e.code() != ModelException.Code.UNAVAILABLE;
        if (refused && excluded.add(end.call().peer()) && holders().isEmpty()) {
          throw e;
        }
        return download.onFailure(
            ports.nanos(), end.call(), String.valueOf(e.getMessage()), refused);
      }
    }

    private List<DownloadStep> onRange(Ask ask, ReadOllamaLayerResponse response, long atNanos)
        throws ModelException {
      ByteString data = response.getData();
      if (data.size() != ask.length()) {
        throw new ModelException(
            ModelException.Code.INVALID,
            "node %s sent %d bytes, not %d"
                .formatted(ask.peer().shortName(), data.size(), ask.length()));
      }
      arrived.put(offset(ask), data);
      senders.add(ask.peer());
      count(data.size());
      ports.countFetched(data.size());
      return download.onRange(
          ports.nanos(),
          ask,
          new Arrival(atNanos, response.getClockNanos(), response.getRequestsWait()));
    }

    /** Passes on the ranges before the first gap. Returns false if the sink wants no more. */
    private boolean deliver(Sink sink) throws InterruptedException {
      for (ByteString data; (data = arrived.remove(deliveredBytes)) != null; ) {
        deliveredBytes += data.size();
        if (!sink.accept(data)) {
          return false;
        }
      }
      // A holder whose answer has waited for the sink has not stalled.
      for (Ended waiting : ended) {
        if (waiting.call() instanceof Ask ask) {
          download.onProgress(ports.nanos(), ask);
        }
      }
      return true;
    }
  }
}
