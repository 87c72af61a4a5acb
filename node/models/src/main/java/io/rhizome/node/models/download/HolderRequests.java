// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks one peer after the other for a manifest or an index. A call times out if its answer stops
 * arriving, or if it trickles while another peer is left to ask. Peers that were not reached are
 * asked again, for as long as a stall may last. Blocks; not thread-safe.
 */
final class HolderRequests<T> {
  private static final Logger LOG = LoggerFactory.getLogger(HolderRequests.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** The time for a whole answer if another peer is left, in multiples of the stall time. */
  private static final int TRICKLE_STALLS = 2;

  private final String what;
  private final Supplier<List<NodeId>> holders;
  private final BiFunction<NodeId, Runnable, CompletableFuture<T>> call;
  private final Duration stall;
  private final SortedSet<NodeId> answered = new TreeSet<>();
  private final SortedSet<NodeId> forbidding = new TreeSet<>();
  private final Map<NodeId, String> reasons = new LinkedHashMap<>();
  private final LongSupplier nanoClock;

  /** The answer of a peer. */
  record Answer<T>(NodeId peer, T value) {}

  /**
   * Creates the requests.
   *
   * @param what names the thing that is asked for
   * @param call calls a peer, and runs its second argument when bytes arrive
   */
  HolderRequests(
      String what,
      Supplier<List<NodeId>> holders,
      BiFunction<NodeId, Runnable, CompletableFuture<T>> call,
      Duration stall,
      LongSupplier nanoClock) {
    this.what = what;
    this.holders = holders;
    this.call = call;
    this.stall = stall;
    this.nanoClock = nanoClock;
  }

  /** Returns the answer of the next peer; empty if none is left. Throws only if interrupted. */
  Optional<Answer<T>> next() throws ModelException {
    long began = nanoClock.getAsLong();
    while (true) {
      for (Iterator<NodeId> peers = unanswered().iterator(); peers.hasNext(); ) {
        NodeId peer = peers.next();
        Optional<T> value = ask(peer, peers.hasNext() ? TRICKLE_STALLS : Long.MAX_VALUE);
        if (value.isPresent()) {
          return Optional.of(new Answer<>(peer, value.get()));
        }
      }
      if (unanswered().isEmpty() || nanoClock.getAsLong() - began >= stall.toNanos()) {
        return Optional.empty();
      }
      BoundedWait.sleep(PAUSE, "asking for " + what);
    }
  }

  /** Records why a peer's answer was of no use. */
  void reject(NodeId peer, String why) {
    reasons.put(peer, why);
    LOG.warn("node {} did not give {}: {}", peer.shortName(), what, why);
  }

  /** The code of the failure once no peer is left: {@code FORBIDDEN} if all refused by policy. */
  Code failureCode() {
    return !reasons.isEmpty() && forbidding.containsAll(reasons.keySet())
        ? Code.FORBIDDEN
        : Code.UNAVAILABLE;
  }

  /** The latest reason of each peer. */
  List<String> reasons() {
    return reasons.entrySet().stream()
        .map(entry -> entry.getKey().shortName() + ": " + entry.getValue())
        .toList();
  }

  private List<NodeId> unanswered() {
    return holders.get().stream().filter(peer -> !answered.contains(peer)).toList();
  }

  private Optional<T> ask(NodeId peer, long maxStalls) throws ModelException {
    AtomicLong parts = new AtomicLong();
    try {
      T value =
          BoundedWait.whileMoving(
              call.apply(peer, parts::incrementAndGet),
              stall,
              maxStalls,
              parts::get,
              "asking for " + what);
      answered.add(peer);
      return Optional.of(value);
    } catch (ExecutionException e) {
      if (BoundedWait.cause(e) instanceof ModelException refusal) {
        answered.add(peer);
        if (refusal.code() == Code.FORBIDDEN) {
          forbidding.add(peer);
        }
      }
      reject(peer, String.valueOf(BoundedWait.cause(e).getMessage()));
    } catch (ModelException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      reject(peer, String.valueOf(e.getMessage()));
    }
    return Optional.empty();
  }
}
