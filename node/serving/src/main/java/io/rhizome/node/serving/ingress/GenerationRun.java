// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.openai.CompletionReader;
import io.rhizome.node.serving.api.openai.TextGeneration;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs one {@link TextGeneration} on an engine: turns its stream into responses. */
final class GenerationRun implements ResponseListener {
  private final TextGeneration generation;
  private final Target target;
  private final TrialRequest trial;
  private final @Nullable ResponseParts parts;

  /** The text of the last response, or the body of an error. */
  private final CollectedResponse rest;

  private final CompletionReader reader = new CompletionReader();
  private ByteString prefix;

  /** Creates a run; {@code parts} is null if the client takes only one response. */
  GenerationRun(
      TextGeneration generation,
      Target target,
      TrialRequest trial,
      @Nullable ResponseParts parts,
      CollectedResponse rest) {
    this.generation = generation;
    this.target = target;
    this.trial = trial;
    this.parts = generation.streamed() ? parts : null;
    this.rest = rest;

    this.prefix = generation.prefix();
  }

  CompletableFuture<ModelInferResponse> lastResponse() {
    return rest.body.thenApply(text -> response(UnsafeByteOperations.unsafeWrap(text), true));
  }

  private ModelInferResponse response(ByteString text, boolean last) {
    ByteString output = prefix.concat(text);
    prefix = ByteString.EMPTY;
    return rest.label(generation.response(output, last), target);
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

    try {
      String text = reader.read(bytes);

      if (parts == null || text.isEmpty()) {
        rest.onChunk(text.getBytes(StandardCharsets.UTF_8));
      } else {
        parts.send(response(ByteString.copyFromUtf8(text), false), () -> rest.call.request(1));
      }
    } catch (IOException e) {
      trial.endWithModelError();
      onFailed(new ServingError(ErrorCode.MODEL_FAILED, "the engine failed: " + e.getMessage()));
    }
  }

  @Override
  public void onCompleted() {
    if (rest.isError() || reader.isComplete()) {
      rest.onCompleted();
    } else {
      onFailed(new ServingError(ErrorCode.MAY_HAVE_RUN, "the engine ended its answer too early"));
    }
  }

  @Override
  public void onFailed(ServingError error) {
    rest.onFailed(error);
  }
}
