// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.Random;

/** Encodes y = factor * x, for INT64 vectors, as ONNX. Field numbers are those of onnx.proto. */
final class LinearOnnx {
  private static final long INT64 = 7;
  private static final long IR_VERSION = 8;
  private static final long OPERATOR_SET = 17;

  /** A field that ONNX does not know, and skips. */
  private static final int PADDING_FIELD = 100;

  private LinearOnnx() {}

  /** Returns a model's file. Models with different factors share no padding. */
  static byte[] encode(long factor, int paddingBytes) {
    byte[] padding = new byte[paddingBytes];
    new Random(factor).nextBytes(padding);
    ByteString multiply = message(field(1, "x"), field(1, "k"), field(2, "y"), field(4, "Mul"));
    ByteString constant = message(field(2, INT64), field(7, factor), field(8, "k"));
    ByteString graph =
        message(
            field(1, multiply),
            field(2, "linear"),
            field(5, constant),
            field(11, vector("x")),
            field(12, vector("y")));
    return message(
            field(1, IR_VERSION),
            field(7, graph),
            field(8, field(2, OPERATOR_SET)),
            field(PADDING_FIELD, ByteString.copyFrom(padding)))
        .toByteArray();
  }

  private static ByteString vector(String name) {
    ByteString shape = field(1, field(2, "n"));
    ByteString tensor = message(field(1, INT64), field(2, shape));
    return message(field(1, name), field(2, field(1, tensor)));
  }

  private static ByteString message(ByteString... fields) {
    return ByteString.copyFrom(List.of(fields));
  }

  private static ByteString field(int number, String text) {
    return field(number, ByteString.copyFromUtf8(text));
  }

  private static ByteString field(int number, ByteString bytes) {
    return field(number, UnknownFieldSet.Field.newBuilder().addLengthDelimited(bytes));
  }

  private static ByteString field(int number, long value) {
    return field(number, UnknownFieldSet.Field.newBuilder().addVarint(value));
  }

  private static ByteString field(int number, UnknownFieldSet.Field.Builder value) {
    return UnknownFieldSet.newBuilder().addField(number, value.build()).build().toByteString();
  }
}
