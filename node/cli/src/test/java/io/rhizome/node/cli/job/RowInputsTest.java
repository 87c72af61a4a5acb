// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowInputsTest {
  @TempDir Path dir;
  private final List<String> warnings = new ArrayList<>();
  private boolean takesImages;

  private List<ModelInferRequest> items(String table, String inputs, String... names)
      throws IOException {
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder().setName("trees");
    Stream.of(inputs.split(" "))
        .filter(input -> !input.isEmpty())
        .map(TensorSpec::parse)
        .forEach(spec ->
            model
                .addInputsBuilder()
                .setName(spec.name())
                .setDatatype(spec.datatype().name())
                .addAllShape(spec.shape()));
    String file = Files.writeString(dir.resolve("in.csv"), table).toString();
    List<ModelInferRequest> all = new ArrayList<>();
    try (JobInput input =
            JobInputs.open(
                file,
                "",
                () ->
                    new ModelColumns(
                        List.of(names), Map.of("town", Set.of("San José", "Oslo")), takesImages),
                InputStream.nullInputStream(),
                model::build,
                warnings::add);
        JobInput.Items items = input.from(0)) {
      for (ModelInferRequest item = items.next(); item != null; item = items.next()) {
        all.add(item);
      }
    }
    return all;
  }

  private static ByteBuffer data(ModelInferRequest row, int input) {
    return row.getRawInputContents(input)
        .asReadOnlyByteBuffer()
        .slice()
        .order(ByteOrder.LITTLE_ENDIAN);
  }

  private String matrix(String table, String... names) throws IOException {
    return items(table, "X:FP32[-1,2]", names).stream()
        .map(item -> List.of(data(item, 0).getFloat(0), data(item, 0).getFloat(Float.BYTES)))
        .toList()
        .toString();
  }

  @Test
  void takesTheModelsColumnsByName() throws IOException {
    assertThat(matrix("id,b,a b\nx,1.5,2\ny,,True\n", "a_b", "b"))
        .isEqualTo("[[2.0, 1.5], [1.0, NaN]]");
  }

  @Test
  void takesAllColumnsWithOrWithoutAHeader() throws IOException {
    assertThat(matrix("a,b\n1,2\n")).isEqualTo("[[1.0, 2.0]]");
    assertThat(matrix("1,2\n3,4\n")).isEqualTo("[[1.0, 2.0], [3.0, 4.0]]");
    assertThat(matrix("1,5;2,5\n3;4\n")).isEqualTo("[[1.5, 2.5], [3.0, 4.0]]");
  }

  @Test
  void readsATableAsASpreadsheetSavesIt() throws IOException {
    assertThat(matrix("Customers;\n\nB;A\n1e-300;2E+001\n", "a", "b")).isEqualTo("[[20.0, 0.0]]");
    assertThat(items("id,Age\n1,2\n", "age:FP32[-1,1]")).hasSize(1);
    assertThat(matrix("a,A\n1,2\n", "A", "a")).isEqualTo("[[2.0, 1.0]]");
    assertThat(matrix("1,\n2,3\n")).isEqualTo("[[1.0, NaN], [2.0, 3.0]]");
  }

  @Test
  void losesNoRowToAHeaderAndScoresNoHeader() throws IOException {
    assertThat(matrix("NA,true\n3,4\n")).isEqualTo("[[NaN, 1.0], [3.0, 4.0]]");
    assertThatThrownBy(() -> items("0,1,2\n3,4,5\n", "X:FP32[-1,3]"))
        .hasMessageContaining("the header that pandas writes");
  }

  @Test
  void warnsIfOnlyTheFileGivesTheOrderOfTheColumns() throws IOException {
    matrix("b,a\n1,2\n", "a", "b");
    items("b,a\n1,2\n", "a:FP32[-1,1] b:FP32[-1,1]");
    assertThat(warnings).isEmpty();

    matrix("b,a\n1,2\n");

    assertThat(warnings).singleElement().asString().contains("in the file's order", "--columns");
  }

  @Test
  void warnsOnceOfATextColumnWhoseCellsLookMissing() throws IOException {
    items("plan,age\n,NA\nNA,1\nNA,2\n", "age:FP64[-1,1] plan:BYTES[-1,1]");

    assertThat(warnings).singleElement().asString().contains("in.csv:3: column 'plan'", "'NA'");
  }

  @Test
  void givesEachInputItsColumn() throws IOException {
    ModelInferRequest row = items("city,age\nOslo,31\n", "age:FP64[-1,1] city:BYTES[-1,1]").get(0);

    assertThat(row.getInputs(0).getShapeList()).containsExactly(1L, 1L);
    assertThat(data(row, 0).getDouble()).isEqualTo(31);
    assertThat(row.getRawInputContents(1).toStringUtf8()).isEqualTo("\4\0\0\0Oslo");
  }

  @Test
  void keepsAllDigitsOfALongId() throws IOException {
    ModelInferRequest row = items("a\n1152921504606846977\n", "a:INT64[-1,1]").get(0);

    assertThat(data(row, 0).getLong()).isEqualTo((1L << 60) + 1);
  }

  @Test
  void readsAnUnclearNumberAsTheRestOfTheFileShows() throws IOException {
    assertThat(matrix("a;b\n1.234;-1,234\n0;-0,125\n"))
        .isEqualTo("[[1234.0, -1.234], [0.0, -0.125]]");
    assertThat(matrix("a;b\n1.234;-1,234\n0;1000.125\n"))
        .isEqualTo("[[1.234, -1234.0], [0.0, 1000.125]]");
  }

  @Test
  void refusesAnUnclearNumberWhenTheTableIsOpened() throws IOException {
    Path file = Files.writeString(dir.resolve("in.csv"), "a;b\n1.234;2.5\n0;2,5\n");
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder();
    model.addInputsBuilder().setName("X").setDatatype("FP64").addShape(-1).addShape(2);

    assertThatThrownBy(() ->
            JobInputs.open(
                file.toString(), "", InputStream.nullInputStream(), model::build, warnings::add))
        .hasMessageContaining("in.csv:2: column 'a': '1.234' may have decimals or thousands");
  }

  @Test
  void namesWhatDoesNotFitBeforeAnythingIsSent() {
    assertThatThrownBy(() -> matrix("city,a,b\nOslo,1,2\n```\n", "a", "b"))
        .hasMessageContaining("in.csv:3: is the end of a code block");
    assertThatThrownBy(() -> matrix("id,a,b\n1,2,3\n"))
        .hasMessageContaining("has 3 columns")
        .hasMessageContaining("--columns");
    assertThatThrownBy(() -> matrix("a,b\n1,2\n", "a", "c"))
        .hasMessageContaining("column named 'c'");
    assertThatThrownBy(() -> matrix("a,b\n1,2\n3,many\n"))
        .hasMessageContaining("in.csv:3: column 'b': 'many'");
    assertThatThrownBy(() -> items("a\n1.5\n", "a:INT64[-1,1]"))
        .hasMessageContaining("not a whole number");
  }

  @Test
  void countsUnknownCategoriesAndNamesTheOneThatIsResembled() throws IOException {
    items("town,age\nOslo,1\nSAN JOSÉ,2\nTotal,3\n", "age:FP64[-1,1] town:BYTES[-1,1]");
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains("in.csv:3: column 'town'", "resembles 'San José'")
        .endsWith(": 2");
  }

  @Test
  void sendsNamedColumnsToAServerThatDeclaresNoInputs() throws IOException {
    ModelInferRequest row = items("id,city,age\n1,Oslo,31\n", "", "age", "city").get(0);
    assertThat(row.getInputsList())
        .map(input -> input.getName() + ":" + input.getDatatype())
        .containsExactly("age:FP64", "city:BYTES");
    assertThat(row.getParametersOrThrow("content_type").getStringParam()).isEqualTo("pd");
  }

  @Test
  void aModelOfImageFilesRefusesATableAndAsksForNoTexts() throws IOException {
    String table = "Digits;;;\np0;p1;p2;p3\n0,0;0,5;0,25;1,0\n";
    assertThat(items(table, "pixels:FP32[-1,1,2,2]")).hasSize(1);

    takesImages = true;
    assertThatThrownBy(() -> items(table, "pixels:BYTES[-1]"))
        .hasMessageContaining("is a table, but model 'trees' takes image files");
  }

  @Test
  void theQuestionForAColumnQuotesTheHeaderAndNoRowWithDecimalCommas() {
    assertThatThrownBy(() -> items("Prices;\nnet;gross\n0,5;0,6\n1,5;1,8\n", "text:BYTES[-1]"))
        .hasMessageEndingWith("--column; line 2 has 'net', 'gross'");
  }
}
