// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Datatype;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests that accepted JSON values of every datatype survive a round trip. */
class TensorValuesTest {
  private static final Set<Datatype> WHOLE = EnumSet.range(Datatype.UINT8, Datatype.INT64);
  private static final Set<Datatype> REAL = EnumSet.range(Datatype.FP16, Datatype.FP64);

  @Test
  void wholeNumbersMayBeWrittenWithAPointOrAnExponent() throws Exception {
    for (Datatype type : WHOLE) {
      assertThat(echo(type, "[1.0, 1e2, -0.0, 12.50e1, 0e99999]"))
          .as(type.name())
          .hasToString("[1,100,0,125,0]");
    }
    assertThat(echo(Datatype.INT64, "[9007199254740993.0, -9.223372036854775808e18]"))
        .hasToString("[9007199254740993,-9223372036854775808]");
    assertThat(echo(Datatype.UINT64, "[1.8446744073709551615e19]"))
        .hasToString("[18446744073709551615]");
  }

  @Test
  void rejectsNonIntegersAndIntegersOutOfRange() {
    for (Datatype type : WHOLE) {
      for (String value :
          List.of(
              "1.5",
              "1e20",
              "1e999999999",
              "1e-999999999",
              "-1e19",
              "NaN",
              "Infinity",
              "\"1\"",
              "true",
              "null",
              "{}",
              "123456789012345678901234567890")) {
        assertRefused(type, value);
      }
    }
    assertRefused(Datatype.INT8, "-129");
    assertRefused(Datatype.UINT8, "256");
    assertRefused(Datatype.INT16, "32768");
    assertRefused(Datatype.UINT16, "-1");
    assertRefused(Datatype.INT32, "2147483648.0");
    assertRefused(Datatype.UINT32, "4294967296");
    assertRefused(Datatype.INT64, "9223372036854775808");
    assertRefused(Datatype.UINT64, "18446744073709551616");
  }

  @Test
  void acceptsNanAndInfinitiesBareOrQuoted() throws Exception {
    for (Datatype type : REAL) {
      JsonNode bare = echo(type, "[NaN, Infinity, -Infinity, 0.5]");

      assertThat(bare).as(type.name()).hasToString("[\"NaN\",\"Infinity\",\"-Infinity\",0.5]");
      assertThat(echo(type, bare.toString())).isEqualTo(bare);
    }
  }

  @Test
  void takesNullAsAMissingNumber() throws Exception {
    for (Datatype type : REAL) {
      assertThat(echo(type, "[null, 0.5]")).as(type.name()).hasToString("[\"NaN\",0.5]");
    }
  }

  @Test
  void rejectsNonNumbersAndNumbersOutOfRange() {
    for (Datatype type : REAL) {
      for (String value : List.of("1e999", "-1e999", "\"1.5\"", "\"inf\"", "true", "{}")) {
        assertRefused(type, value);
      }
    }
    assertRefused(Datatype.FP16, "65520");
    assertRefused(Datatype.BF16, "3.4e38");
    assertRefused(Datatype.FP32, "-3.5e38");
  }

  @Test
  void roundsRealNumbersToTheNearest() throws Exception {
    assertThat(echo(Datatype.FP16, "[3.0001, 65519, 1e-9, 2049]"))
        .hasToString("[3.0,65504.0,0.0,2048.0]");
    assertThat(echo(Datatype.BF16, "[3.01, 257]")).hasToString("[3.015625,256.0]");
    assertThat(echo(Datatype.FP32, "[0.1, 16777217, 1e-60]")).hasToString("[0.1,1.6777216E7,0.0]");
  }

  @Test
  void roundsNumbersNextToATieAsJavaDoes() throws Exception {
    for (String number :
        List.of(
            "1.00000017881393432617187499",
            "1.000000178813934326171875",
            "7.038531e-26",
            "9007199254740993.0",
            "9007199254740993.000000000000000000001",
            "2.2250738585072011e-308",
            "7.1e-46")) {
      assertThat(Float.parseFloat(echo(Datatype.FP32, "[" + number + "]").get(0).asText()))
          .as(number)
          .isEqualTo(Float.parseFloat(number));
      assertThat(echo(Datatype.FP64, "[" + number + "]").get(0).asDouble())
          .as(number)
          .isEqualTo(Double.parseDouble(number));
    }
  }

  @Test
  void rejectsUnpairedSurrogates() throws Exception {
    assertThat(echo(Datatype.BYTES, "[\"a\\u0000ß😀\", \"\\ud83d\\ude00\", \"\"]"))
        .hasToString("[\"a\\u0000ß😀\",\"😀\",\"\"]");
    assertRefused(Datatype.BYTES, "\"\\ud83d\"");
    assertRefused(Datatype.BYTES, "\"\\ude00\\ud83d\"");
    assertRefused(Datatype.BYTES, "7");
  }

  @Test
  void every16BitFloatRoundTrips() {
    for (SmallFloat format : SmallFloat.values()) {
      for (int bits = 0; bits <= 0xffff; bits++) {
        float value = format.decode((short) bits);
        short back = format.encode(value);
        if (Float.isNaN(value)) {
          assertThat(format.decode(back)).isNaN();
        } else {
          assertThat(back).as("%s %x", format, bits).isEqualTo((short) bits);
        }
      }
    }
  }

  @Test
  void roundsTiesToEven() {
    assertThat(SmallFloat.FP16.encode(1 + 0x1p-11)).isEqualTo((short) 0x3c00);
    assertThat(SmallFloat.FP16.encode(1 + 3 * 0x1p-11)).isEqualTo((short) 0x3c02);
    assertThat(SmallFloat.FP16.encode(1 + 0x1p-11 + 0x1p-40)).isEqualTo((short) 0x3c01);
    assertThat(SmallFloat.FP16.encode(0x1p-25)).isEqualTo((short) 0);
    assertThat(SmallFloat.FP16.encode(-0x1.8p-25)).isEqualTo((short) 0x8001);
  }

  private static void assertRefused(Datatype type, String value) {
    assertThatThrownBy(() -> echo(type, "[" + value + "]"))
        .as("%s as %s", value, type)
        .isInstanceOf(MalformedException.class)
        .hasMessageStartingWith("inputs[0].data[0] must be")
        .hasMessageContaining(type.name());
  }

  /** Parses data as a request and returns it as written in a response. */
  private static JsonNode echo(Datatype type, String data) throws Exception {
    int count = new ObjectMapper().readTree(data.replaceAll("-?(NaN|Infinity)", "0")).size();
    byte[] json =
        "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"%s\",\"shape\":[%d],\"data\":%s}]}"
            .formatted(type, count, data)
            .getBytes(StandardCharsets.UTF_8);
    ByteString raw =
        InferRequestReader.read(
                json, json.length, 1 << 20, new InFlightBytes(1 << 20, System::nanoTime).hold())
            .request()
            .getRawInputContents(0);
    ModelInferResponse.Builder answer = ModelInferResponse.newBuilder().addRawOutputContents(raw);
    answer.addOutputsBuilder().setName("x").setDatatype(type.name()).addShape(count);
    byte[] written =
        InferResponseWriter.write(answer.build(), new OutputForms(false, new TreeMap<>())).bytes();
    return new ObjectMapper().readTree(written).at("/outputs/0/data");
  }
}
