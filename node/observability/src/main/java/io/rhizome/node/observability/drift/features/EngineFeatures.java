// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift.features;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.observability.reports.drift.FeatureSums;
import io.rhizome.node.protocol.MetadataNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The features of a request and an answer in the APIs of OpenAI, Anthropic and Ollama. They have
 * the names of the same texts in the Open Inference Protocol.
 */
public final class EngineFeatures {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /** The fields that hold a text, or lead to it. Of each list, only the last element counts. */
  private static final List<String> PROMPT_FIELDS =
      List.of("messages", "prompt", "input", "query", "content", "text");

  private static final List<String> ANSWER_FIELDS =
      List.of("choices", "output", "message", "delta", "content", "text", "response");

  private static final Pattern EVENT_SYNTAX =
      Pattern.compile("(?m)^(data: *(\\[DONE])?|event:.*|id:.*|:.*)");
  private static final Pattern REPEATING_TYPE =
      Pattern.compile("response\\..*(done|completed|incomplete)");

  private EngineFeatures() {}

  /** Adds the last message of a conversation, or the prompt. */
  public static void addRequest(byte[] body, FeatureSums sums) throws IOException {
    addText(MetadataNames.PROMPT, textOf(JSON.readTree(body), PROMPT_FIELDS), sums);
  }

  /** Adds the text or the first embedding of an answer, which is JSON, events or lines of JSON. */
  public static void addAnswer(byte[] body, FeatureSums sums) throws IOException {
    String answer = EVENT_SYNTAX.matcher(new String(body, StandardCharsets.UTF_8)).replaceAll("");
    StringBuilder text = new StringBuilder();
    try (MappingIterator<JsonNode> parts = JSON.readerFor(JsonNode.class).readValues(answer)) {
      while (parts.hasNextValue()) {
        JsonNode part = parts.nextValue();
        JsonNode vector =
            part.has("embeddings") ? part.path("embeddings").path(0) : part.findPath("embedding");
        if (vector.isArray() && !vector.isEmpty()) {
          VectorFeatures.add(
              TaskOutputs.EMBEDDING, vector.size(), i -> vector.path(i).asDouble(), sums);
          return;
        }
        // The last events of the Responses API repeat the text of the earlier ones.
        if (!REPEATING_TYPE.matcher(part.path("type").asText()).matches()) {
          text.append(textOf(part, ANSWER_FIELDS));
        }
      }
    }
    addText("text_output", text.toString(), sums);
  }

  private static String textOf(JsonNode part, List<String> fields) {
    JsonNode text = part;
    while (text.isContainerNode()) {
      text = text.isArray() ? text.path(text.size() - 1) : firstOf(text, fields);
    }
    return text.asText("");
  }

  private static JsonNode firstOf(JsonNode object, List<String> fields) {
    return object.path(
        fields.stream().filter(object::hasNonNull).findFirst().orElse(fields.get(0)));
  }

  private static void addText(String name, String text, FeatureSums sums) {
    TextFeatures.add(name, text, text.getBytes(StandardCharsets.UTF_8).length, sums);
  }
}
