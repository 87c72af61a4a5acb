// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.TaskOptions;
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
 * Embeds texts as sentence-transformers does: puts the chosen prompt before each, pools the token
 * vectors, then normalises and shortens the result if the repository configures it.
 */
final class SentenceEmbedding implements ModelTask {
  static final List<String> FILES =
      Stream.concat(TextTokenizer.FILES.stream(), Stream.of(Pooling.FILE)).toList();

  /** The outputs that are the result of all modules: that of some exporters, and that of CLIP. */
  private static final List<String> POOLED_OUTPUTS = List.of("sentence_embedding", "text_embeds");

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

  /** Null if the ONNX file gives only pooled vectors. */
  private final @Nullable Recipe tokenRecipe;

  private final Prompts prompts;

  /**
   * How the files say that a text becomes a vector.
   *
   * @param skipsPrompt true if the tokens of a prompt are not pooled
   * @param output the index of the model's output
   * @param poolings their results are joined; empty if the output is pooled already
   * @param dimensions the most elements of the vector that are kept
   */
  private record Recipe(
      boolean skipsPrompt, int output, List<Pooling> poolings, boolean normalised, int dimensions) {
    static Recipe of(TaskFiles files, List<TensorSpec> outputs, Prompts prompts)
        throws IOException {
      SentenceSettings sentence = SentenceSettings.of(files);
      sentence.require("SentenceTransformer", "feature-extraction", "last_hidden_state");
      ModelSettings pooling = files.settings(Pooling.FILE);
      boolean skipsPrompt = !pooling.flag("include_prompt", true);
      // The pooling inside an exported model does not know where the prompt ends.
      int pooled = skipsPrompt && !prompts.byDefault().isEmpty() ? -1 : pooledOutput(outputs);
      int output = pooled == -1 ? tokenOutput(outputs) : pooled;
      if (pooled == -1) {
        requirePooling(files, sentence);
      }
      List<String> modules = sentence.modules();
      return new Recipe(
          skipsPrompt,
          output,
          pooled == -1 ? Pooling.of(pooling) : List.of(),
          !modules.isEmpty() && modules.get(modules.size() - 1).endsWith(NORMALIZE),
          sentence.model().size("truncate_dim", Integer.MAX_VALUE));
    }

    /** Returns the recipe that pools tokens itself and does not normalise; null if none can. */
    @Nullable Recipe ofTokens(TaskFiles files, List<TensorSpec> outputs) throws IOException {
      try {
        requirePooling(files, SentenceSettings.of(files));
        return new Recipe(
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
    this.prompts = SentenceSettings.of(files).prompts().with(manifest.parameters());
    this.recipe = Recipe.of(files, manifest.outputs(), prompts);
    this.tokenRecipe = recipe.ofTokens(files, manifest.outputs());
    this.tokenizer = TextTokenizer.load(files, manifest.inputs());
  }

  /** Counts a prompt's tokens with the special ones before it, but not one that ends a text. */
  private static int promptTokens(Tokens prompt) {
    int count = prompt.count();
    return count > 0 && prompt.get(count - 1).text() < 0 ? count - 1 : count;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    Recipe recipe = Recipe.of(files, outputs, SentenceSettings.of(files).prompts());
    List<Long> vectors = outputs.get(recipe.output()).shape();
    List<Long> shape = List.of(text.shape().get(0), recipe.size(vectors.get(vectors.size() - 1)));
    return new TaskSpec(
        TaskType.FEATURE_EXTRACTION.id(),
        List.of(text),
        List.of(new TensorSpec(TaskOutputs.EMBEDDING, Datatype.FP32, shape)));
  }

  /** Returns what whoever pushes the model should know. */
  static List<String> notes(TaskFiles files) throws IOException {
    List<String> notes = new ArrayList<>(SentenceSettings.of(files).embedderNotes());
    if (SentenceSettings.TRANSFORMER_FILES.stream().noneMatch(files::has)) {
      notes.add(NO_LIMIT);
    }
    return notes;
  }

  /** Returns the index of the pooled output, or -1. */
  private static int pooledOutput(List<TensorSpec> outputs) {
    return IntStream.range(0, outputs.size())
        .filter(
            i -> POOLED_OUTPUTS.contains(outputs.get(i).name()) && hasVectors(outputs.get(i), 2))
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
    return run(inputs, new TaskOptions(List.of(), 0), model);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, TaskOptions options, ModelCalls model)
      throws InferenceException {
    String name = outputName(options);
    Recipe chosen = name.equals(TaskOutputs.RAW_EMBEDDING) ? requireRawRecipe() : recipe;
    String prompt = prompts.choose(options.prompt());
    boolean skips = chosen.skipsPrompt() && !prompt.isEmpty();
    Recipe applied = skips ? withOwnPooling(chosen) : chosen;
    int skippedTokens = skips ? promptTokens(tokenizer.encode(prompt)) : 0;
    return tokenizer.run(
        prompt,
        inputs.get(0),
        model,
        (rows, outputs) ->
            FloatTensors.ofRows(
                name, embeddings(applied, skippedTokens, outputs.get(applied.output()), rows)));
  }

  /** Returns the name of the one output that a request for embeddings gets. */
  static String outputName(TaskOptions options) throws InferenceException {
    if (options.outputs().stream().distinct().count() > 1) {
      throw new InferenceException(
          InferenceException.Code.INVALID_ARGUMENT,
          "each of the outputs %s comes only alone; ask for the others in another request"
              .formatted(options.outputs()));
    }
    return options.outputs().isEmpty() ? TaskOutputs.EMBEDDING : options.outputs().get(0);
  }

  static InferenceException onlyNormalised() {
    return new InferenceException(
        InferenceException.Code.INVALID_ARGUMENT,
        "the model's ONNX file gives only vectors of length 1; send \"normalize\": true, or ask for the output '%s'"
            .formatted(TaskOutputs.EMBEDDING));
  }

  /** Returns the recipe without the module Normalize. */
  private Recipe requireRawRecipe() throws InferenceException {
    if (!recipe.normalised() || !recipe.poolings().isEmpty()) {
      return new Recipe(
          recipe.skipsPrompt(), recipe.output(), recipe.poolings(), false, recipe.dimensions());
    }
    if (tokenRecipe == null) {
      throw onlyNormalised();
    }
    return tokenRecipe;
  }

  /** Returns a recipe that can leave a prompt's tokens out, which a pooled output cannot. */
  private Recipe withOwnPooling(Recipe chosen) throws InferenceException {
    if (!chosen.poolings().isEmpty()) {
      return chosen;
    }
    if (tokenRecipe == null) {
      throw new InferenceException(
          InferenceException.Code.INVALID_ARGUMENT,
          "the model is to be pooled without its prompt, but its ONNX file pools all tokens; leave out input_type and prompt_name, or push a file with the vectors of tokens");
    }
    return new Recipe(
        true,
        tokenRecipe.output(),
        tokenRecipe.poolings(),
        chosen.normalised(),
        chosen.dimensions());
  }

  @Override
  public Prompts prompts() {
    return prompts;
  }

  private List<float[]> embeddings(
      Recipe recipe, int skippedTokens, Tensor vectors, List<TextParts.Row> batch) {
    List<Long> shape = vectors.shape();
    int size = Math.toIntExact(shape.get(shape.size() - 1));
    int rows = recipe.poolings().isEmpty() ? 1 : Math.toIntExact(shape.get(1));
    FloatBuffer elements = FloatTensors.elements(vectors);
    List<float[]> embeddings = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      FloatBuffer tokens = elements.slice(i * rows * size, rows * size);
      double[] pooled = pool(recipe, tokens, skippedTokens, batch.get(i).tokens().count(), size);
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
  private double[] pool(
      Recipe recipe, FloatBuffer vectors, int skippedTokens, int count, int size) {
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
  static double length(double[] vector) {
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
