// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OnnxFileTest {
  private static final Path DEPLOYED = Path.of("..", "..", "deploy", "models");
  private static final Path EXAMPLES =
      Path.of("..", "executor", "src", "test", "resources", "models");

  @TempDir Path scratch;

  @Test
  void readsNamesTypesAndShapes() throws Exception {
    OnnxFile digits = OnnxFile.read(DEPLOYED.resolve("digits.onnx"));
    assertThat(digits.inputs()).containsExactly(TensorSpec.parse("pixels:FP32[-1,1,8,8]"));
    assertThat(digits.outputs()).containsExactly(TensorSpec.parse("logits:FP32[-1,10]"));
    assertThat(digits.externalFiles()).isEmpty();
  }

  @Test
  void readsEveryDatatypeThatRequestsCanCarry() throws Exception {
    for (TensorSpec input : OnnxFile.read(EXAMPLES.resolve("types.onnx")).inputs()) {
      assertThat(input.name()).isEqualTo("in_" + input.datatype());
    }
  }

  @Test
  void excludesWeightsFromTheInputsAndListsExternalFiles() throws Exception {
    OnnxFile external = OnnxFile.read(EXAMPLES.resolve("external.onnx"));
    assertThat(external.inputs()).containsExactly(TensorSpec.parse("x:FP32[-1,512]"));
    assertThat(external.externalFiles()).containsExactly("external.onnx_data");
  }

  @Test
  void givesAnOutputAsManyRowsAsTheInputsHave() throws Exception {
    assertThat(OnnxFile.read(EXAMPLES.resolve("one_row.onnx")).outputs())
        .containsExactly(TensorSpec.parse("label:INT64[-1]"));
  }

  @Test
  void readsScalars() throws Exception {
    assertThat(OnnxFile.read(EXAMPLES.resolve("detector.onnx")).outputs())
        .containsExactly(TensorSpec.parse("found:INT64[-1,2]"), TensorSpec.parse("loudest:FP32[]"));
  }

  @Test
  void describesTheMapsOfAClassifierAsRows() {
    assertThat(OnnxFile.read(EXAMPLES.resolve("zipmap.onnx")).outputs())
        .containsExactly(TensorSpec.parse("probabilities:FP32[-1,-1]"));
  }

  @Test
  void refusesOutputsThatAreNoTensors() throws Exception {
    OnnxFile sequence = OnnxFile.read(EXAMPLES.resolve("sequence.onnx"));
    assertThatThrownBy(sequence::outputs)
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("output 'list' is not a tensor")
        .hasMessageContaining("tensors only");
  }

  @Test
  void noticesTheDefaultPatternOfAVectorizer() throws Exception {
    ByteString ascii = field(1, field(5, text(1, "tokenexp"), text(4, "[a-zA-Z0-9_]+")));
    ByteString any = field(1, field(5, text(1, "tokenexp"), text(4, "[\\pL\\pN_]{2,}")));

    assertThat(read(output("y", 1), ascii, any).findsOnlyAsciiWords()).isTrue();
    assertThat(read(output("y", 1), any).findsOnlyAsciiWords()).isFalse();
  }

  @Test
  void refusesHalfAFile() throws Exception {
    byte[] whole = Files.readAllBytes(DEPLOYED.resolve("digits.onnx"));
    Path half = Files.write(scratch.resolve("m.onnx"), Arrays.copyOf(whole, whole.length / 2));
    assertThatThrownBy(() -> OnnxFile.read(half))
        .isInstanceOf(ConfigException.class)
        .hasMessage("m.onnx is a damaged ONNX file; copy or export it again");
  }

  @Test
  void refusesALengthWhoseEndOverflows() {
    ByteString hugeName = ByteString.fromHex("12ffffffff07");
    assertThatThrownBy(() -> read(hugeName, output("y", 1)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("a damaged ONNX file");
  }

  @Test
  void refusesGraphsThatAreNestedTooDeeply() throws Exception {
    assertThat(read(output("y", 1), nestedGraphs(100)).outputs()).hasSize(1);
    assertThatThrownBy(() -> read(output("y", 1), nestedGraphs(5_000)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("it nests more than 100 graphs");
  }

  @Test
  void refusesTensorsThatAManifestCannotDescribe() {
    for (ByteString output : List.of(output("", 1), output("y".repeat(129), 1), output("y", 17))) {
      assertThatThrownBy(() -> read(output).outputs())
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("1 to 128 characters and at most 16 dimensions");
    }
  }

  @Test
  void boundsWhatItKeepsOfAFile() {
    ByteString manyInputs = ByteString.copyFromUtf8("Z\0".repeat(1 << 20));
    assertThatThrownBy(() -> read(output("y", 1), manyInputs))
        .hasMessageContaining("its names and shapes take more than 64 MiB");
    assertThatThrownBy(() -> read(output("y".repeat(70_000), 1)))
        .hasMessageContaining("a name has 70000 bytes");
    assertThatThrownBy(() -> read(output("y", 70_000)))
        .hasMessageContaining("a tensor has more than 1024 dimensions");
  }

  @Test
  void refusesWeightsOutsideTheModelsDirectory() throws Exception {
    assertThat(read(output("y", 1), weightsIn("a/w..bin")).externalFiles()).contains("a/w..bin");
    for (String location : List.of("../w", "a/../../w", "/w", "w\0", "")) {
      assertThatThrownBy(() -> read(output("y", 1), weightsIn(location)))
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("which is not a file in its directory");
    }
  }

  /** Reads a model whose graph has these fields. */
  private OnnxFile read(ByteString... graph) throws Exception {
    return OnnxFile.read(Files.write(scratch.resolve("m.onnx"), field(7, graph).toByteArray()));
  }

  private static ByteString output(String name, int rank) {
    ByteString shape = field(2, ByteString.copyFromUtf8("\n\0".repeat(rank)));
    ByteString fp32 = ByteString.copyFrom(new byte[] {8, 1});
    return field(12, text(1, name), field(2, field(1, fp32, shape)));
  }

  private static ByteString weightsIn(String location) {
    return field(5, field(13, text(1, "location"), text(2, location)));
  }

  /** Returns a node whose attribute is a graph with such a node, and so on. */
  private static ByteString nestedGraphs(int depth) {
    ByteString node = ByteString.EMPTY;
    for (int i = 0; i < depth; i++) {
      node = field(1, field(5, field(6, node)));
    }
    return node;
  }

  private static ByteString text(int number, String text) {
    return field(number, ByteString.copyFromUtf8(text));
  }

  private static ByteString field(int number, ByteString... content) {
    UnknownFieldSet.Field field =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(List.of(content)))
            .build();
    return UnknownFieldSet.newBuilder().addField(number, field).build().toByteString();
  }
}
