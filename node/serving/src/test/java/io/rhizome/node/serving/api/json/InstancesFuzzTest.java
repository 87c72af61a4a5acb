// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers {@link InstancesReader}, for models of numbers, of files and of columns. */
@Tag("slow")
class InstancesFuzzTest {
  private static final int MAX_TENSOR_BYTES = 1 << 20;
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 200, Set.of(MalformedException.class, RefusedException.class));
  private static final List<List<TensorMetadata>> INPUTS =
      List.of(
          List.of(input("x", "FP32", -1L, 2L, 2L)),
          List.of(input("X", "FP64", -1L, 2L)),
          List.of(input("image", "BYTES", -1L)),
          List.of(input("age", "INT64", -1L, 1L), input("city", "BYTES", -1L, 1L)));

  @Test
  void readsOrRefusesAnyBody() throws Exception {
    Fuzzer.run(
        getClass(),
        InstancesFuzzTest::fuzzerTestOneInput,
        3_000,
        Fuzzer.utf8(
            "{\"instances\":[{\"debt\":true,\"id\":[{}],\"age\":null},[1,2]]}",
            "{\"instances\":[[[1,null],[3e2,-4.5]],[[0,NaN],[1,2]]],\"other\":{}}",
            "{\"instances\":[{\"b64\":\"SGk=\"},{\"data\":{\"b64\":\"AA==\"}},\"é\"]}",
            "{\"inputs\":[{\"age\":31,\"city\":[\"Oslo\"],\"unused\":[true]}]}"));
  }

  private static TensorMetadata input(String name, String datatype, Long... shape) {
    return TensorMetadata.newBuilder()
        .setName(name)
        .setDatatype(datatype)
        .addAllShape(List.of(shape))
        .build();
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    boolean accepted = false;
    for (List<TensorMetadata> inputs : INPUTS) {
      ModelMetadataResponse model = ModelMetadataResponse.newBuilder().addAllInputs(inputs).build();
      Map<String, String> parameters =
          inputs.get(0).getName().equals("X")
              ? Map.of("table", "{}", "columns", "[\"age\",\"debt\"]")
              : Map.of();
      accepted |=
          CONTRACT
              .parse(
                  input,
                  () ->
                      InstancesReader.read(
                          input, model, parameters, MAX_TENSOR_BYTES, CallMemory.hold()))
              .isPresent();
    }
    return accepted;
  }
}
