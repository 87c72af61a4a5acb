// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HubSnapshotTest {
  private static HubSnapshot of(String... paths) {
    return ofTask("", paths);
  }

  private static HubSnapshot ofTask(String task, String... paths) {
    Checksum checksum = Checksum.sha256("0".repeat(64));
    return new HubSnapshot(
        "acme/net",
        "c0",
        "",
        task,
        "",
        Stream.of(paths).map(p -> new HubFile(p, 1, checksum)).toList());
  }

  @Test
  void namesTheCommandThatExportsARepositoryWithoutAnOnnxFile() {
    assertThatThrownBy(() -> of("model.safetensors", "config.json").model(""))
        .hasMessageStartingWith("acme/net has no ONNX file")
        .hasMessageContaining("optimum-cli export onnx --model acme/net FOLDER");
    assertThatThrownBy(() -> ofTask("text-ranking", "model.safetensors").model(""))
        .hasMessageContaining("--model acme/net --task text-classification FOLDER");
  }

  @Test
  void theExportKeepsTheTokenLimitOfAnEmbeddingModel() {
    assertThatThrownBy(() -> of("model.safetensors", "sentence_bert_config.json").model(""))
        .hasMessageContaining(
            "FOLDER && hf download acme/net sentence_bert_config.json --local-dir FOLDER && rhizome");
  }

  @Test
  void choosesAmongGgufFiles() throws Exception {
    assertThat(of("README.md", "q4.gguf").model("").path()).isEqualTo("q4.gguf");
    assertThat(of("q4.gguf", "q8.gguf").model("q8.gguf").path()).isEqualTo("q8.gguf");
    assertThatThrownBy(() -> of("q4.gguf", "q8.gguf").model(""))
        .hasMessageContaining("--file: [q4.gguf, q8.gguf]");
  }

  @Test
  void refusesPickledFiles() {
    assertThatThrownBy(() -> of("pytorch_model.bin").model("pytorch_model.bin"))
        .hasMessageContaining("is a pickled file, which runs its author's code");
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
