// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;

/**
 * Writes ONNX files with random weights. The processor time of a model does not depend on their
 * values. The field numbers are those of {@code onnx.proto}.
 */
public final class OnnxWriter {
  /** The name of the model's input. */
  public static final String INPUT = "x";

  private static final long FLOAT = 1;
  private static final long IR_VERSION = 8;
  private static final long OPERATORS = 17;

  private final Random random = new Random(1);
  private final long[] inputShape;
  private final ByteString.Output graph = ByteString.newOutput();
  private int names;

  /**
   * A model without layers.
   *
   * @param inputShape the shape of one row of its input
   */
  public OnnxWriter(long... inputShape) {
    this.inputShape = inputShape;
  }

  /** Adds a layer and returns the name of its output. */
  public String layer(String operator, String[] inputs) {
    String output = "t" + names++;
    ByteString.Output node = ByteString.newOutput();
    for (String input : inputs) {
      write(node, 1, input);
    }
    write(node, 2, output);
    write(node, 4, operator);
    write(graph, 1, node.toByteString());
    return output;
  }

  /**
   * Adds weights of that shape and returns their name.
   *
   * @param scale their standard deviation
   */
  String weights(double scale, long... shape) {
    String name = "w" + names++;
    int count = Math.toIntExact(Arrays.stream(shape).reduce(1, Math::multiplyExact));
    ByteBuffer values = ByteBuffer.allocate(count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int i = 0; i < count; i++) {
      values.putFloat((float) (scale * random.nextGaussian()));
    }
    ByteString.Output tensor = ByteString.newOutput();
    for (long size : shape) {
      write(tensor, 1, size);
    }
    write(tensor, 2, FLOAT);
    write(tensor, 8, name);
    write(tensor, 9, ByteString.copyFrom(values.flip()));
    write(graph, 5, tensor.toByteString());
    return name;
  }

  /**
   * Writes the file.
   *
   * @param output the name of the last layer's output, which has two dimensions
   * @param classes the size of the second dimension
   */
  public void write(Path file, String output, long classes) throws IOException {
    write(graph, 2, "random");
    write(graph, 11, value(INPUT, inputShape));
    write(graph, 12, value(output, classes));
    ByteString.Output operators = ByteString.newOutput();
    write(operators, 2, OPERATORS);
    ByteString.Output model = ByteString.newOutput();
    write(model, 1, IR_VERSION);
    write(model, 7, graph.toByteString());
    write(model, 8, operators.toByteString());
    try (OutputStream out = Files.newOutputStream(file)) {
      model.toByteString().writeTo(out);
    }
  }

  /** Describes an input or output with any number of rows of that shape. */
  private static ByteString value(String name, long... rowShape) {
    ByteString.Output shape = ByteString.newOutput();
    ByteString.Output rows = ByteString.newOutput();
    write(rows, 2, "rows");
    write(shape, 1, rows.toByteString());
    for (long size : rowShape) {
      ByteString.Output dimension = ByteString.newOutput();
      write(dimension, 1, size);
      write(shape, 1, dimension.toByteString());
    }
    ByteString.Output tensor = ByteString.newOutput();
    write(tensor, 1, FLOAT);
    write(tensor, 2, shape.toByteString());
    ByteString.Output type = ByteString.newOutput();
    write(type, 1, tensor.toByteString());
    ByteString.Output value = ByteString.newOutput();
    write(value, 1, name);
    write(value, 2, type.toByteString());
    return value.toByteString();
  }

  private static void write(ByteString.Output message, int field, String value) {
    write(message, field, ByteString.copyFromUtf8(value));
  }

  private static void write(ByteString.Output message, int field, ByteString value) {
    write(message, out -> out.writeBytes(field, value));
  }

  private static void write(ByteString.Output message, int field, long value) {
    write(message, out -> out.writeInt64(field, value));
  }

  private interface Field {
    void write(CodedOutputStream out) throws IOException;
  }

  private static void write(ByteString.Output message, Field field) {
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(message);
      field.write(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory", e);
    }
  }
}
