// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class InferBodyTest {
  private static final int MAX_BYTES = 1 << 20;

  @Test
  void readsNestedAndFlatDataAlike() throws Exception {
    ModelInferRequest nested = read(input("FP32", "[2,2]", "[[1,2],[3,4.5]]")).request().build();
    ModelInferRequest flat = read(input("FP32", "[2,2]", "[1,2,3,4.5]")).request().build();

    assertThat(nested).isEqualTo(flat);
    assertThat(nested.getInputs(0).getShapeList()).containsExactly(2L, 2L);
    assertThat(nested.getRawInputContents(0)).isEqualTo(floats(1, 2, 3, 4.5f));
  }

  @Test
  void readsDataThatComesBeforeItsDatatype() throws Exception {
    ModelInferRequest request =
        read("{\"inputs\":[{\"data\":[[7],[8]],\"name\":\"é\",\"shape\":[2],\"datatype\":\"INT16\"}]}")
            .request()
            .build();

    assertThat(request.getRawInputContents(0))
        .isEqualTo(ByteString.copyFrom(new byte[] {7, 0, 8, 0}));
  }

  @Test
  void readsTheBoundaryValuesOfJsonDatatypes() throws Exception {
    assertThat(raw("BOOL", "true")).containsExactly(1);
    assertThat(raw("INT8", "-128")).containsExactly(-128);
    assertThat(raw("UINT8", "255")).containsExactly(-1);
    assertThat(raw("UINT16", "65535")).containsExactly(-1, -1);
    assertThat(raw("INT32", "-2147483648")).containsExactly(0, 0, 0, -128);
    assertThat(raw("UINT32", "4294967295")).containsExactly(-1, -1, -1, -1);
    assertThat(raw("INT64", "-1")).containsExactly(-1, -1, -1, -1, -1, -1, -1, -1);
    assertThat(raw("UINT64", "18446744073709551615"))
        .containsExactly(-1, -1, -1, -1, -1, -1, -1, -1);
    assertThat(raw("FP64", "2")).containsExactly(0, 0, 0, 0, 0, 0, 0, 64);
    assertThat(raw("BYTES", "\"ab\"")).containsExactly(2, 0, 0, 0, 97, 98);
  }

  @Test
  void everyErrorNamesTheInvalidField() {
    assertComplaint("", "the request is empty");
    assertComplaint("[]", "neither a JSON object nor an image or recording");
    assertComplaint("{\"inputs\":[}", "malformed");
    assertComplaint("{}", "inputs is missing");
    assertComplaint("{\"id\":7}", "id must be a string");
    assertComplaint(input("FP99", "[1]", "[1]"), "inputs[0].datatype", "FP99");
    assertComplaint(input("FP32", "[2]", "[1]"), "inputs[0].data has 1 elements");
    assertComplaint(input("FP32", "[-1]", "[1]"), "inputs[0].shape");
    assertComplaint(input("FP32", "[1]", "[\"x\"]"), "inputs[0].data[0]", "'x'");
    assertComplaint(input("FP32", "[1]", "[1e99]"), "inputs[0].data[0]");
    assertComplaint(input("INT8", "[1]", "[128]"), "inputs[0].data[0]", "-128 to 127");
    assertComplaint(input("INT8", "[1]", "7"), "inputs[0].data must be a list");
    assertComplaint("{\"inputs\":[{\"name\":\"x\"}]}", "inputs[0].datatype is missing");
    assertComplaint("{\"parameters\":{\"timeout\":-1}}", "parameters.timeout");
    assertComplaint("{\"parameters\":{\"a\":[]}}", "parameters.a");
    assertComplaint("{\"parameters\":{\"timeout\":\"30s\"}}", "parameters.timeout");
    assertComplaint("{\"inputs\":[],\"inputs\":[]}", "the field 'inputs' twice");
    assertComplaint(
        "{\"inputs\":[{\"data\":[1],\"data\":[2]}]}", "inputs[0] has the field 'data' twice");
    assertComplaint(
        input("FP32", "[1]", "[1]") + "\n" + input("FP32", "[1]", "[2]"), "goes on after its end");
  }

  @Test
  void takesNullForAFieldThatIsLeftOut() throws Exception {
    InferBody body =
        read(
            "{\"id\":null,\"parameters\":{\"timeout\":null},\"outputs\":null,\"inputs\":"
                + "[{\"name\":\"x\",\"datatype\":\"UINT8\",\"shape\":[1],\"parameters\":null,"
                + "\"data\":[5]}]}");

    assertThat(body.request().build())
        .isEqualTo(read(input("UINT8", "[1]", "[5]")).request().build());
    assertComplaint("{\"inputs\":null}", "inputs is missing");
  }

  @Test
  void nestedListsMayMergeDimensionsButMustFitTheShape() throws Exception {
    for (String lists :
        List.of("[1,2,3,4]", "[[1,2],[3,4]]", "[[1,2,3,4]]", "[[[1],[2]],[[3],[4]]]")) {
      assertThat(read(input("UINT8", "[2,1,2]", lists)).request().getRawInputContents(0))
          .as(lists)
          .isEqualTo(ByteString.copyFrom(new byte[] {1, 2, 3, 4}));
    }
    assertComplaint(
        input("FP32", "[2,3]", "[[1,2],[3,4],[5,6]]"), "of the shape [3, 2]", "shape is [2, 3]");
    assertComplaint(input("FP32", "[4]", "[[1,2],[3],[4]]"), "differ in length or depth");
    assertComplaint(input("FP32", "[3]", "[[1,2],3]"), "differ in length or depth");
    assertComplaint(input("FP32", "[3]", "[1,[2,3]]"), "differ in length or depth");
    assertComplaint(input("FP32", "[1]", "[".repeat(65) + "1" + "]".repeat(65)), "depth");
  }

  @Test
  void readsEmptyTensors() throws Exception {
    for (String data : List.of("[]", "[[],[]]")) {
      ModelInferRequest request = read(input("FP32", "[2,0]", data)).request().build();
      assertThat(request.getRawInputContents(0)).isEmpty();
      assertThat(request.getInputs(0).getShapeList()).containsExactly(2L, 0L);
    }
  }

  @Test
  void takesBinaryTensorsInTheOrderOfTheInputs() throws Exception {
    String json =
        "{\"parameters\":{\"binary_data_output\":true,\"timeout\":1500},"
            + "\"inputs\":["
            + binary("a", 1)
            + ","
            + binary("b", 2)
            + "],\"outputs\":[{\"name\":\"y\",\"parameters\":{\"binary_data\":false}}]}";

    InferBody body = read(json, 1, 2, 3);

    assertThat(body.request().getRawInputContents(0).toByteArray()).containsExactly(1);
    assertThat(body.request().getRawInputContents(1).toByteArray()).containsExactly(2, 3);
    assertThat(body.outputs().binary("x")).isTrue();
    assertThat(body.outputs().binary("y")).isFalse();
    assertThat(body.timeoutMicros()).isEqualTo(1500);
  }

  @Test
  void refusesBinarySizesThatDoNotFitTheBody() {
    String one = "{\"inputs\":[" + binary("a", 2) + "]}";
    assertThatThrownBy(() -> read(one, 1)).hasMessageContaining("inputs[0].parameters.binary_data");
    assertThatThrownBy(() -> read(one, 1, 2, 3)).hasMessageContaining("binary_data_size");
  }

  @Test
  void refusesDataThatGrowsBeyondTheLimit() {
    String many = "[" + "1,".repeat(100) + "1]";
    byte[] large = input("FP64", "[101]", many).getBytes(StandardCharsets.UTF_8);
    assertThatThrownBy(() -> InferRequestReader.read(large, large.length, 512, memory()))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("inputs[0].data");
  }

  @Test
  void writesOutputsAsJsonOrBinaryAsAsked() throws Exception {
    ModelInferResponse response =
        ModelInferResponse.newBuilder()
            .setModelName("m")
            .setModelVersion("3")
            .addOutputs(output("a"))
            .addOutputs(output("b"))
            .addRawOutputContents(floats(0.5f))
            .addRawOutputContents(floats(2))
            .build();
    TreeMap<String, Boolean> byName = new TreeMap<>();
    byName.put("b", true);

    InferResponseWriter.Body body =
        InferResponseWriter.write(response, new OutputForms(false, byName));

    assertThat(new String(body.bytes(), 0, body.jsonBytes(), StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"model_name\":\"m\",\"model_version\":\"3\",\"outputs\":["
                + "{\"name\":\"a\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[0.5]},"
                + "{\"name\":\"b\",\"datatype\":\"FP32\",\"shape\":[1],"
                + "\"parameters\":{\"binary_data_size\":4}}]}");
    assertThat(ByteString.copyFrom(body.bytes()).substring(body.jsonBytes())).isEqualTo(floats(2));
  }

  @Test
  void writesALongStringInPiecesAsItIs() throws Exception {
    String text = "aä\"\\\u0001€😀\n".repeat(20_000);
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    ByteBuffer raw =
        ByteBuffer.allocate(2 * Integer.BYTES + utf8.length + 1).order(ByteOrder.LITTLE_ENDIAN);
    raw.putInt(utf8.length).put(utf8).putInt(1).put((byte) 'b');
    ModelInferResponse response =
        ModelInferResponse.newBuilder()
            .addOutputs(output("s").toBuilder().setDatatype("BYTES"))
            .addRawOutputContents(ByteString.copyFrom(raw.flip()))
            .build();
    InferResponseWriter writer =
        new InferResponseWriter(response, new OutputForms(false, new TreeMap<>()));
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (byte[] piece = writer.next(); piece.length > 0; piece = writer.next()) {
      assertThat(piece.length).isLessThan(4 * InferResponseWriter.PIECE_BYTES);
      body.writeBytes(piece);
    }

    JsonNode data = new ObjectMapper().readTree(body.toByteArray()).at("/outputs/0/data");
    assertThat(data).hasSize(2);
    assertThat(data.get(0).asText()).isEqualTo(text);
    assertThat(data.get(1).asText()).isEqualTo("b");
  }

  @Test
  void refusesLongFieldNamesWhichTheParserWouldKeepForLaterRequests() {
    assertThatThrownBy(() -> read("{\"" + "n".repeat(2_000) + "\":1}"))
        .hasMessageContaining("Name length")
        .hasMessageContaining("1024");
  }

  @Test
  void boundsTheParametersOfAllTensorsTogether() {
    String parameters =
        IntStream.range(0, 256).mapToObj(i -> "\"" + i + "\":1").collect(Collectors.joining(","));
    String output = "{\"name\":\"y\",\"parameters\":{" + parameters + "}}";
    String outputs = String.join(",", Collections.nCopies(65, output));
    assertThatThrownBy(() -> read("{\"outputs\":[" + outputs + "]}"))
        .hasMessage("outputs[64].parameters: a request has at most 16384 parameters in all");
  }

  @Test
  void quotesOnlyTheStartOfAWrongDimension() {
    assertThatThrownBy(() -> read(input("FP32", "[\"" + "x".repeat(9_000) + "\"]", "[1]")))
        .hasMessageEndingWith("not of the text '" + "x".repeat(60) + "...'");
  }

  private static ModelInferResponse.InferOutputTensor output(String name) {
    return ModelInferResponse.InferOutputTensor.newBuilder()
        .setName(name)
        .setDatatype("FP32")
        .addShape(1)
        .build();
  }

  private static byte[] raw(String datatype, String value) throws Exception {
    return read(input(datatype, "[1]", "[" + value + "]"))
        .request()
        .getRawInputContents(0)
        .toByteArray();
  }

  private static void assertComplaint(String json, String... words) {
    assertThatThrownBy(() -> read(json))
        .as(json)
        .isInstanceOf(MalformedException.class)
        .hasMessageContainingAll(words);
  }

  private static String input(String datatype, String shape, String data) {
    return "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"%s\",\"shape\":%s,\"data\":%s}]}"
        .formatted(datatype, shape, data);
  }

  private static String binary(String name, int bytes) {
    return "{\"name\":\"%s\",\"datatype\":\"UINT8\",\"shape\":[%d],\"parameters\":{\"binary_data_size\":%d}}"
        .formatted(name, bytes, bytes);
  }

  private static InferBody read(String json, int... binary) throws Exception {
    byte[] text = json.getBytes(StandardCharsets.UTF_8);
    ByteBuffer body = ByteBuffer.allocate(text.length + binary.length).put(text);
    for (int b : binary) {
      body.put((byte) b);
    }
    return InferRequestReader.read(body.array(), text.length, MAX_BYTES, memory());
  }

  private static InFlightBytes.Hold memory() {
    return new InFlightBytes(MAX_BYTES, System::nanoTime).hold();
  }

  private static ByteString floats(float... values) {
    ByteBuffer raw =
        ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (float value : values) {
      raw.putFloat(value);
    }
    return ByteString.copyFrom(raw.flip());
  }
}
