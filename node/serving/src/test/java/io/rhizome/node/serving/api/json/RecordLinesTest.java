// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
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

  /** Returns each item of a table as its note and its price. */
  private static List<String> table(String text) throws Exception {
    RecordLines records = new RecordLines(model("note:BYTES[-1,1]", "price:FP64[-1,1]"), Map.of());
    List<String> items = new ArrayList<>();
    int number = 0;
    for (String line : text.lines().toList()) {
      ModelInferRequest item = records.readCsv(++number, line.getBytes(UTF_8), CallMemory.hold());
      if (item != null) {
        ByteBuffer price = item.getRawInputContents(1).asReadOnlyByteBuffer();
        items.add(
            item.getRawInputContents(0).substring(Integer.BYTES).toStringUtf8()
                + "="
                + price.order(ByteOrder.LITTLE_ENDIAN).getDouble());
      }
    }
    records.end();
    return items;
  }

  @Test
  void readsATableAsPeopleSaveIt() throws Exception {
    for (String text :
        List.of(
            "note,price\n5\" disk,1.5\n3\" disk,1234.5",
            "Prices, May;\n;\nNote;PRICE\n5\" disk;1,5\n;\nNote;PRICE\n3\" disk;1.234,5",
            "sep=|\nnote|price\n\"5\"\" disk\"|1.5\n3\" disk|1,234.5")) {
      assertThat(table(text)).as(text).containsExactly("5\" disk=1.5", "3\" disk=1234.5");
    }
  }

  @Test
  void skipsATitleThatIsNamedLikeAColumn() throws Exception {
    for (String title : List.of("Note,,\n", "Note\n", "Note;;\n\n", "May\nPrice,\n,\n")) {
      assertThat(table(title + "id,note,price\n7,a,1")).as(title).containsExactly("a=1.0");
    }
  }

  @Test
  void refusesAHeaderBelowLinesThatBecameItems() throws Exception {
    RecordLines lines = new RecordLines(model("text:BYTES[-1]"), Map.of());
    assertThat(lines.readCsv(1, "Text".getBytes(UTF_8), CallMemory.hold())).isNull();
    assertThat(lines.readCsv(2, "May, June".getBytes(UTF_8), CallMemory.hold())).isNotNull();

    assertThatThrownBy(() -> lines.readCsv(3, "id,text".getBytes(UTF_8), CallMemory.hold()))
        .hasMessageContaining("remove the title");
  }

  @Test
  void refusesARowThatLostACell() {
    assertThatThrownBy(() -> table("note,price,stock\na,7"))
        .hasMessageStartingWith("the row has 2 cells, but the header has 3");
  }

  @Test
  void refusesATableThatItCouldMisread() {
    assertThatThrownBy(() -> table("note;price\na;1,234"))
        .hasMessageStartingWith("price '1,234' may have decimals or thousands");
    assertThatThrownBy(() -> table("note\tprice\na\t1.234\nb\t1,5"))
        .hasMessageContaining("'1.234' above it is unclear");
    assertThatThrownBy(() -> table("note,price\na,b,1")).hasMessageStartingWith("has 3 cells");
    assertThatThrownBy(() -> table("a,1")).hasMessageContaining("columns [note, price]");
    assertThatThrownBy(() -> table("note,price,price")).hasMessageContaining("rename all but one");
  }

  @Test
  void aTablesOnlyColumnIsFoundByItsName() {
    byte[] body = "{\"instances\":[{\"income\":1}]}".getBytes(UTF_8);

    assertThatThrownBy(() ->
            InstancesReader.read(
                body, model("age:FP64[-1,1]"), Map.of("table", "{}"), 1024, CallMemory.hold()))
        .hasMessageContaining("[age]");
    assertThatThrownBy(() ->
            InstancesReader.read(
                body,
                model("X:FP64[-1,1]"),
                Map.of("table", "{}", "columns", "[\"age\"]"),
                1024,
                CallMemory.hold()))
        .hasMessageContaining("[age]");
  }
}
