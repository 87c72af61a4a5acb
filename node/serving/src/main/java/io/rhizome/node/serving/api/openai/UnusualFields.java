// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The fields by which other servers' clients change an embedding or a ranking. Whoever does not
 * obey such a field must refuse it, unless its value asks for what happens anyway.
 */
public final class UnusualFields {
  private static final Set<String> FLOATS = Set.of("float", "float32");

  /** The values of each field that change nothing, in lower case. */
  private static final Map<String, Set<String>> NEUTRAL =
      Map.ofEntries(
          Map.entry("input_type", Set.of("")),
          Map.entry("prompt_name", Set.of("")),
          Map.entry("task", Set.of("")),
          Map.entry("task_type", Set.of("")),
          Map.entry("prompt", Set.of("")),
          Map.entry("instruction", Set.of("")),
          Map.entry("modality", Set.of("text")),
          Map.entry("normalize", Set.of("true")),
          Map.entry("normalized", Set.of("true")),
          Map.entry("embd_normalize", Set.of("2")),
          Map.entry("use_activation", Set.of("true")),
          Map.entry("pooling", Set.of()),
          Map.entry("output_dimension", Set.of()),
          Map.entry("embedding_type", FLOATS),
          Map.entry("embedding_types", FLOATS),
          Map.entry("embed_dtype", FLOATS),
          Map.entry("output_dtype", FLOATS),
          Map.entry("precision", FLOATS),
          Map.entry("late_chunking", Set.of("false")),
          Map.entry("return_multivector", Set.of("false")),
          Map.entry("add_special_tokens", Set.of("true")),
          Map.entry("max_tokens", Set.of()),
          Map.entry("max_chunks_per_doc", Set.of("1")),
          Map.entry("truncate_prompt_tokens", Set.of("-1")),
          Map.entry("truncation_direction", Set.of("right")),
          Map.entry("truncation_side", Set.of("right")));

  /** The fields that choose or give a prompt. */
  public static final Set<String> PROMPTS =
      Set.of("input_type", "prompt_name", "task", "task_type", "prompt", "instruction");

  private UnusualFields() {}

  /** Returns whether a field is one of them. */
  public static boolean has(String field) {
    return NEUTRAL.containsKey(field);
  }

  /** Refuses the fields of a body that would change its answer, except those that are obeyed. */
  public static void refuseIn(byte[] body, Predicate<String> obeyed) throws MalformedException {
    TaskFields.read(
        body,
        (field, json) -> {
          if (obeyed.test(field)) {
            json.skipChildren();
          } else {
            skipOrRefuse(field, json);
          }
        });
  }

  /** Consumes the value of a field that is not obeyed. */
  static void skipOrRefuse(String field, JsonParser json) throws IOException, MalformedException {
    Set<String> neutral = NEUTRAL.get(field);
    if (neutral == null) {
      json.skipChildren();
    } else if (json.currentToken() == JsonToken.START_ARRAY) {
      while (json.nextToken() != JsonToken.END_ARRAY) {
        requireNeutral(field, json, neutral);
      }
    } else {
      requireNeutral(field, json, neutral);
    }
  }

  private static void requireNeutral(String field, JsonParser json, Set<String> neutral)
      throws IOException, MalformedException {
    String value = TaskFields.word(json);
    if (!neutral.contains(value.toLowerCase(Locale.ROOT))) {
      throw new MalformedException(
          "field '%s' is %s, which this model cannot apply; leave the field out%s"
              .formatted(
                  field,
                  Excerpt.of(value),
                  PROMPTS.contains(field) ? ", and put the model's prompt before each text" : ""));
    }
  }
}
