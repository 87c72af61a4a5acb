// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.ChunkIndex;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the chunk requests of one file across peers.
 *
 * <pre>
 * chunk      on                              becomes
 * missing    a usable peer has a free slot   requested  (Ask)
 * requested  correct bytes arrive            present    (Complete after the last)
 * requested  wrong bytes arrive              missing    peer is banned
 * requested  failure or stall                missing    back-off; ban after maxFailures
 * requested  the peer leaves                 missing    (Cancel)
 * no peer left while chunks are missing      Failed
 * </pre>
 *
 * <p>Responses to closed requests are ignored. Each peer has a window of open requests. It starts
 * at {@value #FIRST_WINDOW}, grows by one per chunk and halves on a failure or stall, which avoids
 * overloading slow links. The peer with the fewest open requests is used next, with random ties.
 * Inference has priority: while inference requests are queued locally, only one chunk is requested
 * at a time. While they are queued on a peer, that peer's window is one.
 *
 * <p>Each event method returns the steps to execute in order. No steps follow {@link
 * DownloadStep.Complete} or {@link DownloadStep.Failed}. Call {@link #onTick} at {@link
 * #nextDeadlineNanos}. Not thread-safe.
 */
public final class Download {
  private static final int FIRST_WINDOW = 2;
  private static final int MAX_DOUBLINGS = 20;

  private final ChunkIndex index;
  private final BitSet present;
  private final BitSet asked = new BitSet();
  private final DownloadConfig config;
  private final RateCap cap;
  private final RandomGenerator random;
  private final SortedMap<NodeId, Source> sources = new TreeMap<>();
  private final SortedSet<NodeId> banned = new TreeSet<>();
  private final SortedMap<Long, Open> open = new TreeMap<>();
  private String lastFailure = "no known peer has the file";
  private boolean requestsWait;
  private long nextNumber;
  private long wakeNanos;
  private boolean ended;

  private static final class Source {
    int window = FIRST_WINDOW;
    int asks;
    int failures;
    long backoffUntil;
    boolean requestsWait;

    Source(long nowNanos) {
      backoffUntil = nowNanos;
    }
  }

  private record Open(DownloadStep.Ask ask, long stallsAt) {}

  /**
   * Creates a download, which starts with the first {@link #onPeers}.
   *
   * @param present the index positions of the chunks already present; copied
   * @param cap may be shared with other downloads on the same thread
   */
  public Download(
      ChunkIndex index,
      BitSet present,
      DownloadConfig config,
      RateCap cap,
      RandomGenerator random,
      long nowNanos) {
    this.index = index;
    this.present = (BitSet) present.clone();
    this.config = config;
    this.cap = cap;
    this.random = random;
    this.wakeNanos = nowNanos;
  }

  /** The latest time for the next {@link #onTick}. */
  public long nextDeadlineNanos() {
    return wakeNanos;
  }

  /** The number of peers with open chunk requests. */
  public int peersAsked() {
    return (int) sources.values().stream().filter(source -> source.asks > 0).count();
  }

  /** Sets whether inference requests are queued on this node. */
  public void requestsWait(boolean wait) {
    requestsWait = wait;
  }

  /** Sets the peers that have the file. Banned peers stay banned. */
  public List<DownloadStep> onPeers(long nowNanos, Collection<NodeId> peers) {
    List<DownloadStep> steps = new ArrayList<>();
    for (NodeId peer : List.copyOf(sources.keySet())) {
      if (!peers.contains(peer)) {
        lastFailure = peer.shortName() + " left";
        drop(peer, steps);
      }
    }
    for (NodeId peer : peers) {
      if (!banned.contains(peer)) {
        sources.computeIfAbsent(peer, p -> new Source(nowNanos));
      }
    }
    step(nowNanos, steps);
    return steps;
  }

  /**
   * Handles a verified chunk.
   *
   * @param requestsWait true if the peer reported queued inference requests
   */
  public List<DownloadStep> onChunk(long nowNanos, DownloadStep.Ask ask, boolean requestsWait) {
    if (!close(ask)) {
      return List.of();
    }
    present.set(ask.chunk());
    Source source = sources.get(ask.peer());
    if (source != null) {
      source.failures = 0;
      source.window = Math.min(config.maxPerPeer(), source.window + 1);
      source.requestsWait = requestsWait;
    }
    return onTick(nowNanos);
  }

  /** Handles a chunk that failed verification, and bans the peer. */
  public List<DownloadStep> onWrongBytes(long nowNanos, DownloadStep.Ask ask) {
    if (!close(ask)) {
      return List.of();
    }
    List<DownloadStep> steps = new ArrayList<>();
    lastFailure = ask.peer().shortName() + " sent wrong bytes";
    banned.add(ask.peer());
    drop(ask.peer(), steps);
    step(nowNanos, steps);
    return steps;
  }

  /** Handles a failed chunk request. */
  public List<DownloadStep> onFailure(long nowNanos, DownloadStep.Ask ask, String why) {
    if (!close(ask)) {
      return List.of();
    }
    penalise(nowNanos, ask.peer(), why);
    return onTick(nowNanos);
  }

  /** Cancels stalled requests and issues new ones. */
  public List<DownloadStep> onTick(long nowNanos) {
    List<DownloadStep> steps = new ArrayList<>();
    step(nowNanos, steps);
    return steps;
  }

  private void step(long nowNanos, List<DownloadStep> steps) {
    if (ended) {
      return;
    }
    cancelStalled(nowNanos, steps);
    if (present.cardinality() == index.chunks().size()) {
      end(new DownloadStep.Complete(), steps);
    } else if (sources.isEmpty()) {
      end(new DownloadStep.Failed(lastFailure), steps);
    } else {
      requestChunks(nowNanos, steps);
      wakeNanos = deadline(nowNanos);
    }
  }

  private void end(DownloadStep last, List<DownloadStep> steps) {
    open.values().forEach(left -> steps.add(new DownloadStep.Cancel(left.ask())));
    open.clear();
    steps.add(last);
    ended = true;
    wakeNanos = Long.MAX_VALUE;
  }

  private void requestChunks(long nowNanos, List<DownloadStep> steps) {
    int slots = requestsWait ? 1 : config.maxInFlight();
    while (open.size() < slots && cap.waitNanos(nowNanos) == 0) {
      int chunk = nextMissing();
      NodeId peer = chunk < 0 ? null : leastBusyPeer(nowNanos);
      Source source = peer == null ? null : sources.get(peer);
      if (peer == null || source == null) {
        return;
      }
      DownloadStep.Ask ask = new DownloadStep.Ask(nextNumber++, peer, chunk);
      open.put(ask.number(), new Open(ask, nowNanos + config.stallNanos()));
      asked.set(chunk);
      source.asks++;
      cap.spend(index.chunks().get(chunk).length());
      steps.add(ask);
    }
  }

  private int nextMissing() {
    for (int chunk = present.nextClearBit(0);
        chunk < index.chunks().size();
        chunk = present.nextClearBit(chunk + 1)) {
      if (!asked.get(chunk)) {
        return chunk;
      }
    }
    return -1;
  }

  private @Nullable NodeId leastBusyPeer(long nowNanos) {
    List<NodeId> best = new ArrayList<>();
    int fewest = Integer.MAX_VALUE;
    for (var entry : sources.entrySet()) {
      Source source = entry.getValue();
      int window = source.requestsWait ? 1 : source.window;
      if (nowNanos < source.backoffUntil || source.asks >= window || source.asks > fewest) {
        continue;
      }
      if (source.asks < fewest) {
        best.clear();
        fewest = source.asks;
      }
      best.add(entry.getKey());
    }
    return best.isEmpty() ? null : best.get(random.nextInt(best.size()));
  }

  private void cancelStalled(long nowNanos, List<DownloadStep> steps) {
    for (Open late : List.copyOf(open.values())) {
      if (nowNanos >= late.stallsAt() && close(late.ask())) {
        steps.add(new DownloadStep.Cancel(late.ask()));
        penalise(nowNanos, late.ask().peer(), "stalled");
      }
    }
  }

  private void penalise(long nowNanos, NodeId peer, String why) {
    lastFailure = peer.shortName() + ": " + why;
    Source source = sources.get(peer);
    // Requests sent before the back-off may fail too. Count the incident only once.
    if (source == null || nowNanos < source.backoffUntil) {
      return;
    }
    source.failures++;
    source.window = Math.max(1, source.window / 2);
    source.backoffUntil =
        nowNanos + (config.restNanos() << Math.min(MAX_DOUBLINGS, source.failures - 1));
    if (source.failures >= config.maxFailures()) {
      // The peer's other open requests may still succeed, as long as another peer is left.
      banned.add(peer);
      sources.remove(peer);
    }
  }

  private void drop(NodeId peer, List<DownloadStep> steps) {
    sources.remove(peer);
    for (Open left : List.copyOf(open.values())) {
      if (left.ask().peer().equals(peer) && close(left.ask())) {
        steps.add(new DownloadStep.Cancel(left.ask()));
      }
    }
  }

  /** Closes a request; false if it was already closed. */
  private boolean close(DownloadStep.Ask ask) {
    if (open.remove(ask.number()) == null) {
      return false;
    }
    asked.clear(ask.chunk());
    Source source = sources.get(ask.peer());
    if (source != null) {
      source.asks--;
    }
    return true;
  }

  private long deadline(long nowNanos) {
    long deadline = nowNanos + config.stallNanos();
    for (Open each : open.values()) {
      deadline = Math.min(deadline, each.stallsAt());
    }
    for (Source source : sources.values()) {
      if (source.backoffUntil > nowNanos) {
        deadline = Math.min(deadline, source.backoffUntil);
      }
    }
    long wait = cap.waitNanos(nowNanos);
    return wait > 0 ? Math.min(deadline, nowNanos + wait) : deadline;
  }
}
