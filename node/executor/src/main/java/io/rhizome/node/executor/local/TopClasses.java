// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * Triton's classification extension: replaces an output by its highest elements, each as {@code
 * value:index} or {@code value:index:label}. Immutable.
 */
public final class TopClasses {
  /** A file with the names of 21,000 classes has 1 MB. */
  public static final int MAX_LABEL_BYTES = 4 << 20;

  private final Manifest manifest;
  private final Map<String, List<String>> labels = new HashMap<>();

  /** Reads the labels: an output's file, or those of the manifest's {@code topk}. Blocks. */
  TopClasses(Manifest manifest, Path directory) throws IOException {
    this.manifest = manifest;
    for (ProcessingStep step : manifest.postprocess()) {
      if (step.arguments().size() > 1) {
        List<String> names = step.arguments().subList(1, step.arguments().size());
        labels.put(manifest.outputs().get(0).name(), names);
      }
    }
    for (int i = 0; i < manifest.outputs().size(); i++) {
      String name = labelFile(i);
      if (manifest.files().stream().anyMatch(file -> file.name().equals(name))) {
        try (InputStream in = Files.newInputStream(directory.resolve(name))) {
          String text = new String(in.readNBytes(MAX_LABEL_BYTES), StandardCharsets.UTF_8);
          labels.put(manifest.outputs().get(i).name(), text.lines().toList());
        }
      }
    }
  }

  /** Returns the name of the model's file that has one label a line for the output of an index. */
  public static String labelFile(int output) {
    return "labels-" + output + ".txt";
  }

  /** Replaces the outputs that have a number of classes; {@code INVALID_ARGUMENT} if one cannot. */
  List<Tensor> apply(List<Tensor> outputs, Map<String, Integer> counts) throws InferenceException {
    List<Tensor> answer = new ArrayList<>();
    for (Tensor output : outputs) {
      Integer count = counts.get(output.name());
      answer.add(count == null ? output : classify(output, count));
    }
    return answer;
  }

  private Tensor classify(Tensor output, int count) throws InferenceException {
    if (output.datatype() == Datatype.BYTES) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "output '%s' holds no numbers; leave out its parameter classification (class_count)"
              .formatted(output.name()));
    }
    TensorNumbers numbers = TensorNumbers.of(output);
    // Triton takes the whole output as one row unless the model has batches.
    boolean batched =
        output.shape().size() > 1 && !"0".equals(manifest.parameters().get(Batching.MAX_SIZE));
    int rows = batched ? Math.toIntExact(output.shape().get(0)) : 1;
    int width = rows == 0 ? 0 : numbers.count() / rows;
    int kept = Math.min(count, width);
    if ((long) rows * kept > RequestLimits.MAX_CLASSES) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "output '%s': %d classes for each of %d rows are more than %d; ask for fewer"
              .formatted(output.name(), kept, rows, RequestLimits.MAX_CLASSES));
    }
    List<String> names = labels.getOrDefault(output.name(), List.of());
    List<String> classes = new ArrayList<>();
    for (int row = 0; row < rows && kept > 0; row++) {
      for (int index : highest(numbers, row * width, width, kept)) {
        Number value = numbers.get(row * width + index);
        // NaN sorts above all numbers.
        if (Double.isNaN(value.doubleValue())) {
          throw InferenceException.notANumber(row, Double.NaN);
        }
        String score =
            numbers.areFloats()
                ? String.format(Locale.ROOT, "%f", value.doubleValue())
                : value.toString();
        boolean named = index < names.size() && !names.get(index).isEmpty();
        classes.add(score + ":" + index + (named ? ":" + names.get(index) : ""));
      }
    }
    List<Long> shape = batched ? List.of((long) rows, (long) kept) : List.of((long) kept);
    return ByteStrings.ofTexts(output.name(), shape, classes);
  }

  /** Returns the indexes of a row's highest elements in descending order, ties by lower index. */
  private static List<Integer> highest(TensorNumbers numbers, int start, int width, int count) {
    Comparator<Integer> ascending =
        Comparator.comparingDouble((Integer index) -> numbers.get(start + index).doubleValue())
            .thenComparing(Comparator.reverseOrder());
    PriorityQueue<Integer> best = new PriorityQueue<>(ascending);
    for (int index = 0; index < width; index++) {
      best.add(index);
      if (best.size() > count) {
        best.poll();
      }
    }
    return best.stream().sorted(ascending.reversed()).toList();
  }
}
