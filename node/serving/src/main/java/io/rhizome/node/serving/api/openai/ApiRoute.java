// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import io.rhizome.node.serving.engine.EnginePaths;

/**
 * The properties of a path of the HTTP API for language models.
 *
 * @param style the form of its errors and streams
 * @param streamedByDefault whether the answer comes in pieces unless the client says otherwise
 * @param offersUsage whether {@code stream_options.include_usage} adds the number of tokens
 * @param endMark the text in the last event of each complete stream; empty if there is none
 */
public record ApiRoute(
    ApiStyle style, boolean streamedByDefault, boolean offersUsage, String endMark) {

  /** The route of a path without query. */
  public static ApiRoute of(String path) {
    return switch (path) {
      case "/v1/chat/completions", "/v1/completions" ->
          new ApiRoute(ApiStyle.OPENAI, false, true, "[DONE]");
      case "/v1/messages" -> new ApiRoute(ApiStyle.ANTHROPIC, false, false, "message_stop");
      case "/api/chat", "/api/generate" ->
          new ApiRoute(ApiStyle.OLLAMA, true, false, "\"done\":true");
      case "/completion", "/infill" -> new ApiRoute(ApiStyle.OPENAI, false, false, "\"stop\":true");
      default -> new ApiRoute(style(path), false, false, "");
    };
  }

  private static ApiStyle style(String path) {
    if (path.startsWith("/v1/messages/")) {
      return ApiStyle.ANTHROPIC;
    }
    if (EnginePaths.LLAMA_CPP.contains(path)) {
      return ApiStyle.OPENAI;
    }
    boolean own = path.startsWith("/v1/jobs") || path.startsWith("/v1/vision/");
    return path.startsWith("/v1/") && !own ? ApiStyle.OPENAI : ApiStyle.OLLAMA;
  }
}
