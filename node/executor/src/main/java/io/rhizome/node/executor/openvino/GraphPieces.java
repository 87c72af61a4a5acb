// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import static io.rhizome.node.executor.backend.OnnxRewrite.message;
import static io.rhizome.node.executor.backend.OnnxRewrite.number;
import static io.rhizome.node.executor.backend.OnnxRewrite.text;

import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Encodes fields of an ONNX graph. The numbers are those of {@code onnx.proto}. */
final class GraphPieces {
  static final int GRAPH_NODE = 1;
  static final int GRAPH_INITIALIZER = 5;
  static final int GRAPH_INPUT = 11;
  static final int GRAPH_OUTPUT = 12;
  static final int GRAPH_VALUE_INFO = 13;
  static final int NODE_INPUT = 1;
  static final int NODE_OUTPUT = 2;
  static final int NODE_OPERATOR = 4;
  static final int NODE_ATTRIBUTE = 5;
  static final int NODE_DOMAIN = 7;
  static final int NAME = 1;
  static final int ATTRIBUTE_FLOAT = 2;
  static final int ATTRIBUTE_INTEGER = 3;
  static final int TENSOR_DIMENSIONS = 1;
  static final int TENSOR_TYPE = 2;
  static final int TENSOR_NAME = 8;
  static final int TENSOR_RAW = 9;
  static final int TENSOR_EXTERNAL = 13;
  static final int ENTRY_VALUE = 2;
  static final long FLOAT = 1;
  static final long BFLOAT16 = 16;

  private static final int TENSOR_LOCATION = 14;
  private static final int ATTRIBUTE_INTEGERS = 8;
  private static final int ATTRIBUTE_TYPE = 20;
  private static final long INT64 = 7;
  private static final Map<Datatype, Long> TYPES =
      Map.of(
          Datatype.FP32, FLOAT,
          Datatype.UINT8, 2L,
          Datatype.INT8, 3L,
          Datatype.INT16, 5L,
          Datatype.INT32, 6L,
          Datatype.INT64, INT64,
          Datatype.BOOL, 9L,
          Datatype.FP16, 10L,
          Datatype.BF16, BFLOAT16);

  private GraphPieces() {}

  static List<ByteBuffer> node(
      String operator, List<String> inputs, List<String> outputs, List<ByteBuffer> attribute) {
    List<ByteBuffer> pieces = new ArrayList<>(text(NODE_OPERATOR, operator));
    inputs.forEach(input -> pieces.addAll(text(NODE_INPUT, input)));
    outputs.forEach(output -> pieces.addAll(text(NODE_OUTPUT, output)));
    pieces.addAll(attribute);
    return message(GRAPH_NODE, pieces);
  }

  static List<ByteBuffer> integer(String name, long value) {
    List<ByteBuffer> pieces = new ArrayList<>(text(NAME, name));
    pieces.add(number(ATTRIBUTE_INTEGER, value));
    pieces.add(number(ATTRIBUTE_TYPE, 2));
    return message(NODE_ATTRIBUTE, pieces);
  }

  /** Returns the attribute of a Transpose. */
  static List<ByteBuffer> permutation(int... axes) {
    List<ByteBuffer> pieces = new ArrayList<>(text(NAME, "perm"));
    for (int axis : axes) {
      pieces.add(number(ATTRIBUTE_INTEGERS, axis));
    }
    pieces.add(number(ATTRIBUTE_TYPE, 7));
    return message(NODE_ATTRIBUTE, pieces);
  }

  static List<ByteBuffer> integers(String name, long... values) {
    ByteBuffer raw = ByteBuffer.allocate(Long.BYTES * values.length).order(ByteOrder.LITTLE_ENDIAN);
    raw.asLongBuffer().put(values);
    return tensor(name, INT64, List.of((long) values.length), message(TENSOR_RAW, List.of(raw)));
  }

  /** Returns a scalar, given its four bytes. */
  static List<ByteBuffer> scalar(String name, ByteBuffer value) {
    return tensor(name, FLOAT, List.of(), message(TENSOR_RAW, List.of(value)));
  }

  /** Returns an initializer whose elements are in a file beside the graph. */
  static List<ByteBuffer> external(
      String name, long type, List<Long> shape, String file, WeightsFile.Region region) {
    List<ByteBuffer> pieces = new ArrayList<>(entry("location", file));
    pieces.addAll(entry("offset", Long.toString(region.offset())));
    pieces.addAll(entry("length", Long.toString(region.bytes())));
    pieces.add(number(TENSOR_LOCATION, 1));
    return tensor(name, type, shape, pieces);
  }

  private static List<ByteBuffer> entry(String key, String value) {
    return message(TENSOR_EXTERNAL, join(text(NAME, key), text(ENTRY_VALUE, value)));
  }

  private static List<ByteBuffer> tensor(
      String name, long type, List<Long> shape, List<ByteBuffer> elements) {
    List<ByteBuffer> pieces = new ArrayList<>(text(TENSOR_NAME, name));
    shape.forEach(size -> pieces.add(number(TENSOR_DIMENSIONS, size)));
    pieces.add(number(TENSOR_TYPE, type));
    return message(GRAPH_INITIALIZER, join(pieces, elements));
  }

  /** Declares an input. A dimension without a value takes any size. */
  static List<ByteBuffer> input(TensorSpec spec) {
    List<ByteBuffer> dimensions = new ArrayList<>();
    for (long size : spec.shape()) {
      dimensions.addAll(message(1, size < 0 ? List.of() : List.of(number(1, size))));
    }
    List<ByteBuffer> tensorType =
        join(List.of(number(1, TYPES.getOrDefault(spec.datatype(), 0L))), message(2, dimensions));
    return message(GRAPH_INPUT, join(text(NAME, spec.name()), message(2, message(1, tensorType))));
  }

  static List<ByteBuffer> output(TensorSpec spec) {
    return message(GRAPH_OUTPUT, text(NAME, spec.name()));
  }

  private static List<ByteBuffer> join(List<ByteBuffer> first, List<ByteBuffer> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
