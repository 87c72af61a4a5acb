// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.raft.VoterTransport.Handler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Probes other voters for liveness, round-trip time and their voter sets. They serve Raft's own
 * timers and say whether a voter's Raft runs; the transport chooses their path. Thread-safe.
 *
 * <p>Round trips are measured each second. While all are short, the time-outs have their minimum
 * and the probes <em>rest</em>: they come every 8 s, until one is slow or {@link #hurry} reports a
 * late heartbeat.
 */
final class VoterProbes {
  static final String SUBJECT = "voters";

  /**
   * A round trip up to this time is short: it leaves room for a retransmission between slow
   * heartbeats.
   */
  static final long SHORT_NANOS = 50_000_000L;

  private static final long PAUSE_NANOS = 1_000_000_000L;

  /** Shorter than the silence after which a connection sends pings of its own. */
  private static final long REST_NANOS = 8_000_000_000L;

  private static final int MAX_VOTERS = 64;
  private static final long CALL_NANOS = 500_000_000L;
  private static final long MEASURED_NANOS = 5_000_000_000L;
  private static final long FRESH_NANOS = 200_000_000L;

  private final VoterTransport transport;
  private final Supplier<SortedSet<NodeId>> others;
  private final LongSupplier nanoTime;
  private final AdaptiveTimeouts timeouts;
  private @Nullable CompletableFuture<List<NodeId>> asked;
  private long askedNanos;

  private final Runnable measured;

  /** The voters that answered their last probe in a short time. */
  private final Set<NodeId> near = ConcurrentHashMap.newKeySet();

  private @Nullable Future<?> timer;
  private volatile boolean resting;
  private boolean closed;

  /** Creates idle probes. {@code measured} runs after each periodic measurement. */
  VoterProbes(
      VoterTransport transport,
      Supplier<SortedSet<NodeId>> others,
      LongSupplier nanoTime,
      AdaptiveTimeouts timeouts,
      Runnable measured) {
    this.measured = measured;
    this.transport = transport;
    this.timeouts = timeouts;
    this.others = others;
    this.nanoTime = nanoTime;
  }

  /** Starts the periodic measurements. */
  void start() {
    measureAfter(PAUSE_NANOS, false);
  }

  /** Ends the rest, because a link or the set of voters may have changed. */
  void hurry() {
    if (resting) {
      near.clear();
      measureAfter(0, false);
    }
  }

  /** Returns whether all other voters are near enough for slow heartbeats. */
  boolean allowSlowHeartbeats() {
    return areNear(others.get());
  }

  private boolean areNear(SortedSet<NodeId> voters) {
    return near.containsAll(voters) && timeouts.slowest() <= SHORT_NANOS;
  }

  private synchronized void measureAfter(long nanos, boolean rest) {
    if (timer != null) {
      timer.cancel(false);
    }
    resting = rest;
    timer = closed ? null : transport.schedule(this::measure, nanos);
  }

  private void measure() {
    SortedSet<NodeId> all = others.get();
    boolean rest = !all.isEmpty() && areNear(all); // A new voter may not know the others yet.
    measureAfter(rest ? REST_NANOS : PAUSE_NANOS, rest);
    timeouts.onVoters(all);
    near.retainAll(all);
    for (NodeId node : all) {
      long sentNanos = nanoTime.getAsLong();
      var _ =
          probe(node, MEASURED_NANOS)
              .whenComplete((answer, error) -> onMeasured(node, sentNanos, answer));
    }
  }

  private void onMeasured(NodeId node, long sentNanos, byte @Nullable [] answer) {
    if (answer != null && nanoTime.getAsLong() - sentNanos <= SHORT_NANOS) {
      near.add(node);
    } else {
      near.remove(node);
      hurry();
    }
    if (answer != null) {
      measured.run();
    }
  }

  /** Ends the periodic measurements. */
  synchronized void close() {
    closed = true;
    measureAfter(0, false);
  }

  private CompletionStage<byte[]> probe(NodeId node, long limitNanos) {
    long sent = nanoTime.getAsLong();
    return transport
        .call(node, SUBJECT, new byte[0], limitNanos)
        .thenApply(answer -> {
          timeouts.onRoundTrip(node, sent, nanoTime.getAsLong());
          return answer;
        });
  }

  /** Returns the voters that miss two probes, ordered by id. The result is cached briefly. */
  synchronized CompletableFuture<List<NodeId>> missing() {
    long now = nanoTime.getAsLong();
    if (asked == null || (asked.isDone() && now - askedNanos > FRESH_NANOS)) {
      SortedSet<NodeId> all = others.get();
      askedNanos = now;
      asked = silent(all).thenCompose(silent -> silent.isEmpty() ? done() : silent(silent));
    }
    return asked;
  }

  private static CompletableFuture<List<NodeId>> done() {
    return CompletableFuture.completedFuture(List.of());
  }

  private CompletableFuture<List<NodeId>> silent(Collection<NodeId> nodes) {
    return ask(nodes, timeouts.answerNanos(CALL_NANOS))
        .thenApply(answers -> nodes.stream().filter(node -> !answers.containsKey(node)).toList());
  }

  /** Returns the voter set of each node that responds. The time-out allows for slow links. */
  CompletableFuture<SortedMap<NodeId, SortedSet<NodeId>>> ask(Collection<NodeId> nodes) {
    return ask(nodes, MEASURED_NANOS);
  }

  private CompletableFuture<SortedMap<NodeId, SortedSet<NodeId>>> ask(
      Collection<NodeId> nodes, long limitNanos) {
    SortedMap<NodeId, SortedSet<NodeId>> answers = new TreeMap<>();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (NodeId node : nodes) {
      calls.add(
          probe(node, limitNanos)
              .<@Nullable Void>handle((answer, error) -> {
                if (error == null) {
                  synchronized (answers) {
                    answers.put(node, decode(answer));
                  }
                }
                return null;
              })
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          synchronized (answers) {
            return answers;
          }
        });
  }

  /** The answer to {@link #SUBJECT}. */
  static byte[] encode(Collection<NodeId> voters) {
    ByteBuffer out = ByteBuffer.allocate(voters.size() * NodeId.BYTES);
    voters.forEach(node -> out.put(node.bytes()));
    return out.array();
  }

  private static SortedSet<NodeId> decode(byte[] answer) {
    SortedSet<NodeId> voters = new TreeSet<>();
    ByteBuffer in = ByteBuffer.wrap(answer);
    while (in.remaining() >= NodeId.BYTES && voters.size() < MAX_VOTERS) {
      byte[] id = new byte[NodeId.BYTES];
      in.get(id);
      voters.add(NodeId.of(id));
    }
    return voters;
  }

  /** Answers {@link #SUBJECT} and leaves the rest to Raft. */
  static Handler answering(Supplier<SortedSet<NodeId>> voters, Handler raft) {
    return (from, subject, body) ->
        subject.equals(SUBJECT)
            ? CompletableFuture.completedFuture(encode(voters.get()))
            : raft.handle(from, subject, body);
  }
}
