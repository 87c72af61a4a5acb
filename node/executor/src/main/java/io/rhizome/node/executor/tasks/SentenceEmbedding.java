// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Embeds texts as sentence-transformers does: puts the default prompt before each, pools the token
 * vectors, then normalises and shortens the result if the repository configures it.
 */
final class SentenceEmbedding implements ModelTask {
  static final List<String> FILES =
      Stream.concat(TextTokenizer.FILES.stream(), Stream.of(Pooling.FILE)).toList();

  /** An output that some exporters add: the result of all modules. */
  private static final String POOLED_OUTPUT = "sentence_embedding";

  private static final String NORMALIZE = "Normalize";

  /**
   * Optimum's export leaves the file out. The length in {@code tokenizer.json} is no substitute:
   * all-MiniLM-L6-v2 has 128 there, and reads 256 tokens.
   */
  private static final String NO_LIMIT =
      ("warning: %s is missing, so long texts may be cut at another length than in"
              + " sentence-transformers, and get other embeddings. Copy that file and %s from the"
              + " original model into the folder, or write it as {\"max_seq_length\": TOKENS}, and"
              + " push again")
          .formatted(TaskFiles.SENTENCE_CONFIG, SentenceSettings.MODEL);

  private final TextTokenizer tokenizer;
  private final Recipe recipe;

  /** Null if the ONNX file gives only normalised vectors. */
  private final @Nullable Recipe rawRecipe;

  /** The number of tokens at the beginning of each text that are not pooled. */
  private final int skippedTokens;

  /**
   * How the files say that a text becomes a vector.
   *
   * @param output the index of the model's output
   * @param poolings their results are joined; empty if the output is pooled already
   * @param dimensions the most elements of the vector that are kept
   */
  private record Recipe(
      String prompt,
      boolean skipsPrompt,
      int output,
      List<Pooling> poolings,
      boolean normalised,
      int dimensions) {
    static Recipe of(TaskFiles files, List<TensorSpec> outputs) throws IOException {
      SentenceSettings sentence = SentenceSettings.of(files);
      sentence.require("SentenceTransformer", "feature-extraction", "last_hidden_state");
      ModelSettings pooling = files.settings(Pooling.FILE);
      String prompt = sentence.prompt();
      boolean skipsPrompt = !prompt.isEmpty() && !pooling.flag("include_prompt", true);
      // The pooling inside an exported model does not know where the prompt ends.
      int pooled = skipsPrompt ? -1 : pooledOutput(outputs);
      int output = pooled == -1 ? tokenOutput(outputs) : pooled;
      if (pooled == -1) {
        requirePooling(files, sentence);
      }
      List<String> modules = sentence.modules();
      return new Recipe(
          prompt,
          skipsPrompt,
          output,
          pooled == -1 ? Pooling.of(pooling) : List.of(),
          !modules.isEmpty() && modules.get(modules.size() - 1).endsWith(NORMALIZE),
          sentence.model().size("truncate_dim", Integer.MAX_VALUE));
    }

    /**
     * Returns the recipe without the module Normalize; null if the model's outputs lack the means.
     */
    @Nullable Recipe raw(TaskFiles files, List<TensorSpec> outputs) throws IOException {
      if (!normalised || !poolings.isEmpty()) {
        return new Recipe(prompt, skipsPrompt, output, poolings, false, dimensions);
      }
      try {
        requirePooling(files, SentenceSettings.of(files));
        return new Recipe(
            prompt,
            skipsPrompt,
            tokenOutput(outputs),
            Pooling.of(files.settings(Pooling.FILE)),
            false,
            dimensions);
      } catch (IllegalArgumentException modulesAreInsideTheFile) {
        return null;
      }
    }

    /** Returns the size of an embedding, given that of the output's vectors; -1 stands for any. */
    long size(long vector) {
      return vector == -1 ? -1 : Math.min(dimensions, vector * Math.max(1, poolings.size()));
    }
  }

  SentenceEmbedding(TaskFiles files, Manifest manifest) throws IOException {
    this.recipe = Recipe.of(files, manifest.outputs());
    this.rawRecipe = recipe.raw(files, manifest.outputs());
    this.tokenizer = TextTokenizer.load(files, manifest.inputs());
    this.skippedTokens = recipe.skipsPrompt() ? promptTokens(tokenizer.encode(recipe.prompt())) : 0;
  }

  /** Counts a prompt's tokens with the special ones before it, but not one that ends a text. */
  private static int promptTokens(Tokens prompt) {
    int count = prompt.count();
    return count > 0 && prompt.get(count - 1).text() < 0 ? count - 1 : count;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    Recipe recipe = Recipe.of(files, outputs);
    List<Long> vectors = outputs.get(recipe.output()).shape();
    List<Long> shape = List.of(text.shape().get(0), recipe.size(vectors.get(vectors.size() - 1)));
    return new TaskSpec(
        TaskType.FEATURE_EXTRACTION.id(),
        List.of(text),
        List.of(new TensorSpec(TaskOutputs.EMBEDDING, Datatype.FP32, shape)));
  }

  /** Returns what whoever pushes the model should know. */
  static List<String> notes(TaskFiles files) throws IOException {
    List<String> notes = new ArrayList<>(SentenceSettings.of(files).promptNotes());
    if (SentenceSettings.TRANSFORMER_FILES.stream().noneMatch(files::has)) {
      notes.add(NO_LIMIT);
    }
    return notes;
  }

  /** Returns the index of the pooled output, or -1. */
  private static int pooledOutput(List<TensorSpec> outputs) {
    return IntStream.range(0, outputs.size())
        .filter(i -> outputs.get(i).name().equals(POOLED_OUTPUT) && hasVectors(outputs.get(i), 2))
        .findFirst()
        .orElse(-1);
  }

  /** Finds the first output with a vector per token. */
  private static int tokenOutput(List<TensorSpec> outputs) {
    return IntStream.range(0, outputs.size())
        .filter(i -> hasVectors(outputs.get(i), 3))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("no output has vectors of tokens: " + outputs));
  }

  private static boolean hasVectors(TensorSpec output, int rank) {
    return output.datatype() == Datatype.FP32 && output.shape().size() == rank;
  }

  private static void requirePooling(TaskFiles files, SentenceSettings sentence) {
    if (!files.has(SentenceSettings.MODULES) || !files.has(Pooling.FILE)) {
      throw new IllegalArgumentException(
          ("pooling needs %s and %s: copy them from the original model, or export it with "
                  + "sentence-transformers installed")
              .formatted(SentenceSettings.MODULES, Pooling.FILE));
    }
    sentence.requireModules("Transformer", "Pooling", NORMALIZE);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return embed(recipe, TaskOutputs.EMBEDDING, inputs.get(0), model);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, TaskOptions options, ModelCalls model)
      throws InferenceException {
    if (!options.outputs().contains(TaskOutputs.RAW_EMBEDDING)) {
      return run(inputs, model);
    }
    if (options.outputs().size() > 1) {
      throw new InferenceException(
          InferenceException.Code.INVALID_ARGUMENT,
          "output '%s' comes only alone; ask for others in another request"
              .formatted(TaskOutputs.RAW_EMBEDDING));
    }
    if (rawRecipe == null) {
      throw new InferenceException(
          InferenceException.Code.INVALID_ARGUMENT,
          "the model's ONNX file gives only vectors of length 1; send \"normalize\": true, or ask for the output '%s'"
              .formatted(TaskOutputs.EMBEDDING));
    }
    return embed(rawRecipe, TaskOutputs.RAW_EMBEDDING, inputs.get(0), model);
  }

  private List<Tensor> embed(Recipe recipe, String name, Tensor texts, ModelCalls model)
      throws InferenceException {
    return tokenizer.run(
        recipe.prompt(),
        texts,
        model,
        (rows, outputs) ->
            FloatTensors.ofRows(name, embeddings(recipe, outputs.get(recipe.output()), rows)));
  }

  private List<float[]> embeddings(Recipe recipe, Tensor vectors, List<TextParts.Row> batch) {
    List<Long> shape = vectors.shape();
    int size = Math.toIntExact(shape.get(shape.size() - 1));
    int rows = recipe.poolings().isEmpty() ? 1 : Math.toIntExact(shape.get(1));
    FloatBuffer elements = FloatTensors.elements(vectors);
    List<float[]> embeddings = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      FloatBuffer tokens = elements.slice(i * rows * size, rows * size);
      double[] pooled = pool(recipe, tokens, batch.get(i).tokens().count(), size);
      // The library normalises before it shortens.
      double length = recipe.normalised() ? length(pooled) : 1;
      float[] embedding = new float[(int) recipe.size(size)];
      for (int j = 0; j < embedding.length; j++) {
        embedding[j] = (float) (pooled[j] / length);
      }
      embeddings.add(embedding);
    }
    return embeddings;
  }

  /** Pools the first {@code count} vectors. The rest are padding. */
  private double[] pool(Recipe recipe, FloatBuffer vectors, int count, int size) {
    if (recipe.poolings().isEmpty()) {
      return Pooling.FIRST.pool(vectors, 0, 1, size);
    }
    double[] joined = new double[size * recipe.poolings().size()];
    for (int i = 0; i < recipe.poolings().size(); i++) {
      double[] pooled = recipe.poolings().get(i).pool(vectors, skippedTokens, count, size);
      System.arraycopy(pooled, 0, joined, i * size, size);
    }
    return joined;
  }

  /** Returns the L2 norm, at least 10^-12 as in PyTorch, so that a zero vector stays zero. */
  private static double length(double[] vector) {
    double squares = 0;
    for (double element : vector) {
      squares += element * element;
    }
    return Math.max(Math.sqrt(squares), 1e-12);
  }

  @Override
  public OptionalLong costClass(long rowBytes) {
    return TextTokenizer.costClass(rowBytes);
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return tokenizer.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return List.of(TextTokenizer.example(TextTokenizer.TEXT));
  }

  @Override
  public List<PaddingSample> paddingSamples() {
    return tokenizer.paddingSamples();
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
