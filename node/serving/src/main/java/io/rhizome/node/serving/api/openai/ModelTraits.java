// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.google.common.primitives.Ints;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.executor.tasks.TaskType;
import io.rhizome.node.executor.tasks.TextShapes;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The task, inputs and limits by which a client chooses and calls a model.
 *
 * @param task as the Hugging Face hub names it; empty if an engine does not tell it
 * @param inputs the kinds of input: text, image or audio; empty if they are not known
 * @param contextTokens the most tokens that the model reads; 0 if that is not known
 * @param dimensions the size of an embedder's vectors; 0 if that is not known
 * @param prompts the names of an embedder's prompts
 * @param capabilities the words of Ollama for what the model does
 */
public record ModelTraits(
    String task,
    List<String> inputs,
    int contextTokens,
    long dimensions,
    List<String> prompts,
    List<String> capabilities) {
  private static final String GENERATION = "text-generation";
  private static final String COMPLETION = "completion";
  private static final String EMBEDDING = "embedding";
  private static final String RERANK = "rerank";
  private static final String VISION = "vision";
  private static final List<String> TEXT = List.of("text");
  private static final List<String> TEXT_AND_IMAGE = List.of("text", "image");

  /** Returns the traits that an attached engine tells. */
  public static ModelTraits of(EngineModelInfo info) {
    List<String> can = info.getCapabilitiesList();
    String task =
        can.contains(COMPLETION)
            ? GENERATION
            : can.contains(EMBEDDING) ? TaskType.FEATURE_EXTRACTION.id() : "";
    List<String> inputs = can.contains(VISION) ? TEXT_AND_IMAGE : task.isEmpty() ? List.of() : TEXT;
    return new ModelTraits(task, inputs, info.getContextTokens(), 0, List.of(), can);
  }

  /** Returns the traits of a stored model. */
  public static ModelTraits of(Manifest model) {
    if (GgufOptions.isGguf(model)) {
      return ofGguf(model.parameters());
    }
    TaskSpec task = model.task();
    List<String> inputs = kindsOfInput(model);
    TensorSpec output = model.clientOutputs().get(0);
    boolean embeds = output.name().equals(TaskOutputs.EMBEDDING) && output.shape().size() == 2;
    String name = task == null ? "" : task.name();
    List<String> capabilities =
        embeds
            ? inputs.contains("image") ? List.of(EMBEDDING, VISION) : List.of(EMBEDDING)
            : name.equals(TaskType.TEXT_RANKING.id())
                ? List.of(RERANK)
                : inputs.contains("audio") ? List.of("audio") : List.of();
    String limit = model.parameters().getOrDefault(TaskOutputs.TOKEN_LIMIT, "");
    return new ModelTraits(
        name,
        inputs,
        Objects.requireNonNullElse(Ints.tryParse(limit), 0),
        embeds ? Math.max(0, output.shape().get(1)) : 0,
        promptsOf(model.parameters()),
        capabilities);
  }

  private static List<String> kindsOfInput(Manifest model) {
    if (model.task() == null) {
      return model.preprocess().isEmpty() ? List.of() : List.of("image");
    }
    String last = model.clientInputs().get(model.clientInputs().size() - 1).name();
    return last.equals(TextShapes.TEXT_OR_IMAGE) ? TEXT_AND_IMAGE : List.of(last);
  }

  private static ModelTraits ofGguf(Map<String, String> parameters) {
    int context;
    try {
      context = GgufOptions.of(parameters).contextTokens();
    } catch (InferenceException reportedByTheLoad) {
      context = 0;
    }
    boolean ranks = GgufOptions.ranks(parameters);
    boolean embeds = GgufOptions.makesVectors(parameters);
    return new ModelTraits(
        ranks ? TaskType.TEXT_RANKING.id() : embeds ? TaskType.FEATURE_EXTRACTION.id() : GENERATION,
        TEXT,
        context,
        0,
        promptsOf(parameters),
        List.of(ranks ? RERANK : embeds ? EMBEDDING : COMPLETION));
  }

  private static List<String> promptsOf(Map<String, String> parameters) {
    return Stream.concat(
            Stream.of(parameters.getOrDefault(Prompts.NAMES_PARAMETER, "").split(",", -1)),
            Prompts.NONE.with(parameters).byName().keySet().stream())
        .filter(name -> !name.isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  public boolean embeds() {
    return capabilities.contains(EMBEDDING);
  }

  public boolean ranks() {
    return capabilities.contains(RERANK);
  }

  public boolean generates() {
    return capabilities.contains(COMPLETION);
  }
}
