// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.rhizome.it.engine.MockEngine.Counters;
import io.rhizome.it.engine.MockEngine.Fault;
import io.rhizome.it.engine.MockEngine.Received;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The models, the batch and the faults of a {@link MockEngine}. Confined to the timer's thread. */
final class EngineCore {
  /** Refuses a request of very many values, whose tree would fill the heap of a test. */
  private static final ObjectMapper JSON =
      new ObjectMapper(
          JsonFactory.builder()
              .streamReadConstraints(StreamReadConstraints.builder().maxTokenCount(100_000).build())
              .build());

  private final EngineProfile profile;
  private final ScheduledExecutorService timer;
  private final EngineBatch batch;
  private List<String> models;
  private Fault fault = Fault.NONE;
  private boolean stepping;
  private long completed;
  private long cancelled;
  private long tokens;
  private long cancelledNanos;
  private @Nullable Received last;

  EngineCore(EngineProfile profile, ScheduledExecutorService timer) {
    this.profile = profile;
    this.timer = timer;
    this.models = profile.models();
    this.batch = new EngineBatch(profile);
  }

  void fail(Fault next) {
    fault = next;
    beginStep(System.nanoTime());
  }

  void serve(List<String> names) {
    models = names;
  }

  Counters counters() {
    return new Counters(
        batch.running().size(), batch.waiting(), completed, cancelled, tokens, cancelledNanos);
  }

  String describe() {
    return JSON.valueToTree(counters()).toString();
  }

  Received lastRequest() {
    if (last == null) {
      throw new IllegalStateException("the engine got no request");
    }
    return last;
  }

  /** Cancels a generation whose client has disconnected. */
  void cancel(Generation generation) {
    if (batch.remove(generation)) {
      cancelled++;
      cancelledNanos = System.nanoTime();
    }
  }

  /** Handles a request. Returns the generation if one was added to the batch, otherwise null. */
  @Nullable Generation answer(Channel channel, String path, FullHttpRequest request) {
    if (fault == Fault.HANG) {
      return null;
    }
    String info = EngineInfo.answer(profile, models, batch, path);
    if (info != null && fault == Fault.SLEEP && path.equals("/health_generate")) {
      Replies.send(channel, 503, "{\"status\":\"not_ready\",\"reason\":\"sleeping\"}");
    } else if (info != null) {
      boolean healthy = fault != Fault.REFUSE || !path.equals("/health");
      Replies.send(channel, healthy ? 200 : 503, info);
    } else if (!request.method().equals(HttpMethod.POST) || !hasRoute(path)) {
      Replies.error(channel, 404, "no route " + request.method() + " " + path);
    } else if (profile.kind() == EngineProfile.Kind.VLLM && isForm(request)) {
      Replies.error(channel, 400, "Unsupported Media Type: Only 'application/json' is allowed");
    } else if (fault == Fault.REFUSE) {
      Replies.error(channel, 503, "the engine has no room");
    } else if (fault == Fault.FAIL) {
      Replies.error(channel, 500, "the engine failed");
    } else {
      return answer(channel, path, keep(request));
    }
    return null;
  }

  /** Returns whether a request has the type that {@code curl -d} gives it. */
  private static boolean isForm(FullHttpRequest request) {
    return request.headers().get("content-type", "").contains("x-www-form-urlencoded");
  }

  private boolean hasRoute(String path) {
    return path.startsWith("/v1/")
        || List.of("/completion", "/infill", "/tokenize", "/detokenize").contains(path)
        || (path.startsWith("/api/") && profile.kind() == EngineProfile.Kind.OLLAMA);
  }

  private byte[] keep(FullHttpRequest request) {
    Map<String, String> headers = new HashMap<>();
    request
        .headers()
        .forEach(
            header -> headers.put(header.getKey().toLowerCase(Locale.ROOT), header.getValue()));
    byte[] body = ByteBufUtil.getBytes(request.content());
    last = new Received(request.method().name(), request.uri(), Map.copyOf(headers), body);
    return body;
  }

  private @Nullable Generation answer(Channel channel, String path, byte[] body) {
    JsonNode request;
    try {
      request = JSON.readTree(body);
    } catch (IOException e) {
      Replies.error(channel, 400, "not JSON: " + e.getMessage());
      return null;
    }
    String model = request.path("model").asText();
    if (!models.contains(model) && !models.contains(model + ":latest")) {
      Replies.error(channel, 404, "model '" + model + "' not found");
      return null;
    }
    AnswerFormat format = format(path, model, request);
    if (format == null) {
      if (MockEmbeddings.isRoute(path)) {
        Replies.send(channel, 200, MockEmbeddings.answer(path, request));
      } else {
        Replies.send(channel, 200, body);
      }
      return null;
    }
    boolean stream = request.path("stream").asBoolean(path.startsWith("/api/"));
    Generation generation = new Generation(channel, request, stream, format, profile);
    // Ollama silently truncates a prompt that is too long.
    if (profile.kind() != EngineProfile.Kind.OLLAMA
        && generation.totalTokens() > profile.contextTokens()) {
      Replies.error(
          channel,
          400,
          "This model's maximum context length is " + profile.contextTokens() + " tokens.");
    } else if (!profile.images() && !request.findValues("image_url").isEmpty()) {
      Replies.error(channel, 400, model + " is not a multimodal model");
    } else {
      begin(generation);
      return generation;
    }
    return null;
  }

  private @Nullable AnswerFormat format(String path, String model, JsonNode request) {
    String id = "cmpl-" + profile.name() + "-" + Integer.toHexString(request.hashCode());
    boolean usage = request.at("/stream_options/include_usage").asBoolean();
    return switch (path) {
      case "/v1/chat/completions" -> new OpenAiFormat(true, id, model, profile.name(), usage);
      case "/v1/completions" -> new OpenAiFormat(false, id, model, profile.name(), usage);
      case "/api/chat" -> new OllamaFormat(true, model);
      case "/api/generate" -> new OllamaFormat(false, model);
      default -> null;
    };
  }

  private void begin(Generation generation) {
    if (profile.kind() == EngineProfile.Kind.VLLM) {
      generation.sendHead();
    }
    batch.add(generation);
    beginStep(System.nanoTime());
  }

  /**
   * Starts a batch step at {@code nanos}. Does nothing if a step is running, the engine is stalled
   * or the batch is empty.
   */
  private void beginStep(long nanos) {
    if (!stepping && !isStalled() && !batch.isEmpty()) {
      stepping = true;
      long end = nanos + batch.beginStepNanos();
      long delay = end - System.nanoTime();
      var _ = timer.schedule(() -> endStep(end), delay, TimeUnit.NANOSECONDS);
    }
  }

  private boolean isStalled() {
    return fault == Fault.STALL || fault == Fault.SLEEP;
  }

  private void endStep(long nanos) {
    stepping = false;
    if (!isStalled()) {
      for (Generation generation : batch.running()) {
        if (generation.isReady()) {
          tokens++;
          if (generation.advance()) {
            var _ = batch.remove(generation);
            completed++;
          }
        }
      }
      // Start at the scheduled end of this step, so that timer delays do not slow the engine.
      beginStep(nanos);
    }
  }
}
