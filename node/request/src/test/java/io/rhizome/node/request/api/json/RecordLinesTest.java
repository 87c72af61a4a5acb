// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.api.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.request.api.ServedModels;
import io.rhizome.store.TensorSpec;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RecordLinesTest {
  private static ModelMetadataResponse model(String... inputs) {
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder();
    for (String input : inputs) {
      model.addInputs(ServedModels.describe(TensorSpec.parse(input)));
    }
    return model.build();
  }

  @Test
  void takesTheModelsFieldsAndTheIdOfAnObject() throws Exception {
    RecordLines lines = new RecordLines(model("text:BYTES[-1]"), Map.of());
    ModelInferRequest item =
        lines.readObject(
            "{\"id\":7,\"stars\":1,\"text\":\"a\"}".getBytes(UTF_8), CallMemory.hold());

    assertThat(item.getId()).isEqualTo("7");
    assertThat(item.getRawInputContents(0).toStringUtf8()).isEqualTo("\1\0\0\0a");
    assertThatThrownBy(() -> lines.readObject("{\"txt\":\"a\"}".getBytes(UTF_8), CallMemory.hold()))
        .hasMessageContaining("[text]");
  }

  @Test
  void readsARowOfSeveralLinesWithALongId() throws Exception {
    RecordLines lines = new RecordLines(model("note:BYTES[-1,1]", "article:INT64[-1,1]"), Map.of());
    assertThat(lines.readCsv(1, "article,note\r".getBytes(UTF_8), CallMemory.hold())).isNull();
    assertThat(lines.readCsv(2, "1152921504606846977,\"a,".getBytes(UTF_8), CallMemory.hold()))
        .isNull();
    assertThatThrownBy(lines::end).hasMessageContaining("quoted cell");

    ModelInferRequest item =
        Objects.requireNonNull(lines.readCsv(4, "b\"\r".getBytes(UTF_8), CallMemory.hold()));

    assertThat(item.getRawInputContents(0).toStringUtf8()).endsWith("a,\n\nb");
    assertThat(
            item.getRawInputContents(1)
                .asReadOnlyByteBuffer()
                .order(ByteOrder.LITTLE_ENDIAN)
                .getLong())
        .isEqualTo((1L << 60) + 1);
  }

  @Test
  void aTablesOnlyColumnIsFoundByItsName() {
    byte[] body = "{\"instances\":[{\"income\":1}]}".getBytes(UTF_8);

    assertThatThrownBy(
            () ->
                InstancesReader.read(
                    body, model("age:FP64[-1,1]"), Map.of("table", "{}"), 1024, CallMemory.hold()))
        .hasMessageContaining("[age]");
    assertThatThrownBy(
            () ->
                InstancesReader.read(
                    body,
                    model("X:FP64[-1,1]"),
                    Map.of("table", "{}", "columns", "[\"age\"]"),
                    1024,
                    CallMemory.hold()))
        .hasMessageContaining("[age]");
  }
}
