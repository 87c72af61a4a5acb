// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.context;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.translate.Fields;
import io.rhizome.node.engines.translate.OllamaErrors;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.engine.EngineRequest;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tells a client in its own API that an input is too long, or was cut. */
public final class ContextErrors {
  /** OpenAI's code, at which agents shorten their history. */
  private static final String CODE = "context_length_exceeded";

  private static final Map<String, String> JSON_TYPE = Map.of("content-type", "application/json");

  private ContextErrors() {}

  /** Returns the node's own refusal of an input. */
  static ServingError tooLong(EngineRequest request, String message) {
    ErrorResponse response = new ErrorResponse(400, JSON_TYPE, OllamaErrors.of(message));
    return inFormOf(
        request,
        new ServingError(
            ErrorCode.UNSUITABLE, message, 0, response, Set.of(Reason.CONTEXT_EXCEEDED)));
  }

  /** States a limit, which is 0 if it is unknown, in the words that programs look for. */
  static String exceeded(int contextTokens) {
    return "the input length exceeds the context length"
        + (contextTokens > 0
            ? ". This model's maximum context length is " + contextTokens + " tokens"
            : "");
  }

  /** Converts an error of Ollama's own API to the API of a request. */
  static ServingError inFormOf(EngineRequest request, ServingError failure) {
    ErrorResponse error = failure.response();
    if (error == null || !request.path().startsWith("/v1/")) {
      return failure;
    }
    String message = OllamaErrors.messageIn(error.body());
    ObjectNode body =
        request.route().equals("/v1/messages")
            ? OllamaErrors.inAnthropicForm(error.status(), message)
            : OllamaErrors.inOpenAiForm(error.status(), message);
    return failure.with(response(error.status(), body));
  }

  /** Gives any engine's refusal of a long input the status 400 and, below /v1/, OpenAI's code. */
  public static ServingError withCode(EngineRequest request, ServingError failure) {
    ErrorResponse error = failure.response();
    if (error == null
        || !failure.reasons().contains(Reason.CONTEXT_EXCEEDED)
        || !request.path().startsWith("/v1/")) {
      return failure;
    }
    ObjectNode body =
        Fields.parse(new String(error.body(), StandardCharsets.UTF_8)) instanceof ObjectNode own
                && own.path("error").isObject()
            ? own
            : OllamaErrors.inOpenAiForm(400, OllamaErrors.messageIn(error.body()));
    body.withObjectProperty("error").put("code", CODE);
    return failure.with(response(400, body));
  }

  /** Adds the mark of a cut to an answer's headers. A chat is the input with the index 0. */
  static Map<String, String> markCut(Map<String, String> headers, List<Integer> inputs) {
    Map<String, String> all = new HashMap<>(headers);
    ModelInferResponse.Builder marked = ModelInferResponse.newBuilder();
    Truncation.mark(marked, inputs);
    Truncation.addHeader(marked.build(), all::put);
    return all;
  }

  private static ErrorResponse response(int status, ObjectNode body) {
    return new ErrorResponse(status, JSON_TYPE, body.toString().getBytes(StandardCharsets.UTF_8));
  }
}
