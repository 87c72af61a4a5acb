// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.bridge;

import io.rhizome.node.api.TokenAccounts;
import io.rhizome.node.api.openai.AnswerMeter;
import io.rhizome.node.api.openai.CompletionReader;
import io.rhizome.node.api.openai.TextGeneration;
import io.rhizome.node.engines.EngineRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.ErrorCode;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.Serving;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.StreamReply;
import io.rhizome.node.serving.TokenCounters;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs one {@link TextGeneration} on an engine, and charges its tokens. */
final class GenerationRun implements StreamReply {
  private final TextGeneration generation;
  private final InboundRequest inbound;
  private final @Nullable ResponseParts parts;

  /** The text of the last response, or the body of an error. */
  private final CollectedAnswer rest;

  private final CompletionReader reader = new CompletionReader();
  private final AnswerMeter meter;
  private String prefix;

  /** Creates a run; {@code parts} is null if the client takes only one response. */
  GenerationRun(
      TextGeneration generation,
      InboundRequest inbound,
      @Nullable ResponseParts parts,
      CollectedAnswer rest) {
    this.generation = generation;
    this.inbound = inbound;
    this.parts = generation.streamed() ? parts : null;
    this.rest = rest;
    this.meter = new AnswerMeter(generation.body().length(), System.nanoTime());
    this.prefix = generation.prefix();
  }

  /** Sends the request. The result is the last response. */
  CompletableFuture<ModelInferResponse> start(
      Serving serving, TokenAccounts tokens, long deadlineNanos) {
    Request request = inbound.request();
    EngineRequest message =
        new EngineRequest(
            "POST",
            TextGeneration.PATH,
            Map.of("content-type", "application/json"),
            generation.body().getBytes(StandardCharsets.UTF_8));
    CompletableFuture<ModelInferResponse> last =
        rest.body
            .whenComplete(
                (text, failure) -> {
                  inbound.others().trial().end(false);
                  tokens.charge(
                      new TokenCounters.User(
                          request.model(),
                          request.client().tenant(),
                          rest.header(SERVED_BY).orElse("")),
                      meter);
                })
            .thenApply(text -> response(new String(text, StandardCharsets.UTF_8), true));
    rest.call.set(
        serving.stream(
            new InboundStream(message, request, deadlineNanos, inbound.timers(), inbound.caller()),
            this));
    return last;
  }

  private ModelInferResponse response(String text, boolean last) {
    String output = prefix + text;
    prefix = "";
    return rest.label(generation.response(output, last), inbound.request());
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    rest.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (rest.isError() || rest.body.isDone()) {
      rest.onChunk(bytes);
      return;
    }
    meter.add(bytes, System.nanoTime());
    try {
      String text = reader.read(bytes);
      inbound.others().trial().end(true);
      if (parts == null || text.isEmpty()) {
        rest.onChunk(text.getBytes(StandardCharsets.UTF_8));
      } else {
        parts.send(response(text, false), () -> rest.call.request(1));
      }
    } catch (IOException e) {
      fail(new ServingError(ErrorCode.MODEL_FAILED, "the engine failed: " + e.getMessage()));
    }
  }

  @Override
  public void onCompleted() {
    if (rest.isError() || reader.isComplete()) {
      rest.onCompleted();
    } else {
      fail(new ServingError(ErrorCode.MAY_HAVE_RUN, "the engine ended its answer too early"));
    }
  }

  @Override
  public void fail(ServingError error) {
    rest.fail(error);
  }
}
