// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.models.support.ModelException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GgufFileTest {
  /** The shape of Llama 3 8B with one tensor; see make_gguf.py beside it. */
  private static final Path SAMPLE = Path.of("../../deploy/models/header.gguf");

  @TempDir Path directory;

  private Map<String, String> read(byte[] bytes) throws IOException, ModelException {
    return GgufFile.readParameters(List.of(Files.write(directory.resolve("m.gguf"), bytes)));
  }

  @Test
  void derivesTheParametersFromTheHeader() throws Exception {
    assertThat(ModelFile.engineOf(SAMPLE)).isEqualTo("gguf");
    assertThat(GgufFile.readParameters(List.of(SAMPLE)))
        .isEqualTo(
            Map.of(
                "context",
                "4096",
                "cache_bytes_per_token",
                "131072",
                "embeddings",
                "false",
                "batch_bytes_per_token",
                "16"));
  }

  /** Returns a file without tensors that has these numbers, and a vocabulary of ten tokens. */
  private static byte[] header(Map<String, Integer> numbers) {
    ByteBuffer file = ByteBuffer.allocate(1024).order(ByteOrder.LITTLE_ENDIAN);
    file.put("GGUF".getBytes(ISO_8859_1)).putInt(3).putLong(0).putLong(numbers.size() + 3L);
    putName(putName(file, "general.architecture").putInt(8), "a");
    putName(file, "a.block_count").putInt(4).putInt(2);
    numbers.forEach((name, value) -> putName(file, "a." + name).putInt(4).putInt(value));
    putName(file, "tokenizer.ggml.tokens").putInt(9).putInt(8).putLong(10);
    return file.array();
  }

  private static ByteBuffer putName(ByteBuffer file, String name) {
    return file.putLong(name.length()).put(name.getBytes(ISO_8859_1));
  }

  @Test
  void findsCheckpointsLogitsAndRerankers() throws Exception {
    assertThat(
            read(
                header(
                    Map.of(
                        "context_length",
                        99,
                        "attention.sliding_window",
                        10,
                        "attention.head_count",
                        1,
                        "embedding_length",
                        4))))
        .containsEntry("cache_bytes_per_token", "32")
        .containsEntry("checkpoint_bytes", "320")
        .containsEntry("batch_bytes_per_token", "80");
    assertThat(read(header(Map.of("ssm.inner_size", 5, "ssm.state_size", 3))))
        .containsEntry("checkpoint_bytes", "120");
    assertThat(read(header(Map.of("pooling_type", 4, "attention.causal", 0))))
        .containsEntry("rerank", "true")
        .doesNotContainKeys("batch_bytes_per_token", "checkpoint_bytes");
  }

  @Test
  void rejectsEveryTruncationBeforeTheLastTensor() throws Exception {
    byte[] whole = Files.readAllBytes(SAMPLE);
    int tensorAndPaddingBytes = 64;
    for (int length = 0; length < whole.length - tensorAndPaddingBytes; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> read(cut)).hasMessageContainingAll("m.gguf", "truncated");
    }
  }

  @Test
  void rejectsDimensionsThatNoModelHas() throws Exception {
    ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(SAMPLE)).order(ByteOrder.LITTLE_ENDIAN);
    String key = "block_count";
    int type = new String(file.array(), ISO_8859_1).indexOf(key) + key.length();
    file.putInt(type + Integer.BYTES, 1 << 28);
    assertThatThrownBy(() -> read(file.array()))
        .hasMessageContainingAll("m.gguf is not a usable GGUF file", "cache_bytes_per_token");
  }

  @Test
  void readsOrRejectsEveryDamagedByte() throws Exception {
    byte[] whole = Files.readAllBytes(SAMPLE);
    for (int i = 0; i < whole.length; i++) {
      byte[] damaged = whole.clone();
      damaged[i] = (byte) ~damaged[i];
      try {
        assertThat(read(damaged)).containsKey("context");
      } catch (ModelException e) {
        assertThat(e).hasMessageStartingWith("m.gguf ");
      }
    }
  }

  @Test
  void findsAllPartsFromAnyOfThem() {
    assertThat(GgufFile.partNames("q4/m-00002-of-00002.gguf"))
        .containsExactly("q4/m-00001-of-00002.gguf", "q4/m-00002-of-00002.gguf");
    assertThat(GgufFile.partNames("m-00000-of-00000.gguf")).hasSize(1);
    assertThatThrownBy(() -> GgufFile.readParameters(List.of(SAMPLE, directory.resolve("2.gguf"))))
        .hasMessageStartingWith("2.gguf is missing");
  }
}
