// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.EngineSpeeds;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptHistory;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.conversation.BatchingEngine;
import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.scenario.ModelSetup;
import java.util.Collections;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A node's engine for one language model, and the node's estimate of its cache. */
final class EngineRunner implements ModelRunner {

  final EngineCache cache;
  final PromptHistory history;

  private final MeshNode node;
  private final BatchingEngine engine;
  private final double tokensPerSecond;
  private final int queueCapacity;
  private final String model;
  private final EngineSpeeds speeds = new EngineSpeeds(Collections.emptyMap());
  private Prompt lastPrompt = Prompt.NONE;

  /** The number of requests so far. An answer ran alone if this has not changed meanwhile. */
  private long requests;

  /** The time of the latest first token. */
  private long firstTokenNanos;

  EngineRunner(MeshNode node, PrefixIndex index, String model, ModelSetup.Engine setup) {
    Simulation simulation = node.run.simulation;
    double speed = node.machine.site().tier().speed();

    this.node = node;
    this.model = model;
    cache = new EngineCache(index, model);
    history = new PromptHistory(index, model);
    tokensPerSecond = setup.prefill() * speed;
    queueCapacity = setup.queue();
    engine = new BatchingEngine(simulation.time(), simulation.queue(), setup.on(speed));
  }

  @Override
  public Load load() {
    return cache.weigh(engine.load());
  }

  /** Returns what the node expects of its engine; null while it has not loaded the model. */
  @Nullable Forecast forecast() {
    return node.models.is(model, Residency.State.READY)
        ? speeds.expected(nowMillis(), model, 0).forecast(true, 0, 0, false)
        : null;
  }

  private long nowMillis() {
    return node.nowNanos() / 1_000_000;
  }

  @Override
  public Runnable run(Request request, Arrivals.Item item, long deadlineNanos, Listener listener) {
    if (engine.waiting() >= queueCapacity) {
      listener.onRefused(new Failure(Failure.Kind.OVERLOADED, "the engine is busy"));
      return () -> {};
    }
    TraceRequest prompt = Objects.requireNonNull(item.prompt());
    Prompt hashed = prompt.prompt();
    EngineCache.Turn turn = cache.begin(hashed, load());
    Runnable learnSpeed = startTiming(hashed, prompt.outputTokens());
    BooleanSupplier withdraw =
        engine.run(
            prompt,
            () -> {
              firstTokenNanos = node.nowNanos();
              turn.onFirstToken();
              listener.onFirstToken();
            },
            cached -> {
              turn.onCachedShare((double) cached / prompt.inputTokens());
              learnSpeed.run();
              countPrefill(prompt.inputTokens() - cached);
              listener.onEnd(cached);
            });
    return () -> {
      if (withdraw.getAsBoolean()) {
        turn.onEnded();
      }
    };
  }

  /** Returns the action for the end of an answer. A node times only those that ran alone. */
  private Runnable startTiming(Prompt prompt, int tokens) {
    boolean idle = engine.load().inFlight() == 0;
    long number = ++requests;
    long sentNanos = node.nowNanos();
    Prefill prefill = new Prefill(prompt.bytes(), prompt.sharedBytes(lastPrompt), 0);
    lastPrompt = prompt;
    return () -> {
      if (idle && number == requests) {
        speeds.add(
            nowMillis(),
            model,
            0,
            new EngineSpeeds.Sample(
                true, prefill, firstTokenNanos - sentNanos, node.nowNanos() - sentNanos, tokens));
      }
    };
  }

  /** A prefill occupies the whole machine. */
  private void countPrefill(int tokens) {
    int cores = node.machine.site().tier().workers();
    node.placement.countRun(model, Math.round(cores * 1e9 * tokens / tokensPerSecond));
  }
}
