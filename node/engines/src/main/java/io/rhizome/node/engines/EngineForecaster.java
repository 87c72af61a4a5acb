// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.engines.probe.EngineHealth;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineListener;
import io.rhizome.node.serving.engine.TokenReader;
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
      models.forEach(
          (name, other) -> {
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
  synchronized EngineListener follow(EngineModel model, Prompt prompt, EngineListener reply) {
    Listed listed = models.get(model.ownName());
    return listed == null ? reply : new TimedAnswer(model, listed, prompt, reply);
  }

  /** Forwards an answer, and times it if it has the engine to itself. */
  private final class TimedAnswer implements EngineListener {
    private final String name;
    private final Listed model;
    private final EngineListener reply;
    private final boolean loaded;
    private final Prefill prefill;
    private final long number;
    private final long sentNanos = clock.getAsLong();

    /** Null if the answer is not timed. */
    private @Nullable TokenReader tokens;

    private boolean succeeds;
    private long firstChunkNanos;
    private int chunks;

    TimedAnswer(EngineModel served, Listed model, Prompt prompt, EngineListener reply) {
      this.name = served.ownName();
      this.model = model;
      this.reply = reply;
      loaded = isLoaded(served);
      prefill = new Prefill(prompt.bytes(), loaded ? prompt.sharedBytes(model.lastPrompt) : 0, 0);
      tokens = running == 0 && !prompt.isEmpty() ? new TokenReader() : null;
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
      reply.onHead(status, headers);
    }

    @Override
    public void onChunk(byte[] bytes) {
      if (tokens != null) {
        if (chunks++ == 0) {
          firstChunkNanos = clock.getAsLong();
        }
        tokens.read(bytes);
      }
      reply.onChunk(bytes);
    }

    @Override
    public void onCompleted() {
      end(true);
      reply.onCompleted();
    }

    @Override
    public void onFailed(EngineFailure failure) {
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
      end(failure.kind() == EngineFailure.Kind.CANCELLED && chunks > MAX_CHUNKS_OF_WHOLE);
      reply.onFailed(failure);
    }

    private void end(boolean informative) {
      synchronized (EngineForecaster.this) {
        running--;
        model.running--;
        if (succeeds && loaded) {
          memory.onUsed(clock.getAsLong(), name);
        }
        if (succeeds && informative && tokens != null && number == requests) {
          speeds.add(wallMillis.getAsLong(), name, model.sizeBytes, sample(tokens.output()));
        }
      }
    }

    private EngineSpeeds.Sample sample(int reportedTokens) {
      int count = reportedTokens < 0 ? chunks : reportedTokens;
      boolean streamed =
          chunks > MAX_CHUNKS_OF_WHOLE && (long) chunks * MAX_TOKENS_PER_CHUNK >= count;
      return new EngineSpeeds.Sample(
          loaded,
          prefill,
          streamed ? firstChunkNanos - sentNanos : 0,
          clock.getAsLong() - sentNanos,
          count);
    }
  }
}
