// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.storm.edges.Engine;
import io.rhizome.storm.world.Http;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A way to ask a language model, and to read its answer. */
enum ChatForm {
  OPENAI("/v1/chat/completions", Input.MESSAGES, false, "/choices/0/message/content"),
  OPENAI_STREAM("/v1/chat/completions", Input.MESSAGES, true, "/choices/0/delta/content"),
  COMPLETION_STREAM("/v1/completions", Input.PROMPT, true, "/choices/0/text"),
  RESPONSE("/v1/responses", Input.TEXT, false, "/output/0/content/0/text"),
  ANTHROPIC("/v1/messages", Input.MESSAGES, false, "/content/0/text"),
  ANTHROPIC_STREAM("/v1/messages", Input.MESSAGES, true, "/delta/text"),
  OLLAMA("/api/generate", Input.PROMPT, false, "/response"),
  OLLAMA_STREAM("/api/chat", Input.MESSAGES, true, "/message/content"),
  TRITON("/v2/models/" + Engine.MODEL + "/infer", Input.TENSOR, false, "/outputs/0/data/0"),
  EMBEDDING("/v1/embeddings", Input.TEXT, false, "/data/0/embedding/0"),
  OLLAMA_EMBEDDING("/api/embeddings", Input.PROMPT, false, "/embedding/0");

  /** The field with the prompt, as a template with ' for " and $ for the prompt. */
  private enum Input {
    MESSAGES("'messages':[{'role':'user','content':'$'}],'max_tokens':16"),
    PROMPT("'prompt':'$'"),
    TEXT("'input':'$'"),
    TENSOR("'inputs':[{'name':'text_input','datatype':'BYTES','shape':[1],'data':['$']}]");

    private final String template;

    Input(String template) {
      this.template = template.replace('\'', '"');
    }
  }

  /**
   * The text that a client has got.
   *
   * @param failed whether the client was told that the text is not the whole answer
   */
  record Reply(String text, boolean failed) {}

  private final String path;
  private final Input input;
  private final boolean stream;
  private final String textPointer;

  ChatForm(String path, Input input, boolean stream, String textPointer) {
    this.path = path;
    this.input = input;
    this.stream = stream;
    this.textPointer = textPointer;
  }

  String path() {
    return path;
  }

  String request(String prompt) {
    return "{\"model\":\"%s\",\"stream\":%s,%s}"
        .formatted(Engine.MODEL, stream, input.template.replace("$", prompt));
  }

  String rightText(String prompt) {
    return switch (this) {
      case EMBEDDING, OLLAMA_EMBEDDING -> Integer.toString(Engine.embeddingOf(prompt));
      case TRITON -> prompt + Engine.answerTo(prompt);
      default -> Engine.answerTo(prompt);
    };
  }

  /** Returns the model that a whole answer names. */
  AnsweringModel modelOf(Http.Answer answer) {
    Map<String, String> headers = new HashMap<>();
    answer.headers().forEach((name, value) -> headers.put(name.toString(), value));
    return AnsweringModel.of(headers);
  }

  /** Reads a body, server-sent events or lines of JSON. A stream without an error looks whole. */
  Reply read(Http.Answer answer) {
    if (answer.status() != 200) {
      return new Reply("", true);
    }
    List<JsonNode> events =
        answer
            .text()
            .lines()
            .map(line -> line.replaceFirst("^data:", "").strip())
            .filter(line -> line.startsWith("{"))
            .map(line -> new Http.Answer(answer.status(), line, answer.headers()).json())
            .toList();
    StringBuilder text = new StringBuilder();
    events.stream()
        .map(event -> event.at(textPointer))
        .forEach(part -> text.append(part.isNumber() ? part.asInt() : part.asText()));
    return new Reply(text.toString(), events.stream().anyMatch(event -> event.has("error")));
  }
}
