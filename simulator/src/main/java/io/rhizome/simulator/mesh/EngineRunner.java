// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.scheduler.prompts.PromptHistory;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.conversation.CachingEngine;
import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.scenario.ModelSetup;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** A node's engine for one language model, and the node's estimate of its cache. */
final class EngineRunner implements ModelRunner {
  /** The most requests that wait for an engine, as in the daemon. */
  private static final int QUEUE_CAPACITY = 512;

  final EngineCache cache;
  final PromptHistory history;

  private final MeshNode node;
  private final CachingEngine engine;
  private final double tokensPerSecond;

  EngineRunner(MeshNode node, PrefixIndex index, String model, ModelSetup.Engine setup) {
    Simulation simulation = node.run.simulation;
    double speed = node.machine.site().tier().speed();
    long tokenNanos = Math.round(setup.token().toNanos() / speed);
    this.node = node;
    cache = new EngineCache(index, model);
    history = new PromptHistory(index, model);
    tokensPerSecond = setup.prefill() * speed;
    engine =
        new CachingEngine(
            simulation.time(), simulation.queue(), tokensPerSecond, tokenNanos, setup.cache());
  }

  @Override
  public Load load() {
    return cache.weigh(engine.load());
  }

  @Override
  public Runnable run(Request request, Arrivals.Item item, long deadlineNanos, Listener listener) {
    if (engine.waiting() >= QUEUE_CAPACITY) {
      listener.onRefused(new Failure(Failure.Kind.OVERLOADED, "the engine is busy"));
      return () -> {};
    }
    TraceRequest prompt = Objects.requireNonNull(item.prompt());
    EngineCache.Turn turn = cache.begin(prompt.prompt(), load());
    BooleanSupplier withdraw =
        engine.run(
            prompt,
            () -> {
              turn.onFirstToken();
              listener.onFirstToken();
            },
            cached -> {
              turn.onCachedShare((double) cached / prompt.inputTokens());
              countPrefill(item.model(), prompt.inputTokens() - cached);
              listener.onEnd(cached);
            });
    return () -> {
      if (withdraw.getAsBoolean()) {
        turn.onEnded();
      }
    };
  }

  /** A prefill occupies the whole machine. */
  private void countPrefill(String model, int tokens) {
    int cores = node.machine.site().tier().workers();
    node.placement.countRun(model, Math.round(cores * 1e9 * tokens / tokensPerSecond));
  }
}
