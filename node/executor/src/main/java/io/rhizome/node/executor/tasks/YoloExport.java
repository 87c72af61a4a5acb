// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.steps.Letterbox;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the metadata and tensors of an ONNX file from Ultralytics say about its detector. The values
 * of the metadata are Python literals.
 *
 * @param names the name of each class
 * @param box the frame that images are fitted into
 * @param steps the conversion of images to the model's input
 */
record YoloExport(List<String> names, Letterbox box, Preprocess steps) {
  private static final int DEFAULT_STRIDE = 32;
  private static final Pattern SIZE = Pattern.compile("[1-9]\\d{0,4}");
  private static final Pattern TRANSFORMER = Pattern.compile("(?i)^(Ultralytics )?rt-?detr");

  /** An entry of a dictionary, such as {@code 0: 'person',}. */
  private static final Pattern NAME =
      Pattern.compile(
          "\\G[{,]\\s*['\"]?(\\d{1,6})['\"]?:\\s*(['\"])((?:\\\\.|(?!\\2)[^\\\\])*+)\\2\\s*");

  private static final Pattern ESCAPE =
      Pattern.compile("\\\\(x\\p{XDigit}{2}|u\\p{XDigit}{4}|U000\\p{XDigit}{5}|.)");

  private static final Map<String, String> OTHER_TASKS =
      Map.of(
          "segment", "segmentation",
          "pose", "pose estimation",
          "obb", "rotated boxes",
          "classify", "classification");

  /** Throws {@link IllegalArgumentException} if the file is no detector of a supported kind. */
  static YoloExport read(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    JsonNode metadata = files.json(YoloDetection.FILE);
    requireDetector(metadata);
    TensorSpec input = inputs.get(0);
    List<Long> shape = input.shape();
    if (inputs.size() != 1 || !isFloat(input, 4) || !List.of(-1L, 1L, 3L).contains(shape.get(1))) {
      throw new IllegalArgumentException(
          "its inputs " + inputs + " are not one batch of gray or colour images");
    }
    if (shape.get(0) > 1) {
      throw new IllegalArgumentException(
          "it takes exactly %d images; export it with batch=1 or dynamic=True"
              .formatted(shape.get(0)));
    }
    List<String> names = names(metadata.path("names").asText());
    TensorSpec output = outputs.get(0);
    if (!isFloat(output, 3) || !YoloDetection.mayHoldBoxes(output.shape(), names.size())) {
      throw new IllegalArgumentException(YoloDetection.misfit(output.shape(), names.size()));
    }
    // With one class, its proposals would pass for objects, which also have six values.
    if (!metadata.has("task") && !metadata.has("imgsz") && output.shape().get(2) == 6) {
      throw new IllegalArgumentException(
          "it is the original YOLOv5; use a model that a current Ultralytics exports");
    }
    Letterbox box = box(metadata, shape.get(2), shape.get(3));
    boolean gray = shape.get(1) == 1 || metadata.path("channels").asInt() == 1;
    return new YoloExport(names, box, Preprocess.letterbox(box, !gray));
  }

  private static void requireDetector(JsonNode metadata) {
    String task = metadata.path("task").asText("detect");
    if (!task.equals("detect")) {
      throw new IllegalArgumentException(
          "it is a YOLO model for %.40s; only those for the task 'detect' take images"
              .formatted(OTHER_TASKS.getOrDefault(task, task)));
    }
    // Its output has the shape of a YOLO model's, with boxes in other units.
    if (TRANSFORMER.matcher(metadata.path("head").asText()).find()
        || TRANSFORMER.matcher(metadata.path("description").asText()).find()) {
      throw new IllegalArgumentException(
          "it is RT-DETR from Ultralytics; use a YOLO model, or RT-DETR from transformers");
    }
  }

  private static boolean isFloat(TensorSpec tensor, int rank) {
    return tensor.shape().size() == rank
        && (tensor.datatype() == Datatype.FP32 || tensor.datatype() == Datatype.FP16);
  }

  private static Letterbox box(JsonNode metadata, long height, long width) {
    if (height > 0 && width > 0) {
      return new Letterbox(side(height), side(width), 0);
    }
    List<Integer> size = sizes(metadata.path("imgsz").asText());
    if (size.isEmpty()) {
      throw new IllegalArgumentException(
          "it takes any size, and its metadata has no 'imgsz'; export it with dynamic=False");
    }
    List<Integer> stride = sizes(metadata.path("stride").asText());
    return new Letterbox(
        size.get(0), size.get(size.size() - 1), stride.isEmpty() ? DEFAULT_STRIDE : stride.get(0));
  }

  private static int side(long pixels) {
    return (int) Math.min(pixels, 1 << 20);
  }

  private static List<Integer> sizes(String text) {
    return SIZE.matcher(text).results().limit(2).map(n -> Integer.valueOf(n.group())).toList();
  }

  private static List<String> names(String dictionary) {
    List<String> names = new ArrayList<>();
    Matcher entry = NAME.matcher(dictionary);
    int end = 0;
    while (entry.find() && Integer.parseInt(entry.group(1)) == names.size()) {
      names.add(
          ESCAPE.matcher(entry.group(3)).replaceAll(e -> Matcher.quoteReplacement(unescape(e))));
      end = entry.end();
    }
    if (!dictionary.substring(end).equals("}")) {
      throw new IllegalArgumentException(
          "the metadata 'names' must number the classes from 0, as in {0: 'person'}, but is %.60s"
              .formatted(dictionary));
    }
    return List.copyOf(names);
  }

  private static String unescape(MatchResult escape) {
    String code = escape.group(1);
    return switch (code) {
      case "n" -> "\n";
      case "r" -> "\r";
      case "t" -> "\t";
      default ->
          code.length() < 3 ? code : Character.toString(Integer.parseInt(code.substring(1), 16));
    };
  }
}
