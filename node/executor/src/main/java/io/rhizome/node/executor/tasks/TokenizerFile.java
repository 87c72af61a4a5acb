// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A model's {@code tokenizer.json}, with the changes that transformers and sentence-transformers
 * make to it because of other files. The vocabulary is never held as a tree.
 */
final class TokenizerFile {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String VOCABULARY = "model";
  private static final String NORMALIZER = "normalizer";
  private static final String BERT_NORMALIZER = "BertNormalizer";
  private static final String PREFIX_SPACE = "add_prefix_space";

  /** The classes that take the file as it is. Others rebuild it from their arguments. */
  private static final Set<String> GENERIC_CLASSES =
      Set.of("PreTrainedTokenizerFast", "TokenizersBackend");

  /** The library's truncation keeps all that it cuts off, for a pair in every combination. */
  private static final Map<String, String> OPTIONS =
      Map.of("truncation", "false", "padding", "false");

  private final Path file;
  private final ModelSettings config;
  private final ModelSettings overrides;

  /** The file's fields other than the vocabulary. */
  private final ObjectNode fields;

  private final boolean changed;

  static {
    // Otherwise DJL asks the cloud's metadata service about this machine, to report its use.
    System.getProperties().putIfAbsent("OPT_OUT_TRACKING", "true");
  }

  /** Reads the files. Throws {@link IllegalArgumentException} for an unsupported setting. */
  TokenizerFile(TaskFiles files) throws IOException {
    SentenceSettings sentence = SentenceSettings.of(files);
    this.file = files.file(TaskFiles.TOKENIZER);
    this.config = files.settings(TaskFiles.TOKENIZER_CONFIG);
    this.overrides = sentence.tokenizerArguments();
    this.fields = readFields(file);
    ObjectNode original = fields.deepCopy();
    for (String key : List.of("split_special_tokens", "fix_mistral_regex")) {
      if (with(key).flag(key, false)) {
        with(key).refuse(key, "only false is supported");
      }
    }
    if (!GENERIC_CLASSES.contains(config.text("tokenizer_class", ""))) {
      applyArguments();
    }
    addTokens();
    if (sentence.transformer().flag("do_lower_case", false)) {
      lowerCase();
    }
    this.changed = !fields.equals(original);
  }

  private static ObjectNode readFields(Path file) throws IOException {
    ObjectNode fields = JSON.createObjectNode();
    try (JsonParser json = JSON.createParser(file.toFile())) {
      json.nextToken();
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        String name = json.currentName();
        json.nextToken();
        if (name.equals(VOCABULARY)) {
          json.skipChildren();
        } else {
          fields.set(name, JSON.readTree(json));
        }
      }
    } catch (JsonProcessingException e) {
      throw TaskFiles.malformed(TaskFiles.TOKENIZER, e);
    }
    return fields;
  }

  /** Returns the settings that decide a key of the tokenizer's configuration. */
  ModelSettings with(String key) {
    return overrides.or(config, key);
  }

  /** Returns whether long texts lose their beginning. */
  boolean truncatesLeft() {
    return isLeft("truncation");
  }

  /** Returns whether the model expects padding before a text. */
  boolean padsLeft() {
    return isLeft("padding");
  }

  /** Returns the id of the token that the tokenizer pads with, if it names one. */
  long paddingId(long otherwise) {
    JsonNode named = with("pad_token").get("pad_token");
    JsonNode content = named.isObject() ? named.path("content") : named;
    for (JsonNode token : fields.path("added_tokens")) {
      if (token.path("content").equals(content)) {
        return token.path("id").asLong();
      }
    }
    return fields.path("padding").path("pad_id").asLong(otherwise);
  }

  private boolean isLeft(String step) {
    String key = step + "_side";
    return with(key).has(key)
        ? with(key).oneOf(key, "right", "left").equals("left")
        : fields.path(step).path("direction").asText().equals("Left");
  }

  /** Returns false if the model is to get zeros as token types, also for the second of a pair. */
  boolean givesTokenTypes() {
    JsonNode names = with("model_input_names").get("model_input_names");
    return !names.isArray() || names.toString().contains("token_type_ids");
  }

  private void applyArguments() {
    if (fields.get(NORMALIZER) instanceof ObjectNode bert && isOfType(bert, BERT_NORMALIZER)) {
      copyFlag("do_lower_case", bert, "lowercase");
      copyFlag("strip_accents", bert, "strip_accents");
      copyFlag("tokenize_chinese_chars", bert, "handle_chinese_chars");
    }
    if (fields.get("pre_tokenizer") instanceof ObjectNode bytes && isOfType(bytes, "ByteLevel")) {
      copyFlag(PREFIX_SPACE, bytes, PREFIX_SPACE);
    }
    if (fields.get("post_processor") instanceof ObjectNode roberta
        && isOfType(roberta, "RobertaProcessing")) {
      copyFlag(PREFIX_SPACE, roberta, PREFIX_SPACE);
      copyFlag("trim_offsets", roberta, "trim_offsets");
    }
  }

  private void copyFlag(String key, ObjectNode step, String field) {
    if (with(key).has(key)) {
      step.put(field, with(key).flag(key, false));
    }
  }

  /** Adds the tokens that only the configuration has. */
  private void addTokens() {
    if (!(fields.get("added_tokens") instanceof ArrayNode added)) {
      return;
    }
    Set<String> known = new HashSet<>(added.findValuesAsText("content"));
    for (var entry : config.in("added_tokens_decoder").json().properties()) {
      JsonNode token = entry.getValue();
      String content = token.path("content").asText();
      if (entry.getKey().matches("\\d{1,9}") && !content.isEmpty() && known.add(content)) {
        ObjectNode copy =
            added.addObject().put("id", Integer.parseInt(entry.getKey())).put("content", content);
        for (String flag : List.of("single_word", "lstrip", "rstrip", "normalized", "special")) {
          copy.put(flag, token.path(flag).asBoolean());
        }
      }
    }
  }

  private void lowerCase() {
    JsonNode own = fields.path(NORMALIZER);
    ArrayNode steps = JSON.createArrayNode();
    steps.addObject().put("type", "Lowercase");
    if (own.isObject()) {
      steps.add(own);
    }
    fields.putObject(NORMALIZER).put("type", "Sequence").set("normalizers", steps);
  }

  private static boolean isOfType(JsonNode step, String type) {
    return step.path("type").asText().equals(type);
  }

  /** Loads the tokenizer, without truncation or padding. Blocks. */
  HuggingFaceTokenizer load() throws IOException {
    if (!changed) {
      return HuggingFaceTokenizer.newInstance(file, OPTIONS);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonParser in = JSON.createParser(file.toFile());
        JsonGenerator out = JSON.createGenerator(bytes)) {
      out.writeStartObject();
      for (var field : fields.properties()) {
        out.writeObjectField(field.getKey(), field.getValue());
      }
      in.nextToken();
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        if (in.currentName().equals(VOCABULARY)) {
          out.copyCurrentStructure(in);
        } else {
          in.nextToken();
          in.skipChildren();
        }
      }
      out.writeEndObject();
    }
    return HuggingFaceTokenizer.newInstance(new ByteArrayInputStream(bytes.toByteArray()), OPTIONS);
  }
}
