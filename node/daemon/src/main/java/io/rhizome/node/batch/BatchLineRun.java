// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.batch;

import io.rhizome.node.api.TokenAccounts;
import io.rhizome.node.api.json.BatchLine;
import io.rhizome.node.api.openai.AnswerMeter;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.jobs.ItemRunner.Answered;
import io.rhizome.node.jobs.ItemRunner.Failed;
import io.rhizome.node.jobs.ItemRunner.Outcome;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.StreamReply;
import io.rhizome.node.serving.TokenCounters;
import io.rhizome.scheduler.Request;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Collects an engine's response to one line of an OpenAI batch. */
final class BatchLineRun implements StreamReply {
  private static final int FIRST_ERROR_STATUS = 400;

  /** The result of the item. */
  final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  private final BatchLine line;
  private final Request request;
  private final TokenAccounts tokens;
  private final AnswerMeter meter;
  private final int maxBytes;

  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private int status;
  private String servedBy = "";

  BatchLineRun(BatchLine line, Request request, int maxBytes, TokenAccounts tokens) {
    this.line = line;
    this.request = request;
    this.maxBytes = maxBytes;
    this.tokens = tokens;
    this.meter = new AnswerMeter(line.body().length, System.nanoTime());
  }

  /** Requests the whole response. */
  void read(EngineCall call) {
    call.request(Integer.MAX_VALUE);
    var unused = outcome.whenComplete((done, failure) -> call.cancel());
  }

  @Override
  public void onHead(int engineStatus, Map<String, String> headers) {
    status = engineStatus;
    servedBy = headers.getOrDefault(SERVED_BY, "");
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (status < FIRST_ERROR_STATUS) {
      meter.add(bytes, System.nanoTime());
    }
    if (body.size() + bytes.length > maxBytes) {
      outcome.complete(new Failed("the response has more than " + maxBytes + " bytes"));
    } else {
      body.writeBytes(bytes);
    }
  }

  @Override
  public void onCompleted() {
    chargeTokens();
    outcome.complete(
        status < FIRST_ERROR_STATUS
            ? new Answered(line.answer(request.model(), status, body.toByteArray()).toByteArray())
            : new Failed(
                "the engine answered %d: %s"
                    .formatted(status, body.toString(StandardCharsets.UTF_8))));
  }

  @Override
  public void fail(ServingError error) {
    chargeTokens();
    outcome.complete(ItemOutcomes.of(error));
  }

  private void chargeTokens() {
    tokens.charge(
        new TokenCounters.User(request.model(), request.client().tenant(), servedBy), meter);
  }
}
