// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.image.ImageSize;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Postprocess.Scale;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;

/**
 * Detects objects with a model that proposes scored boxes, such as DETR or YOLOS. The result for an
 * image is a JSON list in descending score order, such as {@code
 * [{"label":"cat","score":0.98,"box":{"xmin":13,"ymin":52,"xmax":314,"ymax":470}}]}. Boxes are in
 * pixels of the original, upright image.
 */
final class ObjectDetection implements ModelTask {
  private static final String LOGITS = "logits";
  private static final String BOXES = "pred_boxes";

  /** Proposals below this score are mostly wrong. */
  private static final double MIN_SCORE = 0.3;

  private final ImageSteps images;
  private final List<String> labels;
  private final int scores;
  private final int boxes;

  private ObjectDetection(ImageSteps images, List<String> labels, int scores, int boxes) {
    this.images = images;
    this.labels = labels;
    this.scores = scores;
    this.boxes = boxes;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec image = ImageSteps.describe(files, inputs);
    FloatTensors.find(outputs, LOGITS, 3);
    FloatTensors.find(outputs, BOXES, 3);
    return new TaskSpec(
        TaskType.OBJECT_DETECTION.id(),
        List.of(image),
        List.of(new TensorSpec(TaskOutputs.DETECTIONS, Datatype.BYTES, image.shape())));
  }

  static ObjectDetection load(TaskFiles files, Manifest manifest, ImageMemory memory)
      throws IOException {
    return new ObjectDetection(
        ImageSteps.load(files, manifest, memory),
        files.config().labels(),
        FloatTensors.find(manifest.outputs(), LOGITS, 3),
        FloatTensors.find(manifest.outputs(), BOXES, 3));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return images.run(
        inputs,
        model,
        (first, sizes, outputs) ->
            List.of(answer(first, sizes, outputs.get(scores), outputs.get(boxes))));
  }

  private Tensor answer(int first, List<ImageSize> sizes, Tensor scores, Tensor boxes)
      throws InferenceException {
    int proposals = Math.toIntExact(scores.shape().get(1));
    int classes = Math.toIntExact(scores.shape().get(2));
    FloatBuffer rows = FloatTensors.elements(scores);
    FloatBuffer coordinates = FloatTensors.elements(boxes);
    List<String> answers = new ArrayList<>();
    for (int image = 0; image < sizes.size(); image++) {
      List<DetectedObject> detections = new ArrayList<>();
      for (int i = 0; i < proposals; i++) {
        int row = image * proposals + i;
        float[] logits = FloatTensors.row(rows, row, classes);
        FloatTensors.requireScores(logits, first + image);
        DetectedObject detection = likeliest(logits, FloatTensors.row(coordinates, row, 4));
        if (detection.score() >= MIN_SCORE) {
          detections.add(detection);
        }
      }
      detections.sort(Comparator.comparingDouble((DetectedObject detection) -> -detection.score()));
      answers.add(DetectedObject.toJson(detections, sizes.get(image), first + image));
    }
    return ByteStrings.ofTexts(TaskOutputs.DETECTIONS, List.of((long) sizes.size()), answers);
  }

  /** Picks the best label. If there are more scores than labels, the last means "no object". */
  private DetectedObject likeliest(float[] row, float[] box) {
    boolean hasNoObjectClass = row.length > labels.size();
    double[] probabilities = (hasNoObjectClass ? Scale.SOFTMAX : Scale.SIGMOID).apply(row);
    int best = FloatTensors.highest(row, Math.min(labels.size(), row.length));
    return new DetectedObject(
        labels.get(best),
        probabilities[best],
        box[0] - box[2] / 2,
        box[1] - box[3] / 2,
        box[0] + box[2] / 2,
        box[1] + box[3] / 2);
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
