// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.importing;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.models.support.ModelException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class GgufFileFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(256 << 10, 20, Set.of(ModelException.class));

  @Test
  void readsOrRefusesAnyFile() throws Exception {
    byte[] valid = Files.readAllBytes(Path.of("../../deploy/models/header.gguf"));
    Fuzzer.run(getClass(), GgufFileFuzzTest::fuzzerTestOneInput, 2_000, List.of(valid));
  }

  public static boolean fuzzerTestOneInput(byte[] input) throws IOException, InferenceException {
    Path file = Files.createTempFile("fuzzed", ".gguf");
    try {
      Files.write(file, input);
      Optional<Map<String, String>> parameters =
          CONTRACT.parse(input, () -> GgufFile.readParameters(List.of(file)));
      GgufOptions.validate(parameters.orElse(Map.of()));
      return parameters.isPresent();
    } finally {
      Files.delete(file);
    }
  }
}
