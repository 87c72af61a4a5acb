// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.steps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PayloadFieldsTest {
  private static TensorMetadata input(String name, Long... shape) {
    return TensorMetadata.newBuilder()
        .setName(name)
        .setDatatype("FP32")
        .addAllShape(List.of(shape))
        .build();
  }

  private static String request(String payload, List<String> fields, TensorMetadata... inputs)
      throws MalformedException {
    return new String(
        PayloadFields.toRequest(ByteString.copyFromUtf8(payload), fields, "m", List.of(inputs)),
        StandardCharsets.UTF_8);
  }

  @Test
  void listedFieldsFillTheOnlyInputInTheirOrder() throws Exception {
    assertThat(
            request("{\"a\":{\"x\":[1,2]},\"b.c\":3}", List.of("b.c", "a.x"), input("x", -1L, 3L)))
        .contains("\"shape\":[1,3],\"data\":[3,1,2]");
  }

  @Test
  void withoutAListEachInputIsTheFieldOfItsName() throws Exception {
    assertThat(request("{\"x\":[1,2],\"y\":3}", List.of(), input("x", -1L, -1L), input("y", 1L)))
        .contains("\"shape\":[1,2],\"data\":[1,2]", "\"shape\":[1],\"data\":[3]");
    assertThat(request("21.5", List.of(), input("x", -1L, 1L))).contains("\"data\":[21.5]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"y\":1}|no field 'x'",
        "{\"x\":null}|no field 'x'",
        "{\"x\":1} 2|not JSON",
        "''|empty"
      })
  void namesTheFaultOfAPayload(String payload, String fault) {
    assertThatThrownBy(() -> request(payload, List.of("x"), input("x", 1L)))
        .hasMessageContaining(fault);
  }
}
