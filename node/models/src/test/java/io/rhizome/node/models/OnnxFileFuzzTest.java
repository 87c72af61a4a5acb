// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.manifest.OnnxFile;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class OnnxFileFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(256 << 10, 100, Set.of(ConfigException.class));

  @Test
  void readsOrRefusesAnyFile() throws Exception {
    List<byte[]> valid = new ArrayList<>();
    for (String name : List.of("decoder", "detector", "external", "one_row", "text", "types")) {
      valid.add(
          Files.readAllBytes(Path.of("../executor/src/test/resources/models", name + ".onnx")));
    }
    Fuzzer.run(getClass(), OnnxFileFuzzTest::fuzzerTestOneInput, 2_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) throws IOException {
    Path file = Files.createTempFile("fuzzed", ".onnx");
    try {
      Files.write(file, input);
      return CONTRACT.parse(input, () -> OnnxFile.read(file).outputs()).isPresent();
    } finally {
      Files.delete(file);
    }
  }
}
