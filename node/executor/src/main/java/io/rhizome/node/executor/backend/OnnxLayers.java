// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.backend.OnnxRewrite.Field;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory of a plain convolutional network by the sum of its layers' outputs. A graph
 * with any other operator has no bound. The field numbers are those of {@code onnx.proto}.
 */
final class OnnxLayers {
  private static final double UNKNOWN = Double.POSITIVE_INFINITY;
  private static final int IMAGE_RANK = 4;
  private static final int IMAGE_CHANNELS = 4;

  /** The runtime pads the channels of a convolution to the floats of a vector register. */
  private static final int CHANNEL_BLOCK = 16;

  private static final int GRAPH_NODE = 1;
  private static final int NODE_INPUT = 1;
  private static final int NODE_OUTPUT = 2;
  private static final int NODE_OPERATOR = 4;
  private static final int NODE_ATTRIBUTE = 5;
  private static final int ATTRIBUTE_NAME = 1;
  private static final int ATTRIBUTE_TENSOR = 5;
  private static final Set<Integer> ATTRIBUTE_INTEGERS = Set.of(3, 8);
  private static final int TENSOR_DIMENSIONS = 1;
  private static final int TENSOR_INTEGERS = 7;
  private static final int TENSOR_RAW = 9;
  private static final long FLOAT = 1;
  private static final List<Long> TO_CHANNELS_FIRST = List.of(0L, 3L, 1L, 2L);
  private static final Set<Set<Long>> SIDES = Set.of(Set.of(2L, 3L), Set.of(-1L, -2L));

  /**
   * The size of a tensor.
   *
   * @param area its positions for each pixel of the image; 0 if it does not grow with the image
   */
  private record Size(double channels, double area) {}

  private final Map<String, Size> sizes = new HashMap<>();
  private final Map<String, ByteBuffer> constants = new HashMap<>();

  private OnnxLayers() {}

  /**
   * Returns {@link LoadedModel#layerBytesPerPixel} of a file that the runtime has parsed. Blocks.
   */
  static double bytesPerPixel(List<TensorSpec> inputs, Path file) {
    if (inputs.size() != 1
        || inputs.get(0).shape().size() != IMAGE_RANK
        || !Set.of(Datatype.FP32, Datatype.UINT8).contains(inputs.get(0).datatype())) {
      return UNKNOWN;
    }
    try (MappedFile model = MappedFile.open(file)) {
      ByteBuffer graph = OnnxRewrite.child(model.bytes(), OnnxRewrite.MODEL_GRAPH);
      return new OnnxLayers().sum(inputs.get(0).name(), OnnxRewrite.fields(graph));
    } catch (IOException | RuntimeException e) {
      // The runtime reads more forms than this class, such as its own format.
      return UNKNOWN;
    }
  }

  private double sum(String image, List<Field> graph) {
    sizes.put(image, new Size(IMAGE_CHANNELS, 1));
    for (ByteBuffer tensor : contents(graph, OnnxRewrite.GRAPH_INITIALIZER)) {
      addConstant(text(OnnxRewrite.child(tensor, OnnxRewrite.TENSOR_NAME)), tensor);
    }
    List<ByteBuffer> nodes = contents(graph, GRAPH_NODE);
    double floats = nodes.isEmpty() ? UNKNOWN : 0;
    for (ByteBuffer node : nodes) {
      String operator = text(OnnxRewrite.child(node, NODE_OPERATOR));
      List<String> outputs = names(node, NODE_OUTPUT);
      if (operator.equals("Constant")) {
        addConstant(outputs.get(0), OnnxRewrite.child(attribute(node, "value"), ATTRIBUTE_TENSOR));
        continue;
      }
      Size size = outputs.size() == 1 ? sizeOf(operator, node) : null;
      if (size == null) {
        return UNKNOWN;
      }
      sizes.put(outputs.get(0), size);
      // A convolution's output may be copied into another layout.
      floats += size.channels() * size.area() * (operator.equals("Conv") ? 2 : 1);
    }
    return floats * Float.BYTES;
  }

  private void addConstant(String name, ByteBuffer tensor) {
    constants.put(name, tensor);
    sizes.put(name, new Size(product(dimensions(tensor)), 0));
  }

  /** Returns the size of a node's output, or null if it is unknown. */
  private @Nullable Size sizeOf(String operator, ByteBuffer node) {
    List<String> names = names(node, NODE_INPUT);
    if (names.isEmpty() || !sizes.keySet().containsAll(names)) {
      return null;
    }
    List<Size> inputs =
        names.stream().map(name -> Objects.requireNonNull(sizes.get(name))).toList();
    Size first = inputs.get(0);
    double area = inputs.stream().mapToDouble(Size::area).max().orElseThrow();
    Size widest = new Size(inputs.stream().mapToDouble(Size::channels).max().orElseThrow(), area);
    double strided = area / product(integers(node, "strides"));
    ByteBuffer second = names.size() > 1 ? constants.get(names.get(1)) : null;
    return switch (operator) {
      case "Conv" ->
          second == null
              ? null
              : new Size(
                  Math.ceil((double) dimensions(second).get(0) / CHANNEL_BLOCK) * CHANNEL_BLOCK,
                  strided);
      case "MaxPool", "AveragePool" -> new Size(first.channels(), strided);
      case "GlobalAveragePool", "GlobalMaxPool", "Shape" -> new Size(first.channels(), 0);
      case "ReduceMean", "ReduceMax", "ReduceSum" -> {
        List<Long> axes = second == null ? integers(node, "axes") : values(second);
        yield area == 0 || SIDES.contains(Set.copyOf(axes)) ? new Size(first.channels(), 0) : null;
      }
      case "Relu",
          "LeakyRelu",
          "PRelu",
          "Clip",
          "Sigmoid",
          "HardSigmoid",
          "HardSwish",
          "Tanh",
          "Softmax",
          "BatchNormalization",
          "Identity",
          "Add",
          "Sub",
          "Mul",
          "Div" ->
          widest;
      case "Cast" -> area == 0 || integers(node, "to").equals(List.of(FLOAT)) ? first : null;
      case "Transpose" ->
          area == 0 || integers(node, "perm").equals(TO_CHANNELS_FIRST) ? first : null;
      case "Concat" ->
          area == 0 || integers(node, "axis").equals(List.of(1L))
              ? new Size(inputs.stream().mapToDouble(Size::channels).sum(), area)
              : null;
      case "Flatten", "Reshape", "Squeeze", "Unsqueeze", "Gather", "Gemm", "MatMul" ->
          area == 0 ? widest : null;
      default -> null;
    };
  }

  private static List<Long> dimensions(ByteBuffer tensor) {
    return OptionalInputs.varints(OnnxRewrite.fields(tensor), Set.of(TENSOR_DIMENSIONS));
  }

  private static List<Long> values(ByteBuffer tensor) {
    List<Long> values =
        new ArrayList<>(
            OptionalInputs.varints(OnnxRewrite.fields(tensor), Set.of(TENSOR_INTEGERS)));
    ByteBuffer raw = OnnxRewrite.child(tensor, TENSOR_RAW).order(ByteOrder.LITTLE_ENDIAN);
    while (raw.remaining() >= Long.BYTES) {
      values.add(raw.getLong());
    }
    return values;
  }

  private static List<Long> integers(ByteBuffer node, String name) {
    return OptionalInputs.varints(OnnxRewrite.fields(attribute(node, name)), ATTRIBUTE_INTEGERS);
  }

  private static ByteBuffer attribute(ByteBuffer node, String name) {
    return contents(OnnxRewrite.fields(node), NODE_ATTRIBUTE).stream()
        .filter(attribute -> text(OnnxRewrite.child(attribute, ATTRIBUTE_NAME)).equals(name))
        .findFirst()
        .orElse(ByteBuffer.allocate(0));
  }

  /** An empty name stands for an optional tensor that is left out. */
  private static List<String> names(ByteBuffer node, int number) {
    return contents(OnnxRewrite.fields(node), number).stream()
        .map(OnnxLayers::text)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  private static List<ByteBuffer> contents(List<Field> fields, int number) {
    return fields.stream().filter(field -> field.number() == number).map(Field::content).toList();
  }

  private static double product(List<Long> factors) {
    return factors.stream().mapToDouble(Long::doubleValue).reduce(1, (a, b) -> a * b);
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }
}
