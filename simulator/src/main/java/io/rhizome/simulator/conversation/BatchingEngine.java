// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.admission.EnginePace;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An engine with continuous batching (G. Yu et al., "Orca", OSDI 2022) and chunked prefills (A.
 * Agrawal et al., "Sarathi-Serve", OSDI 2024).
 *
 * <p>The engine works in steps, whose times follow from its {@link EngineModel}. A step makes one
 * token of each running answer, and reads a chunk of the waiting prompts, in order of arrival. It
 * skips their cached blocks. The step that ends a prompt makes the first token of its answer.
 *
 * <p>A request begins once it has a slot and room in the {@link BlockCache}, so none is ever
 * preempted. A request that is larger than the cache runs alone.
 */
public final class BatchingEngine {
  private final VirtualTime time;
  private final EventQueue events;
  private final EngineModel model;
  private final BlockCache cache;
  private final EnginePace pace = new EnginePace();
  private final Deque<Job> waiting = new ArrayDeque<>();

  /** The requests that have their first token, the next to end first. */
  private final PriorityQueue<Job> answering =
      new PriorityQueue<>(
          Comparator.<Job>comparingLong(job -> job.lastStep)
              .thenComparingLong(job -> job.sentNanos));

  /** The request of which the steps so far have read only a part; null if there is none. */
  private @Nullable Job reading;

  private int usedSlots;
  private int requests;
  private int withoutToken;
  private long steps;
  private long contextTokens;
  private boolean stepping;

  private final class Job {
    final TraceRequest request;
    final Runnable onFirstToken;
    final IntConsumer onEnd;
    final long sentNanos = time.nowNanos();
    final int position = ++requests;
    final int promptsAhead = withoutToken++;
    int answerTokens;
    int cachedTokens;
    int unreadTokens;
    long firstTokenNanos;
    long lastStep;

    Job(TraceRequest request, Runnable onFirstToken, IntConsumer onEnd) {
      this.request = request;
      this.onFirstToken = onFirstToken;
      this.onEnd = onEnd;
      answerTokens = request.outputTokens();
    }
  }

  /** Creates an idle engine with an empty cache. */
  public BatchingEngine(VirtualTime time, EventQueue events, EngineModel model) {
    this.time = time;
    this.events = events;
    this.model =
        model.disaggregated()
            ? EngineModel.disaggregated(
                model.prefillPerSecond(), model.tokenNanos(), model.cacheTokens())
            : model;
    this.cache = new BlockCache(model.cacheTokens());
  }

  /** The load as the engine's node estimates it. */
  public Load load() {
    return pace.load(time.nowNanos(), requests, withoutToken);
  }

  /** Returns the number of requests without a first token. */
  public int waiting() {
    return withoutToken;
  }

  public int cachedTokens(TraceRequest request) {
    return cache.cachedTokens(request);
  }

  /**
   * Runs a request. {@code onEnd} receives the number of tokens that were cached.
   *
   * @return withdraws the request, and returns true if no callback will follow. A prompt that is
   *     being read is read to its end.
   */
  public BooleanSupplier run(TraceRequest request, Runnable onFirstToken, IntConsumer onEnd) {
    Job job = new Job(request, onFirstToken, onEnd);
    waiting.add(job);
    if (!stepping) {
      beginStep();
    }
    return () -> withdraw(job);
  }

  private boolean withdraw(Job job) {
    if (waiting.remove(job)) {
      requests--;
      withoutToken--;
      return true;
    }
    if (answering.remove(job)) {
      stopAnswering(job);
      return true;
    }
    job.answerTokens = 1;
    return false;
  }

  private void beginStep() {
    List<Job> read = new ArrayList<>(0);
    int tokens = 0;
    while (tokens < model.chunkTokens()) {
      Job job = reading == null ? admit() : reading;
      if (job == null) {
        break;
      }
      int part = Math.min(job.unreadTokens, model.chunkTokens() - tokens);
      tokens += part;
      job.unreadTokens -= part;
      reading = job.unreadTokens > 0 ? job : null;
      if (reading == null) {
        read.add(job);
      }
    }
    stepping = tokens > 0 || !answering.isEmpty();
    if (stepping) {
      events.at(
          time.nowNanos() + model.stepNanos(answering.size(), contextTokens, tokens),
          () -> endStep(read));
    }
  }

  /** Begins the oldest waiting request; null if there is none, or it must wait on. */
  private @Nullable Job admit() {
    Job job = waiting.peek();
    if (job == null
        || usedSlots == model.slots()
        || (usedSlots > 0 && !cache.hasRoom(job.request))) {
      return null;
    }
    waiting.remove();
    usedSlots++;
    job.cachedTokens = cache.cachedTokens(job.request);
    // Even a prompt that is cached as a whole needs one token's pass.
    job.unreadTokens = job.request.inputTokens() - job.cachedTokens + 1;
    if (!model.disaggregated()) {
      cache.acquire(job.request, job.request.outputTokens());
    }
    return job;
  }

  private void endStep(List<Job> read) {
    steps++;
    contextTokens += answering.size();
    read.forEach(this::startAnswering);
    List<Job> ended = new ArrayList<>(0);
    while (!answering.isEmpty() && answering.element().lastStep <= steps) {
      Job job = answering.remove();
      stopAnswering(job);
      ended.add(job);
    }
    beginStep();
    read.forEach(job -> job.onFirstToken.run());
    ended.forEach(job -> job.onEnd.accept(job.cachedTokens));
  }

  private void startAnswering(Job job) {
    withoutToken--;
    job.firstTokenNanos = time.nowNanos();
    pace.onBegin(job.position, job.promptsAhead, job.firstTokenNanos - job.sentNanos);
    if (model.disaggregated()) {
      handOver(job);
    } else {
      job.lastStep = steps + job.answerTokens - 1;
      contextTokens += job.request.inputTokens() + 1;
      answering.add(job);
    }
  }

  private void stopAnswering(Job job) {
    contextTokens -= job.request.inputTokens() + job.answerTokens - (job.lastStep - steps);
    usedSlots--;
    cache.release(job.request, job.request.outputTokens());
    countEnd(job);
  }

  /** Leaves the answer to other machines. */
  private void handOver(Job job) {
    usedSlots--;
    cache.acquire(job.request, 0);
    cache.release(job.request, 0);
    events.at(
        time.nowNanos() + Math.round(job.answerTokens * model.tokenNanos()),
        () -> {
          countEnd(job);
          job.onEnd.accept(job.cachedTokens);
        });
  }

  private void countEnd(Job job) {
    requests--;
    pace.onEnd(job.firstTokenNanos, time.nowNanos());
  }
}
