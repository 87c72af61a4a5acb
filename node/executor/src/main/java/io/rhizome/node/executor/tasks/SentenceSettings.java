// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.rhizome.node.executor.Prompts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The files that sentence-transformers adds to a model, as its releases up to 6.3 write them.
 *
 * @param model the settings of the whole model, such as its prompts
 * @param transformer the settings of its first module, such as the token limit
 * @param modules the class names of its modules, in order; empty if the list is missing
 */
record SentenceSettings(ModelSettings model, ModelSettings transformer, List<String> modules) {
  static final String MODEL = "config_sentence_transformers.json";
  static final String MODULES = "modules.json";

  /** Early releases named the first module's file after the architecture. */
  static final List<String> TRANSFORMER_FILES =
      Stream.of("bert", "roberta", "distilbert", "camembert", "albert", "xlm-roberta", "xlnet")
          .map("sentence_%s_config.json"::formatted)
          .toList();

  static final List<String> FILES =
      Stream.concat(Stream.of(MODEL, MODULES), TRANSFORMER_FILES.stream()).toList();

  private static final String DEFAULT_PROMPT = "default_prompt_name";

  static SentenceSettings of(TaskFiles files) throws IOException {
    String transformer =
        TRANSFORMER_FILES.stream().filter(files::has).findFirst().orElse(TaskFiles.SENTENCE_CONFIG);
    List<String> modules = new ArrayList<>();
    JsonNode list = files.json(MODULES);
    ModelSettings model = files.settings(MODEL);
    if (model.strict() && files.has(MODULES) && !(list.isArray() && !list.isEmpty())) {
      throw new IllegalArgumentException(
          "the file '" + MODULES + "' lists no modules; copy it from the original model");
    }
    for (JsonNode module : list) {
      String type = module.path("type").asText();
      // A class of the model's own may have the name of one of the library's.
      modules.add(type.replaceFirst("^sentence_transformers\\..*\\.", ""));
    }
    return new SentenceSettings(model, files.settings(transformer), modules);
  }

  /**
   * Refuses other kinds of model, and first modules that do more than tokenize a plain text.
   *
   * @param type the library's class for the model
   * @param task the first module's task
   * @param output the output that the first module takes from the network
   */
  void require(String type, String task, String output) {
    model.oneOf("model_type", type);
    transformer.oneOf("transformer_task", task);
    if (transformer.has("tokenizer_name_or_path")) {
      transformer.refuse(
          "tokenizer_name_or_path", "copy that tokenizer into the folder, and remove the key");
    }
    ModelSettings modalities = transformer.in("modality_config");
    if (modalities.has("message")) {
      modalities.refuse("message", "chat templates are not supported");
    }
    modalities.in("text").oneOf("method", "forward");
    modalities.in("text").oneOf("method_output_name", output);
    for (String group : List.of("common", "text")) {
      ModelSettings arguments = transformer.in("processing_kwargs").in(group);
      for (var argument : arguments.json().properties()) {
        switch (argument.getKey()) {
          case "max_length", "padding", "pad_to_multiple_of", "return_tensors" -> {}
          case "truncation" -> arguments.oneOf("truncation", "longest_first", "true");
          default -> arguments.refuse(argument.getKey(), "this argument is not supported");
        }
      }
    }
  }

  /** Refuses all modules but those named. */
  void requireModules(String... supported) {
    for (String module : modules) {
      if (model.strict() && !List.of(supported).contains(module)) {
        throw new IllegalArgumentException(
            "%s: a module of type '%s' is not supported, only %s are"
                .formatted(MODULES, module, List.of(supported)));
      }
    }
  }

  /** Returns the arguments that override {@code tokenizer_config.json}. */
  ModelSettings tokenizerArguments() {
    return transformer.in(
        transformer.has("processor_kwargs") ? "processor_kwargs" : "tokenizer_args");
  }

  /** Returns the token limit that the first module sets, or {@code otherwise}. */
  int tokenLimit(int otherwise) {
    ModelSettings call = transformer.in("processing_kwargs");
    int limit = transformer.size("max_seq_length", otherwise);
    limit = tokenizerArguments().size("model_max_length", limit);
    return call.in("common").size("max_length", call.in("text").size("max_length", limit));
  }

  /** Returns the text that goes before every text, or before a ranker's query; may be empty. */
  String prompt() {
    String name = model.text(DEFAULT_PROMPT, "");
    ModelSettings prompts = model.in("prompts");
    // The library always has the prompts "query" and "document"; they are empty unless set.
    if (!prompts.json().has(name) && !List.of("", "query", "document").contains(name)) {
      model.refuse(DEFAULT_PROMPT, "'prompts' has no prompt of that name");
    }
    return prompts.text(name, "");
  }

  /** Returns all prompts of an embedder. */
  Prompts prompts() {
    SortedMap<String, String> byName = new TreeMap<>();
    for (var prompt : model.in("prompts").json().properties()) {
      byName.put(prompt.getKey(), prompt.getValue().asText(""));
    }
    return new Prompts(byName, prompt());
  }

  /** Describes an embedder's prompts for whoever pushes the model. */
  List<String> embedderNotes() {
    List<String> notes = new ArrayList<>();
    prompts()
        .byName()
        .forEach((name, text) -> {
          if (!text.isEmpty()) {
            notes.add(
                name.equals(model.text(DEFAULT_PROMPT, ""))
                    ? "note: the default prompt %s is applied".formatted(TextNode.valueOf(text))
                    : "note: a request with the input_type or prompt_name '%s' gets the prompt %s"
                        .formatted(name, TextNode.valueOf(text)));
          }
        });
    return notes;
  }

  /** Describes a ranker's prompts, of which it applies only the default. */
  List<String> promptNotes() {
    List<String> notes = new ArrayList<>();
    String applied = prompt();
    for (var prompt : model.in("prompts").json().properties()) {
      String text = prompt.getValue().asText("");
      if (prompt.getKey().equals(model.text(DEFAULT_PROMPT, "")) && !text.isEmpty()) {
        notes.add("note: the default prompt %s is applied".formatted(prompt.getValue()));
      } else if (!text.isEmpty() && applied.isEmpty()) {
        notes.add(
            "note: the prompt '%s' is no default; clients that want it begin their texts with %s"
                .formatted(prompt.getKey(), prompt.getValue()));
      } else if (!text.isEmpty() && !text.equals(applied)) {
        notes.add(
            "note: the prompt '%s' is not applied; to use it, push a copy with it as '%s'"
                .formatted(prompt.getKey(), DEFAULT_PROMPT));
      }
    }
    return notes;
  }
}
