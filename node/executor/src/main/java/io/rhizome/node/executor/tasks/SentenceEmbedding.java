// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Embeds texts as sentence-transformers does: pools the token vectors, then normalises the result
 * if the repository configures it.
 */
final class SentenceEmbedding implements ModelTask {
  private static final String MODULES = "modules.json";
  private static final String POOLING = "1_Pooling/config.json";

  static final List<String> FILES =
      Stream.concat(TextTokenizer.FILES.stream(), Stream.of(MODULES, POOLING)).toList();

  /** An output that some exporters add: the pooled vector. */
  private static final String POOLED_OUTPUT = "sentence_embedding";

  /** The ways to pool token vectors. */
  private enum Pooling {
    MEAN,
    MAX,
    FIRST,
    LAST,
    /** The model's output is already pooled. */
    NONE
  }

  private final TextTokenizer tokenizer;
  private final Pooling pooling;
  private final boolean normalised;
  private final int output;

  private SentenceEmbedding(
      TextTokenizer tokenizer, Pooling pooling, boolean normalised, int output) {
    this.tokenizer = tokenizer;
    this.pooling = pooling;
    this.normalised = normalised;
    this.output = output;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    TensorSpec vectors = outputs.get(output(outputs));
    if (!vectors.name().equals(POOLED_OUTPUT)) {
      pooling(files);
    }
    long batch = text.shape().get(0);
    long size = vectors.shape().get(vectors.shape().size() - 1);
    return new TaskSpec(
        TaskType.FEATURE_EXTRACTION.id(),
        List.of(text),
        List.of(new TensorSpec(TaskOutputs.EMBEDDING, Datatype.FP32, List.of(batch, size))));
  }

  static SentenceEmbedding load(TaskFiles files, Manifest manifest) throws IOException {
    int output = output(manifest.outputs());
    boolean finished = manifest.outputs().get(output).name().equals(POOLED_OUTPUT);
    return new SentenceEmbedding(
        TextTokenizer.load(files, manifest.inputs()),
        finished ? Pooling.NONE : pooling(files),
        files.json(MODULES).toString().contains("Normalize"),
        output);
  }

  /** Finds the pooled output, or else the first output with a vector per token. */
  private static int output(List<TensorSpec> outputs) {
    int found = -1;
    for (int i = outputs.size() - 1; i >= 0; i--) {
      TensorSpec output = outputs.get(i);
      if (output.datatype() == Datatype.FP32) {
        if (output.name().equals(POOLED_OUTPUT) && output.shape().size() == 2) {
          return i;
        }
        found = output.shape().size() == 3 ? i : found;
      }
    }
    if (found == -1) {
      throw new IllegalArgumentException("no output has vectors of tokens: " + outputs);
    }
    return found;
  }

  private static Pooling pooling(TaskFiles files) throws IOException {
    if (!files.has(MODULES) || !files.has(POOLING)) {
      throw new IllegalArgumentException(
          ("pooling needs %s and %s: copy them from the original model, or export it with "
                  + "sentence-transformers installed")
              .formatted(MODULES, POOLING));
    }
    for (JsonNode module : files.json(MODULES)) {
      String type = module.path("type").asText();
      if (!type.matches(".*\\.(Transformer|Pooling|Normalize)")) {
        throw new IllegalArgumentException("a module of type '" + type + "' is not supported");
      }
    }
    List<Pooling> chosen = new ArrayList<>();
    for (var mode : files.json(POOLING).properties()) {
      if (mode.getKey().startsWith("pooling_mode") && mode.getValue().asBoolean()) {
        chosen.add(
            switch (mode.getKey()) {
              case "pooling_mode_mean_tokens" -> Pooling.MEAN;
              case "pooling_mode_max_tokens" -> Pooling.MAX;
              case "pooling_mode_cls_token" -> Pooling.FIRST;
              case "pooling_mode_lasttoken" -> Pooling.LAST;
              default ->
                  throw new IllegalArgumentException(
                      "the pooling '" + mode.getKey() + "' is not supported");
            });
      }
    }
    if (chosen.size() != 1) {
      throw new IllegalArgumentException(POOLING + " must choose one pooling, not " + chosen);
    }
    return chosen.get(0);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return List.of(
        tokenizer.run(
            inputs.get(0), model, (rows, outputs) -> embeddings(outputs.get(output), rows)));
  }

  private Tensor embeddings(Tensor vectors, List<TextParts.Row> batch) {
    List<Long> shape = vectors.shape();
    int size = Math.toIntExact(shape.get(shape.size() - 1));
    int rows = pooling == Pooling.NONE ? 1 : Math.toIntExact(shape.get(1));
    FloatBuffer elements = FloatTensors.elements(vectors);
    List<float[]> embeddings = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      FloatBuffer tokens = elements.slice(i * rows * size, rows * size);
      double[] pooled = pool(pooling, tokens, batch.get(i).tokens().count(), size);
      double length = normalised ? length(pooled) : 1;
      float[] embedding = new float[size];
      for (int j = 0; j < size; j++) {
        embedding[j] = (float) (pooled[j] / length);
      }
      embeddings.add(embedding);
    }
    return FloatTensors.ofRows(TaskOutputs.EMBEDDING, embeddings);
  }

  /** Pools the first {@code count} vectors. The rest are padding. */
  private static double[] pool(Pooling pooling, FloatBuffer vectors, int count, int size) {
    int first = pooling == Pooling.LAST ? count - 1 : 0;
    int last = pooling == Pooling.MEAN || pooling == Pooling.MAX ? count - 1 : first;
    double[] pooled = new double[size];
    for (int i = 0; i < size; i++) {
      pooled[i] = vectors.get(first * size + i);
    }
    for (int token = first + 1; token <= last; token++) {
      for (int i = 0; i < size; i++) {
        float next = vectors.get(token * size + i);
        pooled[i] = pooling == Pooling.MAX ? Math.max(pooled[i], next) : pooled[i] + next;
      }
    }
    if (pooling == Pooling.MEAN) {
      Arrays.setAll(pooled, i -> pooled[i] / count);
    }
    return pooled;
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
  public void close() {
    tokenizer.close();
  }
}
