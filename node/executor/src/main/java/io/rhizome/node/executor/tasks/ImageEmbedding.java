// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Embeds an image as its encoder's pooled vector, or else as that of its class token. */
final class ImageEmbedding implements ModelTask {
  /** The names of pooled outputs, the preferred one first. */
  private static final List<String> POOLED = List.of("image_embeds", "embedding", "pooler_output");

  /** The types of models whose first token stands for the image. */
  private static final String WITH_CLASS_TOKEN = "vit|vit_msn|deit|dinov2.*|dinov3_vit";

  private final ImageSteps images;
  private final int output;

  ImageEmbedding(TaskFiles files, Manifest manifest, ImageMemory memory) throws IOException {
    this.images = ImageSteps.load(files, manifest, memory);
    this.output = findOutput(files, manifest.outputs());
  }

  static boolean isEncoder(TaskFiles files) throws IOException {
    String architecture = files.config().architecture();
    return architecture.matches(".*Model(WithProjection)?")
        && (files.has(TaskFiles.PREPROCESSOR) || files.has(TaskFiles.PROCESSOR))
        && (architecture.contains("Vision") || !files.has(TaskFiles.TOKENIZER));
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec image = ImageSteps.describe(files, inputs);
    long size = vectorSize(outputs.get(findOutput(files, outputs)).shape());
    return new TaskSpec(
        TaskType.IMAGE_FEATURE_EXTRACTION.id(),
        List.of(image),
        List.of(
            new TensorSpec(
                TaskOutputs.EMBEDDING, Datatype.FP32, List.of(image.shape().get(0), size))));
  }

  private static int findOutput(TaskFiles files, List<TensorSpec> outputs) throws IOException {
    for (String name : POOLED) {
      for (TensorSpec output : outputs) {
        int rank = output.shape().size();
        if (output.name().equals(name)
            && output.datatype() == Datatype.FP32
            && (rank == 2 || rank == 4)) {
          return outputs.indexOf(output);
        }
      }
    }
    if (!files.config().json().path("model_type").asText().matches(WITH_CLASS_TOKEN)) {
      throw new IllegalArgumentException(
          "it has no class token, and none of the outputs " + POOLED);
    }
    return FloatTensors.find(outputs, "last_hidden_state", 3);
  }

  /** An output is [images, size], [images, tokens, size], or [images, size, 1, 1]. */
  private static long vectorSize(List<Long> shape) {
    return shape.get(shape.size() == 3 ? 2 : 1);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return images.run(
        inputs,
        model,
        (first, sizes, outputs) -> List.of(firstVectors(outputs.get(output), sizes.size())));
  }

  private static Tensor firstVectors(Tensor output, int count) {
    FloatBuffer elements = FloatTensors.elements(output);
    List<float[]> vectors = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      float[] vector = new float[Math.toIntExact(vectorSize(output.shape()))];
      elements.get(i * (elements.limit() / count), vector);
      vectors.add(vector);
    }
    return FloatTensors.ofRows(TaskOutputs.EMBEDDING, vectors);
  }

  @Override
  public OptionalLong costClass(long rowBytes) {
    return images.costClass(rowBytes);
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return images.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return images.example();
  }
}
