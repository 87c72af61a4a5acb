// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.conversation;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.conversation.BatchingEngine;
import io.rhizome.simulator.conversation.EngineModel;
import io.rhizome.simulator.conversation.TraceRequest;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Replays a trace on {@value #ENGINES} equal engines at three sites. Each request enters at a
 * random node, whatever node its conversation used before. The engines are as fast as makes their
 * prefill {@value #LOAD} busy if nothing is cached.
 */
public final class TraceReplay {
  /** The number of nodes, each with one engine. */
  public static final int ENGINES = 8;

  /** The share of time for which the engines prefill, if nothing is cached. */
  public static final double LOAD = 0.85;

  private static final long TOKEN_NANOS = 25_000_000;

  private TraceReplay() {}

  /**
   * The result of a replay.
   *
   * @param firstTokenMillis the mean time to first token, at the entry node
   * @param cachedShare the share of all input tokens that engines took from their caches
   */
  public record Measured(double firstTokenMillis, double cachedShare) {}

  /** The sums over all requests of a replay. */
  static final class Totals {
    long firstTokenNanos;
    long cachedTokens;
  }

  /**
   * Runs a trace to its end.
   *
   * @param cacheTokens the size of each engine's cache
   */
  public static Measured run(
      List<TraceRequest> trace, CacheKnowledge knowledge, int cacheTokens, long seed) {
    long inputTokens = trace.stream().mapToLong(TraceRequest::inputTokens).sum();
    LongSummaryStatistics millis =
        trace.stream().mapToLong(TraceRequest::millis).summaryStatistics();
    if (millis.getMax() <= millis.getMin()) {
      throw new IllegalArgumentException("a trace needs requests at two different times at least");
    }
    double tokensPerSecond =
        inputTokens * 1e3 / (millis.getMax() - millis.getMin()) / ENGINES / LOAD;
    VirtualTime time = new VirtualTime();
    EventQueue events = new EventQueue(time);
    SortedMap<NodeId, EngineNode> mesh = new TreeMap<>();
    for (int i = 0; i < ENGINES; i++) {
      BatchingEngine engine =
          new BatchingEngine(
              time, events, EngineModel.disaggregated(tokensPerSecond, TOKEN_NANOS, cacheTokens));
      EngineNode node = new EngineNode(i, engine, time, mesh);
      mesh.put(node.self(), node);
    }
    List<EngineNode> nodes = List.copyOf(mesh.values());
    Random random = new Random(seed);
    Totals totals = new Totals();
    for (TraceRequest traced : trace) {
      EngineNode entry = nodes.get(random.nextInt(ENGINES));
      events.at(
          (traced.millis() - millis.getMin()) * 1_000_000,
          () -> new ReplayedRequest(traced, entry, knowledge, events, random, totals).start());
    }
    events.runUntil(Long.MAX_VALUE);
    return new Measured(
        totals.firstTokenNanos / 1e6 / trace.size(), (double) totals.cachedTokens / inputTokens);
  }
}
