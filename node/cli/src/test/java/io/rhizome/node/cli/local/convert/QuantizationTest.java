// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.client.ModelBundle;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.store.Manifest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verdict on a quantizer's file. {@code test_networks.py} tests the quantizer itself. */
class QuantizationTest {
  private static final Path DIGITS = Path.of("../../deploy/models/digits.onnx");

  @TempDir Path folder;
  private final List<String> said = new ArrayList<>();

  private Draft quantizeTo(Path result) throws Exception {

    Path file =
        Files.write(
            folder.resolve("samples.jsonl"),
            IntStream.range(0, 21)
                .mapToObj(i ->
                    "{\"inputs\":[{\"name\":\"pixels\",\"datatype\":\"FP32\",\"shape\":[1,1,8,8],\"data\":%s}]}"
                        .formatted(Collections.nCopies(64, i / 20.0)))
                .toList());
    ModelBundle model = ModelBundle.onnx(DIGITS);
    Manifest manifest =
        new Manifest(
            "digits",
            1,
            "onnx",
            ModelUpload.describe(model.files()),
            model.inputs(),
            model.outputs(),
            new TreeMap<>());
    Quantization.Quantizer quantizer =
        (network, inputs, work) -> {
          assertThat(inputs.toFile().list()).hasSize(10);
          return result;
        };
    return new Quantization(Samples.in(file), quantizer, said::add)
        .apply(new Draft(manifest, model.files()), folder);
  }

  @Test
  void reportsOnTheSamplesThatTheQuantizerDidNotGet() throws Exception {
    Path copy = Files.copy(DIGITS, folder.resolve("copy.onnx"));

    assertThat(quantizeTo(copy).files()).isEqualTo(Map.of("model.onnx", copy));
    assertThat(String.join("\n", said)).contains("size: ", "speed: ", "agreement: 11 of 11");
  }

  @Test
  void refusesAFileThatAnswersOtherwise() {
    assertThatThrownBy(() -> quantizeTo(DIGITS.resolveSibling("digits-small.onnx")))
        .hasMessageContainingAll("90% are required", "Nothing was pushed");
  }
}
