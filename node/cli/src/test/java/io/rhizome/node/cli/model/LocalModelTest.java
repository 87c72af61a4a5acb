// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalModelTest {
  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({
    "BertForTokenClassification, token-classification",
    "BertModel, feature-extraction",
    "GPT2LMHeadModel, text-generation",
    "WhisperForConditionalGeneration, TASK",
  })
  void namesTheCommandThatExportsAFolderWithoutAnOnnxFile(String architecture, String task)
      throws Exception {
    exports("\"architectures\":[\"%s\"]".formatted(architecture), task);
  }

  /** Optimum has no ranking task. */
  @Test
  void exportsARankingAsAClassification() throws Exception {
    exports(
        "\"architectures\":[\"BertForSequenceClassification\"],\"id2label\":{\"0\":\"LABEL_0\"}",
        "text-classification");
  }

  private void exports(String config, String task) throws Exception {
    Files.writeString(folder.resolve("config.json"), "{" + config + "}");

    assertThatThrownBy(() -> LocalModel.read(folder, false))
        .hasMessageContaining("optimum-cli export onnx --model %s --task %s FOLDER", folder, task);
  }
}
