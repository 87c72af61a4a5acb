// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.store.TensorSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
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
  void refusesOutputsThatAreNoTensors() throws Exception {
    OnnxFile sequence = OnnxFile.read(EXAMPLES.resolve("sequence.onnx"));
    assertThatThrownBy(sequence::outputs)
        .isInstanceOf(ModelException.class)
        .hasMessageContaining("output 'list' is not a tensor")
        .hasMessageContaining("zipmap");
  }

  @Test
  void refusesHalfAFile() throws Exception {
    byte[] whole = Files.readAllBytes(DEPLOYED.resolve("digits.onnx"));
    Path half = Files.write(scratch.resolve("m.onnx"), Arrays.copyOf(whole, whole.length / 2));
    assertThatThrownBy(() -> OnnxFile.read(half))
        .isInstanceOf(ModelException.class)
        .hasMessage("m.onnx is a damaged ONNX file; copy or export it again");
  }
}
