// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class InferMessageFuzzTest {
  private static final int MAX_TENSOR_BYTES = 1 << 20;
  private static final ParserContract CONTRACT =
      new ParserContract(256 << 10, 1_000, Set.of(MalformedException.class));

  /** A field that makes a message count as large. */
  private static final ByteString PADDING =
      ModelInferRequest.newBuilder()
          .setId("x".repeat(ParserThreads.SMALL_BYTES))
          .build()
          .toByteString();

  @Test
  void parsesOrRefusesAnyMessage() throws Exception {
    InferTensorContents.Builder texts =
        InferTensorContents.newBuilder().addBytesContents(ByteString.copyFromUtf8("ab"));
    ModelInferRequest.Builder typed =
        ModelInferRequest.newBuilder()
            .addInputs(
                input("INT8").setContents(InferTensorContents.newBuilder().addIntContents(-3)))
            .addInputs(
                input("FP32").setContents(InferTensorContents.newBuilder().addFp32Contents(1)))
            .addInputs(input("BYTES").setContents(texts));
    ModelInferRequest.Builder raw =
        ModelInferRequest.newBuilder()
            .addInputs(input("INT16"))
            .addRawInputContents(ByteString.copyFromUtf8("ab"));
    List<byte[]> valid = List.of(typed.build().toByteArray(), raw.build().toByteArray());
    Fuzzer.run(getClass(), InferMessageFuzzTest::fuzzerTestOneInput, 2_000, valid);
  }

  /** Contents in two fields are read as a stream, whose decoder does not check for overflow. */
  @Test
  void refusesALengthWhoseEndOverflows() {
    ByteString padding = ByteString.fromHex("1001".repeat(200));
    for (String datatype : List.of("INT32", "BYTES")) {
      // The tags of packed numbers, of a string, and of an unknown field.
      for (String tag : List.of("12", "42", "7a")) {
        ByteString huge = ByteString.fromHex(tag + "ffffffff07").concat(padding);
        ByteString input =
            input(datatype).build().toByteString().concat(field(5, padding)).concat(field(5, huge));
        assertThat(parses(PADDING.concat(field(5, input)).toByteArray())).isFalse();
      }
    }
  }

  private static ByteString field(int number, ByteString content) {
    UnknownFieldSet.Field field =
        UnknownFieldSet.Field.newBuilder().addLengthDelimited(content).build();
    return UnknownFieldSet.newBuilder().addField(number, field).build().toByteString();
  }

  /** Small and large messages take different paths, so each input takes both. */
  public static boolean fuzzerTestOneInput(byte[] input) {
    byte[] large = PADDING.concat(ByteString.copyFrom(input)).toByteArray();
    return Stream.of(input, large).filter(InferMessageFuzzTest::parses).count() == 2;
  }

  private static boolean parses(byte[] message) {
    return CONTRACT
        .parse(message, () -> InferMessage.parse(message).toRaw(MAX_TENSOR_BYTES))
        .isPresent();
  }

  private static ModelInferRequest.InferInputTensor.Builder input(String datatype) {
    return ModelInferRequest.InferInputTensor.newBuilder()
        .setName("x")
        .setDatatype(datatype)
        .addShape(1);
  }
}
