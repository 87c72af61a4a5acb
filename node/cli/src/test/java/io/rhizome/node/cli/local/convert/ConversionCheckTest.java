// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.client.ModelBundle;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConversionCheckTest {
  private static final ModelBundle DIGITS =
      ModelBundle.onnx(Path.of("../../deploy/models/digits.onnx"));
  private static final Tensor BLANK = Tensors.zeros(DIGITS.inputs().get(0), 1, 1);

  @TempDir Path folder;

  private static Manifest manifest() throws IOException {
    return new Manifest(
        "digits",
        1,
        "onnx",
        ModelUpload.describe(DIGITS.files()),
        DIGITS.inputs(),
        DIGITS.outputs(),
        new TreeMap<>());
  }

  private ConversionCheck.Passed check(Example... examples) throws Exception {
    List<Path> cases = new ArrayList<>();
    for (Example example : examples) {
      Path file = folder.resolve(cases.size() + ".json");
      example.write(file);
      cases.add(file);
    }
    Conversion conversion = new Conversion(folder, cases, "PyTorch 2.16", List.of());
    return ConversionCheck.run(
        conversion, manifest(), DIGITS.files(), Files.createTempDirectory(folder, ""));
  }

  private Example right() throws Exception {
    try (LocalTrial trial = new LocalTrial()) {
      trial.load(manifest(), DIGITS.files(), Files.createTempDirectory(folder, ""));
      return new Example(List.of(BLANK), trial.run(List.of(BLANK)), 0.001);
    }
  }

  @Test
  void signsTheFirstCaseThatTheModelTakes() throws Exception {
    Example text =
        new Example(List.of(ByteStrings.ofTexts("text", List.of(1L), List.of("a"))), List.of(), 0);

    assertThat(check(text, right(), right()))
        .isEqualTo(new ConversionCheck.Passed(2, Optional.of(folder.resolve("1.json")), List.of()));
    assertThatThrownBy(() -> check(text)).hasMessageContaining("cannot be checked");
  }

  @Test
  void neverSignsASampleOfTheUser() throws Exception {
    assertThat(chooseGraph("sample-001 (line 1).json", "digits.onnx").files())
        .containsOnlyKeys("model.onnx");
  }

  @Test
  void takesTheFusedGraphIfItPasses() throws Exception {
    assertThat(chooseGraph("0.json", "digits.onnx").network()).hasParent(folder.resolve("fused"));
  }

  @Test
  void keepsThePlainGraphIfTheFusedOneDiffers() throws Exception {
    assertThat(chooseGraph("0.json", "digits-small.onnx").files())
        .containsAllEntriesOf(DIGITS.files())
        .containsKey(Example.FILE);
  }

  private Draft chooseGraph(String caseName, String fused) throws Exception {
    Path file = folder.resolve(caseName);
    right().write(file);
    Draft plain = new Draft(manifest(), DIGITS.files());
    Files.copy(
        plain.network().resolveSibling(fused),
        Files.createDirectory(folder.resolve("fused")).resolve("model.onnx"));
    Conversion conversion =
        new Conversion(folder.resolve("model"), List.of(file), "PyTorch 2.16", List.of());
    return ConversionCheck.chooseGraph(conversion, plain, folder, line -> {});
  }

  @Test
  void stopsAtADifferenceInAnyCaseAndShowsIt() throws Exception {
    Example right = right();
    Example wrong =
        new Example(List.of(BLANK), List.of(Tensors.zeros(DIGITS.outputs().get(0), 1, 1)), 0.001);

    assertThatThrownBy(() -> check(right, wrong))
        .hasMessageContaining("does not answer as PyTorch 2.16 does")
        .hasMessageContaining("and should be 0.0")
        .hasMessageContaining("rhizome engine add");
  }
}
