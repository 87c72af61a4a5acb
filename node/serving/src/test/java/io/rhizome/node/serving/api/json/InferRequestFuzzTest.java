// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers {@link InferRequestReader} and its helpers. Bytes after a {@code #} are binary data. */
@Tag("slow")
class InferRequestFuzzTest {
  private static final int MAX_TENSOR_BYTES = 1 << 20;
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 200, Set.of(MalformedException.class, RefusedException.class));

  @Test
  void readsOrRefusesAnyBody() throws Exception {
    String texts =
        """
        {"id":"é","parameters":{"timeout":5000,"binary_data_output":true,"t":0.5,"s":"x"},
         "inputs":[{"data":["a","\\ud83d\\ude00"],"name":"text","shape":[2],"datatype":"BYTES"}],
         "outputs":[{"name":"y","parameters":{"binary_data":false}}],"other":[{"a":null}]}\
        """;
    List<byte[]> valid = new ArrayList<>(List.of(texts.getBytes(UTF_16), texts.getBytes(UTF_8)));
    valid.addAll(
        Fuzzer.utf8(
            """
            {"inputs":[{"name":"a","datatype":"FP32","shape":[2,2],"data":[[1,NaN],[3e2,-4.5]]},
             {"name":"b","datatype":"FP16","shape":[1],"data":["Infinity"]}]}\
            """,
            """
            {"inputs":[{"name":"a","datatype":"UINT64","shape":[2],"data":[1.0,1e19]},
             {"name":"b","datatype":"BOOL","shape":[],"data":[true]},
             {"name":"c","datatype":"INT8","shape":[1e0],"data":[-128]}]}\
            """,
            """
            {"inputs":[{"name":"a","datatype":"INT32","shape":[1],
             "parameters":{"binary_data_size":4}}]}#abc\
            """));
    Fuzzer.run(getClass(), InferRequestFuzzTest::fuzzerTestOneInput, 5_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    int mark = new String(input, ISO_8859_1).indexOf('#');
    int jsonBytes = mark < 0 ? input.length : mark;
    CONTRACT.parse(input, () -> InferRequestReader.timeoutMicros(input, 256));
    CONTRACT.parse(
        input,
        () ->
            InferRequestReader.readResponse(input, jsonBytes, MAX_TENSOR_BYTES, CallMemory.hold()));
    return CONTRACT
        .parse(
            input,
            () -> InferRequestReader.read(input, jsonBytes, MAX_TENSOR_BYTES, CallMemory.hold()))
        .isPresent();
  }
}
