// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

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
import io.rhizome.simulator.conversation.BatchingEngine;
import io.rhizome.simulator.conversation.EngineModel;
import io.rhizome.simulator.conversation.TraceRequest;
import java.util.Collections;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A node's engine for one language model, and the node's estimate of its cache. */
public final class EngineRunner implements ModelRunner {

  final EngineCache cache;
  final PromptHistory history;

  private final RequestNode node;
  private final BatchingEngine engine;
  private final double tokensPerSecond;
  private final int queueCapacity;
  private final int cores;
  private final String model;
  private final EngineSpeeds speeds = new EngineSpeeds(Collections.emptyMap());
  private Prompt lastPrompt = Prompt.NONE;

  /** The number of requests so far. An answer ran alone if this has not changed meanwhile. */
  private long requests;

  /** The time of the latest first token. */
  private long firstTokenNanos;

  /** Creates an idle engine on a machine with so many cores. */
  public EngineRunner(
      RequestNode node,
      PrefixIndex index,
      String model,
      EngineModel setup,
      int queueCapacity,
      int cores) {
    this.node = node;
    this.model = model;
    this.queueCapacity = queueCapacity;
    this.cores = cores;
    cache = new EngineCache(index, model);
    history = new PromptHistory(index, model);
    tokensPerSecond = setup.prefillPerSecond();
    engine = new BatchingEngine(node.fabric.time(), node.fabric.events(), setup);
  }

  @Override
  public int waiting() {
    return engine.waiting();
  }

  @Override
  public Load load() {
    return cache.weigh(engine.load());
  }

  /** Returns what the node expects of its engine; null while it has not loaded the model. */
  @Nullable Forecast forecast() {
    return node.isLoaded(model)
        ? speeds.expected(nowMillis(), model, 0).forecast(true, 0, 0, false)
        : null;
  }

  private long nowMillis() {
    return node.nowNanos() / 1_000_000;
  }

  @Override
  public Runnable run(Request request, Cargo cargo, long deadlineNanos, Listener listener) {
    if (engine.waiting() >= queueCapacity) {
      listener.onRefused(new Failure(Failure.Kind.OVERLOADED, "the engine is busy"));
      return () -> {};
    }
    TraceRequest prompt = Objects.requireNonNull(cargo.prompt);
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
    node.onRan(model, Math.round(cores * 1e9 * tokens / tokensPerSecond));
  }
}
