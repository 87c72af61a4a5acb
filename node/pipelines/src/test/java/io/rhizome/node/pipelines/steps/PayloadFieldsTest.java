// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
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
        "{\"x\":null}|field 'x' is null",
        "{\"x\":\"21,5\"}|field 'x' is '21,5'",
        "{\"x\":\"unavailable\"}|needs a number",
        "{\"x\":{\"v\":1}}|is an object",
        "{\"x\":1,\"x\":2}|two fields of one name",
        "{\"x\":1} 2|not JSON",
        "''|empty"
      })
  void namesTheFaultOfAPayload(String payload, String fault) {
    assertThatThrownBy(() -> request(payload, List.of("x"), input("x", 1L)))
        .hasMessageContaining(fault);
  }

  private static String request(String payload, String fields, String shape)
      throws MalformedException {
    return request(
        payload.replace('`', '"'),
        List.of(fields.split(" ")),
        input("x", Stream.of(shape.split(" ")).map(Long::valueOf).toArray(Long[]::new)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{`a`:` 21.5`,`b`:true,`c`:`OFF`}|a b c|-1 3|[1,3]|[21.5,1,0]",
        "{`a`:[1,4,7],`b`:[2,5,8],`c`:[3,6,9]}|a b c|-1 3|[3,3]|[1,2,3,4,5,6,7,8,9]",
        "[{`a`:1,`b`:2},{`b`:4,`a`:3}]|a b|-1 2|[2,2]|[1,2,3,4]",
        "{`r`:[{`a`:1,`b`:[2,3]},{`a`:4,`b`:[5,6]}]}|r.a r.b|-1 3|[2,3]|[1,2,3,4,5,6]",
        "[{`a`:1,`b`:2},{`a`:3,`b`:4},{`a`:5,`b`:6}]|a b|1 -1 2|[1,3,2]|[1,2,3,4,5,6]",
        "[{`a`:1,`b`:2},{`a`:3,`b`:4},{`a`:5,`b`:6}]|a b|-1 -1|[3,2]|[1,2,3,4,5,6]",
        "{`a`:[1,2,3],`b`:[4,5,6]}|a b|-1 6|[1,6]|[1,2,3,4,5,6]",
        "{`a`:[1,2,3],`b`:[4,5,6]}|a b|1 2 -1|[1,2,3]|[1,2,3,4,5,6]",
        "{`a`:[[1,2],[3,4]]}|a|-1 2|[2,2]|[1,2,3,4]",
        "{`a`:[7,8],`switch:0`:{`on`:false}}|a.1 switch:0.on|2|[2]|[8,0]"
      })
  void readsPayloadsAsDevicesSendThem(
      String payload, String fields, String declared, String shape, String data) throws Exception {
    assertThat(request(payload, fields, declared))
        .contains("\"shape\":" + shape + ",\"data\":" + data);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{`a`:[1,2],`b`:[3,4,5,6]}|a b|-1 3",
        "{`a`:[1,2,3],`b`:[4,5,6]}|a b|-1 3",
        "{`a`:[1,2],`b`:[3,4]}|a b|1 2 2",
        "{`a`:[[1,2],[3,4],[5,6]]}|a|-1 3",
        "[{`a`:1,`b`:2},{`a`:3,`b`:4},{`a`:5,`b`:6}]|a b|-1 3",
        "[{`a`:[1,2]},{`a`:[3]},{`a`:[4,5,6]}]|a|-1 2"
      })
  void refusesWhatItWouldHaveToGuess(String payload, String fields, String declared) {
    assertThatThrownBy(() -> request(payload, fields, declared))
        .hasMessageContaining("do not fit input");
  }

  @Test
  void readsABareSwitchAndTheEndOfACString() throws Exception {
    assertThat(request("ON", List.of(), input("x", 1L))).contains("\"data\":[1]");
    assertThat(request("{\"x\":2}\0", List.of(), input("x", 1L))).contains("\"data\":[2]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "online|FOREIGN",
        "[{`id`:1}]|FOREIGN",
        "{`a`:1}|DOUBTFUL",
        "{`a`:1,`b`:null}|FAULTY",
        "[{`a`:1,`b`:2},{`a`:1}]|FAULTY"
      })
  void tellsAnotherDevicesMessageFromABadReading(String payload, PayloadFields.Fit fit) {
    assertThatThrownBy(() -> request(payload, "a b", "-1 2"))
        .satisfies(error ->
            assertThat(PayloadFields.Fit.of(ApiErrors.of(error).reasons())).isEqualTo(fit));
  }
}
