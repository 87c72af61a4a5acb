// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/**
 * A sentence embedding model: the quantised all-MiniLM-L6-v2 by the authors of
 * sentence-transformers, from a jar on Maven Central.
 */
public final class SentenceModel {
  /** Maps each path in the model repository to its class path resource. */
  private static final Map<String, String> FILES =
      Map.of(
          "model.onnx", "/all-minilm-l6-v2-q.onnx",
          "tokenizer.json", "/all-minilm-l6-v2-q-tokenizer.json",
          "config.json", "/sentences/config.json",
          "modules.json", "/sentences/modules.json",
          "1_Pooling/config.json", "/sentences/1_Pooling/config.json");

  private SentenceModel() {}

  /** Writes the model to a directory in the layout that {@code rhizome model push} expects. */
  public static Path unpack(Path directory) throws IOException {
    for (var file : FILES.entrySet()) {
      Path target = directory.resolve(file.getKey());
      Files.createDirectories(target.resolveSibling(""));
      try (InputStream in = SentenceModel.class.getResourceAsStream(file.getValue())) {
        Files.copy(Objects.requireNonNull(in, file.getValue()), target);
      }
    }
    return directory;
  }
}
