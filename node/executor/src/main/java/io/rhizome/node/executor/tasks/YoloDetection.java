// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.image.ImageSize;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Letterbox;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntToDoubleFunction;

/**
 * Detects objects with a YOLO model as Ultralytics exports it, and answers like {@link
 * ObjectDetection}. The model's output has one of two forms, with positions in pixels of its input:
 *
 * <ul>
 *   <li>[1, 4 + classes, proposals]: the centre, width and height of each proposal, and its score
 *       for each class. An object has many proposals, so overlaps are suppressed.
 *   <li>[1, objects, 6]: the left, top, right and bottom edge, the score and the class of each.
 * </ul>
 *
 * <p>Images run one at a time, because most exports take no batch.
 */
final class YoloDetection implements ModelTask {
  /** The task file with the ONNX file's metadata, which a push writes. */
  static final String FILE = "yolo_metadata.json";

  private static final int BOX_VALUES = 4;
  private static final int OBJECT_VALUES = 6;

  // These three are the defaults of Ultralytics' prediction.
  private static final double MIN_SCORE = 0.25;
  private static final double MAX_OVERLAP = 0.7;
  private static final int MAX_OBJECTS = 300;

  private static final Comparator<Box> BEST_FIRST = Comparator.comparingDouble(box -> -box.score());

  private final YoloExport export;
  private final ImageSteps images;

  /** A scored box in pixels of the model's input. */
  private record Box(
      int label, double score, double left, double top, double right, double bottom) {
    double area() {
      return (right - left) * (bottom - top);
    }

    /** Returns the intersection over the union. */
    double overlap(Box other) {
      double common =
          Math.max(0, Math.min(right, other.right) - Math.max(left, other.left))
              * Math.max(0, Math.min(bottom, other.bottom) - Math.max(top, other.top));
      return common / (area() + other.area() - common);
    }
  }

  YoloDetection(TaskFiles files, Manifest manifest, ImageMemory memory) throws IOException {
    this.export = YoloExport.read(files, manifest.inputs(), manifest.outputs());
    this.images = ImageSteps.of(manifest, export.steps(), memory);
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    var _ = YoloExport.read(files, inputs, outputs);
    return new TaskSpec(
        TaskType.YOLO_DETECTION.id(),
        List.of(new TensorSpec(ImageSteps.IMAGE, Datatype.BYTES, List.of(-1L))),
        List.of(new TensorSpec(TaskOutputs.DETECTIONS, Datatype.BYTES, List.of(-1L))));
  }

  /** Returns whether a declared shape of rank 3 allows one of the two forms. */
  static boolean mayHoldBoxes(List<Long> shape, int classes) {
    return shape.get(2) == OBJECT_VALUES
        || shape.get(1) == BOX_VALUES + classes
        || shape.contains(-1L);
  }

  static String misfit(List<Long> shape, int classes) {
    return "its output is %s, but a YOLO detector with %d classes gives [1, %d, N] or [1, N, 6]; export it with a current Ultralytics"
        .formatted(shape, classes, BOX_VALUES + classes);
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    List<ByteBuffer> files = ByteStrings.elements(inputs.get(0));
    images.requireFewEnough(files);
    String[] answers = new String[files.size()];
    BitSet truncated = new BitSet();
    ImageSteps.Answer<String> detections =
        (row, sizes, outputs) -> {
          List<Box> boxes = boxes(outputs.get(0), row);
          synchronized (truncated) {
            truncated.set(row, hasMoreObjects(outputs.get(0).shape(), boxes.size()));
          }
          return answer(sizes.get(0), boxes.subList(0, Math.min(MAX_OBJECTS, boxes.size())), row);
        };
    model.runParts(
        answers.length, i -> answers[i] = images.run(List.of(files.get(i)), i, model, detections));
    return TruncatedRows.mark(
        ByteStrings.ofTexts(TaskOutputs.DETECTIONS, List.of((long) files.size()), List.of(answers)),
        truncated,
        files.size());
  }

  /** An export that lists objects itself stops at the same limit, so its full list is cut too. */
  private static boolean hasMoreObjects(List<Long> shape, int found) {
    return found > MAX_OBJECTS
        || (found == MAX_OBJECTS && shape.get(1) == found && shape.get(2) == OBJECT_VALUES);
  }

  private String answer(ImageSize size, List<Box> boxes, int row) throws InferenceException {
    Letterbox frame = export.box();
    List<DetectedObject> objects = new ArrayList<>();
    for (Box box : boxes) {
      objects.add(
          new DetectedObject(
              export.names().get(box.label),
              box.score,
              frame.shareOfWidth(box.left, size),
              frame.shareOfHeight(box.top, size),
              frame.shareOfWidth(box.right, size),
              frame.shareOfHeight(box.bottom, size)));
    }
    return DetectedObject.toJson(objects, size, row);
  }

  /** Returns the objects, the best first. If there are too many, at least one more is returned. */
  private List<Box> boxes(Tensor output, int row) throws InferenceException {
    List<Long> shape = output.shape();
    IntToDoubleFunction values = FloatTensors.reader(output);
    if (shape.get(2) == OBJECT_VALUES) {
      return readObjects(values, Math.toIntExact(shape.get(1)), row);
    }
    if (shape.get(1) == BOX_VALUES + export.names().size()) {
      return suppressOverlaps(readProposals(output, Math.toIntExact(shape.get(2)), row));
    }
    throw new InferenceException(Code.MODEL_FAILED, misfit(shape, export.names().size()));
  }

  private List<Box> readObjects(IntToDoubleFunction values, int count, int row)
      throws InferenceException {
    List<Box> boxes = new ArrayList<>();
    for (int at = 0; at < count * OBJECT_VALUES; at += OBJECT_VALUES) {
      double score = values.applyAsDouble(at + 4);
      double label = values.applyAsDouble(at + 5);
      if (!(score < Double.POSITIVE_INFINITY)) {
        throw InferenceException.notANumber(row, score);
      }
      if (score > MIN_SCORE) {
        if (label != Math.rint(label) || label < 0 || label >= export.names().size()) {
          throw new InferenceException(
              Code.MODEL_FAILED,
              "the model found class %s, but its metadata names %d classes"
                  .formatted(label, export.names().size()));
        }
        boxes.add(
            new Box(
                (int) label,
                score,
                values.applyAsDouble(at),
                values.applyAsDouble(at + 1),
                values.applyAsDouble(at + 2),
                values.applyAsDouble(at + 3)));
      }
    }
    return boxes.stream().sorted(BEST_FIRST).toList();
  }

  /** Returns the proposals whose best class has a high enough score, the best first. */
  private List<Box> readProposals(Tensor output, int count, int row) throws InferenceException {
    float[] scores = new float[count];
    float[] bestScores = new float[count];
    int[] bestLabels = new int[count];
    Arrays.fill(bestScores, (float) MIN_SCORE);
    // The scores of one class lie side by side, so this order reads the memory from start to end.
    for (int label = 0; label < export.names().size(); label++) {
      FloatTensors.readRow(output, BOX_VALUES + label, scores);
      FloatTensors.requireScores(scores, row);
      keepBetter(label, scores, bestLabels, bestScores);
    }
    IntToDoubleFunction values = FloatTensors.reader(output);
    List<Box> boxes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      if (bestScores[i] > MIN_SCORE) {
        double x = values.applyAsDouble(i);
        double y = values.applyAsDouble(count + i);
        double across = values.applyAsDouble(2 * count + i) / 2;
        double down = values.applyAsDouble(3 * count + i) / 2;
        boxes.add(
            new Box(bestLabels[i], bestScores[i], x - across, y - down, x + across, y + down));
      }
    }
    boxes.sort(BEST_FIRST);
    return boxes;
  }

  private static void keepBetter(int label, float[] scores, int[] bestLabels, float[] bestScores) {
    for (int i = 0; i < scores.length; i++) {
      if (scores[i] > bestScores[i]) {
        bestScores[i] = scores[i];
        bestLabels[i] = label;
      }
    }
  }

  /** Keeps each box unless it overlaps a better, kept one of its class. */
  private static List<Box> suppressOverlaps(List<Box> bestFirst) {
    List<Box> kept = new ArrayList<>();
    for (Box box : bestFirst) {
      if (kept.size() <= MAX_OBJECTS
          && kept.stream().noneMatch(k -> k.label == box.label && k.overlap(box) > MAX_OVERLAP)) {
        kept.add(box);
      }
    }
    return kept;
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
