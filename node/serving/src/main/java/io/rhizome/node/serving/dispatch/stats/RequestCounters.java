// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.stats;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;

/** The request statistics of this node since it started. Thread-safe. */
public final class RequestCounters {
  /** Models beyond this many are counted together, as {@link #OTHERS}. */
  public static final int MAX_MODELS = 1_000;

  /** The shared key of all models beyond the limit. */
  public static final ModelKey OTHERS = new ModelKey("(others)", 0);

  private static final int MAX_PEERS = 4_096;

  private final LongSupplier wallMillis;
  private final LongSupplier ejections;
  private final LongAdder served = new LongAdder();
  private final LongAdder forwarded = new LongAdder();
  private final LongAdder failedClients = new LongAdder();
  private final LongAdder retries = new LongAdder();
  private final LongAdder hops = new LongAdder();
  private final ConcurrentMap<NodeId, LongAdder> hopsByPeer = new ConcurrentHashMap<>();
  private final LatencyHistogram fromClients = new LatencyHistogram();
  private final LatencyHistogram fromPeers = new LatencyHistogram();
  private final CountByKind<ErrorCode> failures = new CountByKind<>(ErrorCode.class);
  private final CountByKind<Failure.Kind> rejectedHere = new CountByKind<>(Failure.Kind.class);
  private final CountByKind<Failure.Kind> rejectedByPeers = new CountByKind<>(Failure.Kind.class);
  private final CountByKind<Continuation.Outcome> brokenStreams =
      new CountByKind<>(Continuation.Outcome.class);
  private final OpenMinute minute = new OpenMinute();
  private final TokenCounters tokens = new TokenCounters();
  private final ConcurrentMap<ModelKey, ModelCounters> models = new ConcurrentHashMap<>();

  private final ConcurrentMap<String, LongAdder> truncated = new ConcurrentHashMap<>();

  private final ConcurrentMap<Fallback, LongAdder> fallbacks = new ConcurrentHashMap<>();
  private volatile @Nullable ObjDoubleConsumer<Request> startObserver;
  private volatile Consumer<EndedRequest> endObserver = request -> {};

  /** Identifies a model version by name and version counter. */
  public record ModelKey(String model, long version) implements Comparable<ModelKey> {
    @Override
    public int compareTo(ModelKey other) {
      int byName = model.compareTo(other.model);
      return byName != 0 ? byName : Long.compare(version, other.version);
    }
  }

  /**
   * Creates zeroed counters.
   *
   * @param wallMillis the time in epoch milliseconds
   * @param ejections the number of peer ejections
   */
  public RequestCounters(LongSupplier wallMillis, LongSupplier ejections) {
    this.wallMillis = wallMillis;
    this.ejections = ejections;
  }

  public void addAnswered(boolean here) {
    (here ? served : forwarded).increment();
  }

  public void addFailed(ErrorCode code) {
    failures.increment(code);
  }

  /** Counts a request that entered the mesh here, once it has ended or was refused. */
  public EndedRequest add(RequestStats request) {
    EndedRequest ended = request.toEnded();
    boolean ofBench = ended.counted().app().equals(App.BENCH);
    if (!request.isOfPipeline()) {
      minute.add(ended.counted());
    }
    if (!request.isOfPipeline() && !ofBench) {
      if (ended.failed()) {
        failedClients.increment();
      }
      if (request.truncatedTexts() > 0) {
        addTruncated(request.model(), request.truncatedTexts());
      }
      if (request.isCharged()) {
        tokens.add(request);
      }
    }
    if (!ofBench) {
      endObserver.accept(ended);
    }
    return ended;
  }

  /** Sets the observer of the requests that entered the mesh here. It must not block. */
  public void observeEnds(Consumer<EndedRequest> observer) {
    endObserver = observer;
  }

  /** The counts for this node's next report. */
  public OpenMinute minute() {
    return minute;
  }

  public void addEnded(boolean fromClient, long nanos) {
    (fromClient ? fromClients : fromPeers).add(nanos);
  }

  /** Sets the observer of requests from clients and peers; null for none. It must not block. */
  public void observeStarts(@Nullable ObjDoubleConsumer<Request> observer) {
    startObserver = observer;
  }

  /** Counts a request that starts. A part counts as several if more of them wait. */
  public void addDemand(Request request, double requests) {
    ObjDoubleConsumer<Request> observer = startObserver;
    if (observer != null) {
      observer.accept(request, requests);
    }
  }

  public void addBrokenStream(Continuation.Outcome outcome) {
    brokenStreams.increment(outcome);
  }

  /** The times that a client's stream broke off after it had begun, with that outcome. */
  public long brokenStreams(Continuation.Outcome outcome) {
    return brokenStreams.sum(outcome);
  }

  /** Counts the texts of a client that were cut, with permission, for a model that exists. */
  private void addTruncated(String model, int texts) {
    boolean hasRoom = truncated.size() < MAX_MODELS || truncated.containsKey(model);
    truncated.computeIfAbsent(hasRoom ? model : OTHERS.model(), any -> new LongAdder()).add(texts);
  }

  /** The texts that were cut, by model. The map is a copy; the counters are live. */
  public SortedMap<String, LongAdder> truncated() {
    return new TreeMap<>(truncated);
  }

  /**
   * The answers of one model for another name.
   *
   * @param busy true if the name's own model was busy, and false if it was out of reach
   */
  public record Fallback(String asked, String model, boolean busy) {}

  /** Counts a request that a fallback has begun to answer. */
  public void addFallback(Fallback answer) {
    boolean hasRoom = fallbacks.size() < MAX_MODELS || fallbacks.containsKey(answer);
    Fallback key = hasRoom ? answer : new Fallback(OTHERS.model(), OTHERS.model(), answer.busy());
    fallbacks.computeIfAbsent(key, any -> new LongAdder()).increment();
    minute.addFallback(answer.asked(), answer.model());
  }

  /** The requests that a fallback answered. The map is a copy; the counters are live. */
  public Map<Fallback, LongAdder> fallbacks() {
    return Map.copyOf(fallbacks);
  }

  public void addRetry() {
    retries.increment();
  }

  public void addHop(NodeId peer) {
    hops.increment();
    minute.addAttempt(peer);
    if (hopsByPeer.size() > MAX_PEERS) {
      hopsByPeer.clear();
    }
    hopsByPeer.computeIfAbsent(peer, any -> new LongAdder()).increment();
  }

  public void addRejection(boolean here, Failure.Kind kind) {
    (here ? rejectedHere : rejectedByPeers).increment(kind);
  }

  /** Returns the counters of a loaded model. Never pass an unvalidated name from a client. */
  public ModelCounters model(String name, long version) {
    ModelKey key = new ModelKey(name, version);
    ModelCounters known = models.get(key);
    if (known != null) {
      return known;
    }
    return models.computeIfAbsent(
        models.size() < MAX_MODELS ? key : OTHERS, any -> new ModelCounters(wallMillis));
  }

  /** Requests answered by this node's own executor. */
  public long served() {
    return served.sum();
  }

  /** Requests answered by a peer that this node forwarded to. */
  public long forwarded() {
    return forwarded.sum();
  }

  /** Requests that ended without an answer. */
  public long failed() {
    return failures.sum();
  }

  /** Requests that entered the mesh here and failed. Attempts that peers sent do not count. */
  public long failedClients() {
    return failedClients.sum();
  }

  /** Requests that ended without an answer, for that reason. */
  public long failed(ErrorCode code) {
    return failures.sum(code);
  }

  /** Attempts after the first of a request. */
  public long retries() {
    return retries.sum();
  }

  /** Attempts sent to peers. */
  public long hops() {
    return hops.sum();
  }

  /** Attempts sent to one peer. All counts restart once more than 4,096 peers were used. */
  public long hopsTo(NodeId peer) {
    LongAdder count = hopsByPeer.get(peer);
    return count == null ? 0 : count.sum();
  }

  /** The number of times that a peer was ejected after failed attempts. */
  public long ejections() {
    return ejections.getAsLong();
  }

  /** The latency of requests from clients, including forwarding. */
  public LatencyHistogram fromClients() {
    return fromClients;
  }

  /** The latency of requests from peers, including further forwarding. */
  public LatencyHistogram fromPeers() {
    return fromPeers;
  }

  /** The tokens of language models that clients used through this node. */
  public TokenCounters tokens() {
    return tokens;
  }

  /** The number of local attempts that failed in the given way. */
  public long rejectedHere(Failure.Kind kind) {
    return rejectedHere.sum(kind);
  }

  /** The number of remote attempts that failed in the given way. */
  public long rejectedByPeers(Failure.Kind kind) {
    return rejectedByPeers.sum(kind);
  }

  /** The local executor's counters by model. The map is a copy; the counters are live. */
  public SortedMap<ModelKey, ModelCounters> models() {
    return new TreeMap<>(models);
  }
}
