// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.admission.EnginePace;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * An engine that prefills one request at a time, in order of arrival, and skips the blocks in its
 * cache. It evicts the least recently used blocks. Answers are generated side by side.
 */
public final class CachingEngine {
  private final VirtualTime time;
  private final EventQueue events;
  private final double tokensPerSecond;
  private final long tokenNanos;
  private final int cacheBlocks;
  private final EnginePace pace = new EnginePace();

  /** The cached blocks, the least recently used first. */
  private final Set<Integer> cache = new LinkedHashSet<>();

  /** The requests without a first token. The first is being prefilled. */
  private final Deque<Runnable> prefills = new ArrayDeque<>();

  private int running;

  /**
   * Creates an engine with an empty cache.
   *
   * @param tokensPerSecond the speed of a prefill
   * @param tokenNanos the time for each token of an answer
   */
  public CachingEngine(
      VirtualTime time,
      EventQueue events,
      double tokensPerSecond,
      long tokenNanos,
      int cacheTokens) {
    this.tokenNanos = tokenNanos;
    this.time = time;
    this.events = events;
    this.tokensPerSecond = tokensPerSecond;
    this.cacheBlocks = cacheTokens / TraceRequest.BLOCK_TOKENS;
  }

  /** The load as the engine's node estimates it. */
  public Load load() {
    return pace.load(time.nowNanos(), running, prefills.size());
  }

  /** Returns the number of requests without a first token. */
  public int waiting() {
    return prefills.size();
  }

  int cachedTokens(TraceRequest request) {
    long blocks = request.blocks().stream().takeWhile(cache::contains).count();
    return (int) Math.min(request.inputTokens(), blocks * TraceRequest.BLOCK_TOKENS);
  }

  /**
   * Runs a request. {@code onEnd} receives the number of tokens that were cached.
   *
   * @return withdraws the request and returns true, unless its prefill has begun
   */
  public BooleanSupplier run(TraceRequest request, Runnable onFirstToken, IntConsumer onEnd) {
    long sentNanos = time.nowNanos();
    int position = ++running;
    int ahead = prefills.size();
    Runnable prefill =
        () -> {
          int cached = cachedTokens(request);
          double seconds = (request.inputTokens() - cached + 1) / tokensPerSecond;
          events.at(
              time.nowNanos() + (long) (seconds * 1e9),
              () -> {
                pace.onBegin(position, ahead, time.nowNanos() - sentNanos);
                endPrefill(request);
                onFirstToken.run();
                generate(request, () -> onEnd.accept(cached));
              });
        };
    prefills.add(prefill);
    if (ahead == 0) {
      prefill.run();
    }
    return () -> withdraw(prefill);
  }

  private boolean withdraw(Runnable prefill) {
    boolean withdrawn = !prefill.equals(prefills.peek()) && prefills.remove(prefill);
    running -= withdrawn ? 1 : 0;
    return withdrawn;
  }

  private void endPrefill(TraceRequest request) {
    for (int i = request.blocks().size() - 1; i >= 0; i--) {
      cache.remove(request.blocks().get(i));
      cache.add(request.blocks().get(i));
    }
    while (cache.size() > cacheBlocks) {
      cache.remove(cache.iterator().next());
    }
    prefills.remove();
    if (!prefills.isEmpty()) {
      prefills.element().run();
    }
  }

  private void generate(TraceRequest request, Runnable onEnd) {
    long begunNanos = time.nowNanos();
    events.at(
        begunNanos + request.outputTokens() * tokenNanos,
        () -> {
          running--;
          pace.onEnd(begunNanos, time.nowNanos());
          onEnd.run();
        });
  }
}
