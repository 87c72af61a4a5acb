// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.probe.EngineHealth;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.admission.EngineMemory;
import io.rhizome.scheduler.admission.EngineSpeeds;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Times the answers of one engine and watches its memory, to make the {@link Forecast}s by which
 * routers compare it with others. Thread-safe; does not block.
 */
final class EngineForecaster {
  /** A model that has answered counts as loaded for this long, by when a probe has seen it. */
  private static final long UNREPORTED_NANOS = 2 * EngineHealth.PERIOD_NANOS;

  private static final int FIRST_ERROR_STATUS = 400;
  private static final int FIRST_SERVER_ERROR_STATUS = 500;

  /** After a load has failed, as for lack of memory, the next one counts as taking this long. */
  private static final long FAILED_LOAD_NANOS = 300_000_000_000L;

  /** A stream with more tokens in a chunk was held back, as engines do with calls of tools. */
  private static final int MAX_TOKENS_PER_CHUNK = 4;

  /** An answer in so few chunks is not taken for a stream. */
  private static final int MAX_CHUNKS_OF_WHOLE = 2;

  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final LongSupplier clock;
  private final LongSupplier wallMillis;
  private final EngineSpeeds speeds;
  private final EngineMemory memory;

  /** The models that the engine lists, by its names. */
  private final Map<String, Listed> models = new HashMap<>();

  private int running;

  /** The number of requests so far. An answer ran alone if this has not changed meanwhile. */
  private long requests;

  /** What a node keeps of an engine across restarts. */
  record Learned(Map<String, EngineSpeeds.Speed> speeds, long overflowBytes) {
    static final Learned NOTHING = new Learned(Map.of(), 0);
  }

  private static final class Listed {
    EngineModelInfo info = EngineModelInfo.getDefaultInstance();
    long sizeBytes;
    int running;
    Prompt lastPrompt = Prompt.NONE;
    OptionalLong answeredNanos = OptionalLong.empty();
    OptionalLong failedNanos = OptionalLong.empty();
  }

  EngineForecaster(Learned earlier, LongSupplier clock, LongSupplier wallMillis) {
    this.clock = clock;
    this.wallMillis = wallMillis;
    speeds = new EngineSpeeds(earlier.speeds());
    memory = new EngineMemory(earlier.overflowBytes());
  }

  synchronized Learned learned() {
    return new Learned(speeds.all(), memory.overflowBytes());
  }

  /** Takes a report that differs from the last one. */
  synchronized void onReport(EngineReport report) {
    if (report.state() != EngineState.READY) {
      return;
    }
    models.keySet().retainAll(report.details().keySet());
    Map<String, Long> loaded = new HashMap<>();
    for (EngineModelInfo info : report.details().values()) {
      Listed model = models.computeIfAbsent(info.getOwnName(), name -> new Listed());
      if (!info.getTag().equals(model.info.getTag())) {
        model.sizeBytes = sizeIn(info.getTag());
      }
      // Each request moves the time at which Ollama will unload the model.
      if (!info.getRunning().equals(model.info.getRunning())) {
        memory.onUsed(clock.getAsLong(), info.getOwnName());
      }
      model.info = info;
      if (info.getLoaded()) {
        model.answeredNanos = OptionalLong.empty();
        model.failedNanos = OptionalLong.empty();
        loaded.put(info.getOwnName(), model.sizeBytes);
      }
    }
    memory.onLoaded(loaded);
  }

  private static long sizeIn(String tag) {
    try {
      return Math.max(0, JSON.readTree(tag).path("size").asLong());
    } catch (JsonProcessingException e) {
      return 0;
    }
  }

  /** Returns whether a model is in memory, by the latest probe or by an answer since. */
  boolean isLoaded(EngineModel model) {
    return model.loaded() || hasJustAnswered(model.ownName());
  }

  private synchronized boolean hasJustAnswered(String name) {
    Listed model = models.get(name);
    return model != null
        && model.answeredNanos.isPresent()
        && clock.getAsLong() - model.answeredNanos.getAsLong() < UNREPORTED_NANOS;
  }

  private long sizeOf(String name) {
    Listed model = models.get(name);
    return model == null ? 0 : model.sizeBytes;
  }

  /** The measured speed of a model itself; 0 before its first timed answer. */
  synchronized double tokensPerSecond(EngineModel model) {
    long nanos = speeds.measured(model.ownName(), sizeOf(model.ownName())).tokenNanos();
    return nanos <= 0 ? 0 : Math.round(1e10 / nanos) / 10.0;
  }

  /**
   * Returns what to expect of a request now.
   *
   * @param capacityBytes the size of the engine's memory; 0 if it is unknown
   */
  synchronized Forecast forecast(EngineModel model, long capacityBytes) {
    long now = clock.getAsLong();
    boolean loaded = isLoaded(model);
    long reloadNanos = 0;
    boolean interrupts = false;
    if (!loaded) {
      models.forEach((name, other) -> {
        if (other.running > 0) {
          memory.onUsed(now, name);
        }
      });
      for (String name : memory.displacedBy(now, sizeOf(model.ownName()), capacityBytes)) {
        long nanos = expected(name).loadNanos();
        reloadNanos = Math.max(reloadNanos, nanos > 0 ? nanos : Forecast.ASSUMED_LOAD_NANOS);
        Listed other = models.get(name);
        interrupts |= other != null && other.running > 0;
      }
    }
    return expected(model.ownName())
        .forecast(loaded, failedLoadNanos(model.ownName(), now), reloadNanos, interrupts);
  }

  /** The penalty for a failed load. It shrinks with time, so that the engine is tried again. */
  private long failedLoadNanos(String name, long nowNanos) {
    Listed model = models.get(name);
    return model == null || model.failedNanos.isEmpty()
        ? 0
        : FAILED_LOAD_NANOS - (nowNanos - model.failedNanos.getAsLong());
  }

  private EngineSpeeds.Speed expected(String name) {
    return speeds.expected(wallMillis.getAsLong(), name, sizeOf(name));
  }

  /**
   * Begins to follow a request that goes to the engine now. Returns the listener for its answer.
   */
  synchronized ResponseListener follow(
      EngineModel model, Requester requester, ResponseListener listener) {
    Listed listed = models.get(model.ownName());
    return listed == null ? listener : new TimedResponse(model, listed, requester, listener);
  }

  /** Times a response if it has the engine to itself. The request's statistics have its tokens. */
  private final class TimedResponse extends ForwardingListener {
    private final String name;
    private final Listed model;
    private final boolean loaded;
    private final Prefill prefill;
    private final long number;
    private final long sentNanos = clock.getAsLong();

    /** Null if the response is not timed. */
    private final @Nullable RequestStats stats;

    private boolean succeeds;

    TimedResponse(
        EngineModel served, Listed model, Requester requester, ResponseListener listener) {
      super(listener);
      Prompt prompt = requester.prompt();
      this.name = served.ownName();
      this.model = model;
      loaded = isLoaded(served);
      prefill = new Prefill(prompt.bytes(), loaded ? prompt.sharedBytes(model.lastPrompt) : 0, 0);
      stats = running == 0 && !prompt.isEmpty() ? requester.stats() : null;
      if (stats != null) {
        stats.readTokens();
      }
      number = ++requests;
      running++;
      model.running++;
      model.lastPrompt = prompt;
      if (!loaded && !prompt.isEmpty()) {
        memory.onLoading(sentNanos, name, model.sizeBytes);
      }
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {

      // A request without a prompt may have unloaded the model.
      succeeds = status < FIRST_ERROR_STATUS && prefill.bytes() > 0;
      if (succeeds && !loaded) {
        synchronized (EngineForecaster.this) {
          model.answeredNanos = OptionalLong.of(clock.getAsLong());
        }
      }
      super.onHead(status, headers);
    }

    @Override
    public void onCompleted() {
      end(0);
      super.onCompleted();
    }

    @Override
    public void onFailed(ServingError failure) {
      ErrorResponse response = failure.response();
      if (!loaded
          && !succeeds
          && response != null
          && response.status() >= FIRST_SERVER_ERROR_STATUS
          && !response.isOverload()) {
        synchronized (EngineForecaster.this) {
          model.failedNanos = OptionalLong.of(clock.getAsLong());
        }
      }
      // People give up on slow answers, and those are the ones to learn from.
      end(failure.code() == ErrorCode.CANCELLED ? MAX_CHUNKS_OF_WHOLE + 1 : Integer.MAX_VALUE);
      super.onFailed(failure);
    }

    /** Ends the response, which is a sample of the engine's speed if it had that many chunks. */
    private void end(int fewestChunks) {
      long nowNanos = clock.getAsLong();
      boolean alone;
      synchronized (EngineForecaster.this) {
        running--;
        model.running--;
        if (succeeds && loaded) {
          memory.onUsed(nowNanos, name);
        }
        alone = number == requests;
      }
      if (succeeds && alone && stats != null) {
        stats.whenStreamEnded(ended -> {
          // The counts of a continued response include the tokens of another engine.
          if (ended.chunks() >= fewestChunks && !ended.isContinued()) {
            addSample(ended, nowNanos);
          }
        });
      }
    }

    private void addSample(RequestStats ended, long endedNanos) {
      int count = (int) ended.outputTokens();
      boolean streamed =
          ended.chunks() > MAX_CHUNKS_OF_WHOLE
              && (long) ended.chunks() * MAX_TOKENS_PER_CHUNK >= count;
      long totalNanos = endedNanos - sentNanos;
      long firstNanos =
          Math.min(totalNanos, ended.arrivedNanos() + ended.firstTokenNanos() - sentNanos);
      EngineSpeeds.Sample sample =
          new EngineSpeeds.Sample(loaded, prefill, streamed ? firstNanos : 0, totalNanos, count);
      synchronized (EngineForecaster.this) {
        speeds.add(wallMillis.getAsLong(), name, model.sizeBytes, sample);
      }
    }
  }
}
