// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each character of a string in this test is one byte of protobuf. */
class OnnxLayersTest {
  private static final String HALVING = field(5, field(1, "strides") + field(8, "\2\2"));

  @TempDir Path directory;

  @Test
  void sumsTheLayersThatGrowWithTheImage() throws IOException {
    String graph =
        weights(8)
            + node("Conv", "a", HALVING, "x", "w")
            + node("Relu", "b", "", "a")
            + node("GlobalAveragePool", "c", "", "b")
            + node("Flatten", "y", "", "c");

    assertThat(bytesPerPixel(graph)).as("3 tensors of 16 floats for 4 pixels").isEqualTo(48);
  }

  @Test
  void aSmallFileCanHaveWideLayers() throws IOException {
    assertThat(bytesPerPixel(weights(64) + node("Conv", "y", "", "x", "w"))).isEqualTo(512);
  }

  @Test
  void anOperatorThatMayEnlargeTheImageLeavesNoBound() throws IOException {
    for (String operator : List.of("Resize", "ConvTranspose", "MatMul", "Expand", "Loop")) {
      assertThat(bytesPerPixel(weights(1) + node(operator, "y", "", "x", "w"))).isInfinite();
    }
    assertThat(bytesPerPixel("")).isInfinite();
  }

  private double bytesPerPixel(String graph) throws IOException {
    Path file = Files.createTempFile(directory, "model", ".onnx");
    Files.writeString(file, field(7, graph), ISO_8859_1);
    return OnnxLayers.bytesPerPixel(List.of(TensorSpec.parse("x:FP32[1,3,-1,-1]")), file);
  }

  private static String weights(int channels) {
    return field(5, field(1, (char) channels + "\3\3\3") + field(8, "w"));
  }

  private static String node(String operator, String output, String attributes, String... inputs) {
    StringBuilder node = new StringBuilder();
    for (String input : inputs) {
      node.append(field(1, input));
    }
    return field(1, node + field(2, output) + field(4, operator) + attributes);
  }

  private static String field(int number, String content) {
    assertThat(content).as("a length of one byte").hasSizeLessThan(128);
    return String.valueOf((char) ((number << 3) | 2)) + (char) content.length() + content;
  }
}
