// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Collects an engine's response to one line of an OpenAI batch. */
final class BatchLineRun implements ResponseListener {
  private static final int FIRST_ERROR_STATUS = 400;

  /** The result of the item. */
  final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  private final BatchLine line;
  private final String model;
  private final int maxBytes;

  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private int status;
  private AnsweringModel named = AnsweringModel.of(Map.of());

  private String vectors = "";

  /** Stays 0 if the engine's node did not measure it. */
  private long runNanos;

  BatchLineRun(BatchLine line, String model, int maxBytes) {
    this.line = line;
    this.model = model;
    this.maxBytes = maxBytes;
  }

  /** Requests the whole response. */
  void read(StreamHandle call) {
    call.request(Integer.MAX_VALUE);
    var _ = outcome.whenComplete((done, failure) -> call.cancel());
  }

  @Override
  public void onHead(int engineStatus, Map<String, String> headers) {
    status = engineStatus;
    named = AnsweringModel.of(headers);
    vectors = headers.getOrDefault(VECTORS, "");
    String micros = headers.getOrDefault(ENGINE_MICROS, "");
    if (micros.matches("\\d{1,18}")) {
      runNanos = TimeUnit.MICROSECONDS.toNanos(Long.parseLong(micros));
    }
  }

  @Override
  public void onChunk(byte[] bytes) {

    if (body.size() + bytes.length > maxBytes) {
      outcome.complete(new Failed("the response has more than " + maxBytes + " bytes"));
    } else {
      body.writeBytes(bytes);
    }
  }

  @Override
  public void onCompleted() {

    outcome.complete(
        status < FIRST_ERROR_STATUS
            ? new Answered(answer().toByteArray(), "", runNanos)
            : new Failed(
                "the engine answered %d: %s"
                    .formatted(status, body.toString(StandardCharsets.UTF_8))));
  }

  private ModelInferResponse answer() {
    ModelInferResponse answer = line.answer(model, named, status, body.toByteArray());
    return EnginePaths.embeds(line.message())
        ? answer.toBuilder()
            .putParameters(
                AnswerEmbedders.PARAMETER,
                InferParameter.newBuilder().setStringParam(vectors).build())
            .build()
        : answer;
  }

  @Override
  public void onFailed(ServingError error) {

    outcome.complete(ItemOutcomes.of(error));
  }
}
