// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HubSnapshotTest {
  private static HubSnapshot of(String... paths) {
    Checksum checksum = Checksum.sha256("0".repeat(64));
    return new HubSnapshot(
        "acme/net",
        "c0",
        "",
        "",
        "",
        Stream.of(paths).map(p -> new HubFile(p, 1, checksum)).toList());
  }

  @Test
  void takesTheWeightsAndSettingsOfARepositoryWithoutAnOnnxFile() throws Exception {
    HubSnapshot snapshot =
        of(
            "README.md",
            "config.json",
            "model.safetensors",
            "pytorch_model.bin",
            "tf_model.h5",
            "vocab.txt",
            "1_Pooling/config.json",
            "2_Dense/pytorch_model.bin",
            "runs/log.json",
            "../config.json");

    assertThat(snapshot.model("").path()).isEqualTo("model.safetensors");
    assertThat(snapshot.weightFiles())
        .extracting(HubFile::path)
        .containsExactly("model.safetensors", "2_Dense/pytorch_model.bin");
    assertThat(snapshot.settingsFiles())
        .extracting(HubFile::path)
        .containsExactly("config.json", "vocab.txt", "1_Pooling/config.json");
  }

  @Test
  void prefersAnOnnxFileToAConversion() throws Exception {
    assertThat(of("config.json", "model.safetensors", "onnx/model.onnx").model("").path())
        .isEqualTo("onnx/model.onnx");
  }

  @Test
  void choosesAmongGgufFiles() throws Exception {
    assertThat(of("README.md", "q4.gguf").model("").path()).isEqualTo("q4.gguf");
    assertThat(of("q4.gguf", "q8.gguf").model("q8.gguf").path()).isEqualTo("q8.gguf");
    assertThatThrownBy(() -> of("q4.gguf", "q8.gguf").model(""))
        .hasMessageContaining("--file: [q4.gguf, q8.gguf]");
  }

  @Test
  void takesTheOnlyFileOfAnotherFormatOrNamesTheWayToAttach() throws Exception {
    assertThat(of("README.md", "forest.joblib").model("").path()).isEqualTo("forest.joblib");
    assertThatThrownBy(() -> of("README.md", "handler.py").model(""))
        .hasMessageContaining("acme/net has no ONNX or GGUF file")
        .hasMessageContaining("rhizome engine add");
  }

  @Test
  void asksWhichOfSeveralFiles() throws Exception {
    HubSnapshot snapshot = of("encoder.onnx", "decoder.onnx");
    assertThatThrownBy(() -> snapshot.model(""))
        .hasMessageContaining("choose one with --file: [encoder.onnx, decoder.onnx]");
    assertThat(snapshot.model("decoder.onnx").path()).isEqualTo("decoder.onnx");
    assertThatThrownBy(() -> snapshot.model("other.onnx"))
        .hasMessageContaining("has no file 'other.onnx'; it has [encoder.onnx, decoder.onnx]");
  }

  @Test
  void readsReferences() {
    assertThat(HubReference.parse("hf://acme/net")).isEqualTo(new HubReference("acme/net", "main"));
    assertThat(HubReference.parse("hf://acme/net@v1.0").revision()).isEqualTo("v1.0");
    for (String wrong : new String[] {"hf://", "hf://a/b/c", "hf://../x", "acme/net"}) {
      assertThatThrownBy(() -> HubReference.parse(wrong)).hasMessageContaining(wrong);
    }
  }
}
