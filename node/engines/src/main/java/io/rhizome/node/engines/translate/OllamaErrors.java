// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/** Converts errors to and from Ollama's form, {@code {"error":"text"}}. */
public final class OllamaErrors {
  private OllamaErrors() {}

  public static byte[] of(String message) {
    return Fields.bytes(Fields.object().put("error", message));
  }

  /** Converts an engine's error, which may be an event of a stream, or no JSON at all. */
  static byte[] convert(byte[] body) {
    return of(messageIn(body));
  }

  /** Returns the message of any engine's error. */
  public static String messageIn(byte[] body) {
    String text = new String(body, StandardCharsets.UTF_8).strip();
    return message(Fields.parse(text.substring(Math.max(0, text.indexOf('{')))), text);
  }

  /** Returns an error as Ollama writes it at OpenAI's routes. */
  public static ObjectNode inOpenAiForm(int status, String message) {
    ObjectNode body = Fields.object();
    ObjectNode error = body.putObject("error").put("message", message).put("type", type(status));
    error.putNull("param").putNull("code");
    return body;
  }

  /** Returns an error in the form of Anthropic's API. */
  public static ObjectNode inAnthropicForm(int status, String message) {
    ObjectNode body = Fields.object().put("type", "error");
    body.putObject("error").put("type", type(status)).put("message", message);
    return body;
  }

  private static String type(int status) {
    return status == 400
        ? "invalid_request_error"
        : status == 404 ? "not_found_error" : "api_error";
  }

  /** Finds the message where OpenAI, LM Studio, SGLang or FastAPI puts it. */
  static String message(JsonNode error, String otherwise) {
    return Stream.of("/error/message", "/error", "/message", "/detail")
        .map(error::at)
        .filter(JsonNode::isTextual)
        .map(JsonNode::asText)
        .findFirst()
        .orElse(otherwise);
  }
}
