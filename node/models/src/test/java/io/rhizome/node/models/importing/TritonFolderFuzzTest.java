// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.store.FileTrees;
import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The input is a {@code config.pbtxt}. Covers {@link TextMessage} too. */
@Tag("slow")
class TritonFolderFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 3_000, Set.of(ConfigException.class, InputException.class));

  @Test
  void readsOrRefusesAnyConfiguration() throws Exception {
    Fuzzer.run(
        getClass(),
        TritonFolderFuzzTest::fuzzerTestOneInput,
        2_000,
        Fuzzer.utf8(
            """
            name: "di" 'g\\x69ts' backend: "onnxruntime" max_batch_size: 8  # a comment
            input [{ name: "x__0" data_type: TYPE_FP32 dims: [-1, 8] reshape { shape: [] } }]
            output < name: 'y', data_type: TYPE_STRING; dims: 10 label_filename: "labels.txt" >
            """,
            """
            default_model_filename: "model.onnx" version_policy { specific { versions: [1, 2] } }
            dynamic_batching { preferred_batch_size: [4] } instance_group [{ count: 2 }, {}]
            """));
  }

  public static boolean fuzzerTestOneInput(byte[] input) throws IOException {
    Path folder = Files.createTempDirectory("fuzzed");
    try {
      Files.write(folder.resolve("config.pbtxt"), input);
      Files.createFile(folder.resolve("labels.txt"));
      Files.createFile(Files.createDirectory(folder.resolve("1")).resolve("model.onnx"));
      return CONTRACT.parse(input, () -> TritonFolder.read(folder, folder)).isPresent();
    } finally {
      FileTrees.delete(folder);
    }
  }
}
