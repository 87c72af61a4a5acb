// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * The text that a mock model answers with: the numbers from 0, a token each. If the request offers
 * tools, a call of the first one, unless the last message is a tool's result.
 *
 * @param tool the name of the function that is called; empty for text
 * @param tokens the number of pieces
 * @param chars the least length of a token of text
 */
record MockAnswer(String tool, int tokens, int chars) {
  /** Arguments that change if a router writes them anew: an escape, a long number, white space. */
  private static final String[] ARGUMENTS = {"{ \"city\":", "\"Z\\u00fcrich\",", "\"id\":1.50e2}"};

  private static final int TOKENS = 16;

  /** Reads the length and the tools of a request of OpenAI's or Ollama's API. */
  static MockAnswer to(JsonNode request, int chars) {
    JsonNode messages = request.path("messages");
    boolean afterTool = messages.path(messages.size() - 1).path("role").asText().equals("tool");
    String tool = request.at("/tools/0/function/name").asText();
    if (!tool.isEmpty() && !afterTool) {
      return new MockAnswer(tool, ARGUMENTS.length, chars);
    }
    int tokens =
        request
            .path("max_completion_tokens")
            .asInt(
                request
                    .path("max_tokens")
                    .asInt(request.path("options").path("num_predict").asInt(TOKENS)));
    return new MockAnswer("", Math.max(1, tokens), chars);
  }

  String piece(int i) {
    String text = i + " ";
    return isToolCall() ? ARGUMENTS[i] : text + " ".repeat(Math.max(0, chars - text.length()));
  }

  String whole() {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < tokens; i++) {
      text.append(piece(i));
    }
    return text.toString();
  }

  boolean isToolCall() {
    return !tool.isEmpty();
  }
}
