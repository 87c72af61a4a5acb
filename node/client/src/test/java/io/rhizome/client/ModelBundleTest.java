// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ModelBundleTest {
  @Test
  void weightsMayNotLieBelowALinkOutOfTheFolder(@TempDir Path home) throws IOException {
    Path folder = Files.createDirectories(home.resolve("download"));
    Path keys = Files.createDirectories(home.resolve("keys"));
    Files.writeString(keys.resolve("w"), "secret");
    Files.createSymbolicLink(folder.resolve("linked"), keys);
    Files.writeString(Files.createDirectories(folder.resolve("data")).resolve("w"), "weights");

    assertThatCode(bundle(folder, "data/w")::requireOwnFiles).doesNotThrowAnyException();
    assertThatThrownBy(bundle(folder, "linked/w")::requireOwnFiles)
        .hasMessageContaining("outside the model's folder");
  }

  private static ModelBundle bundle(Path folder, String weights) {
    return new ModelBundle(
        "onnx", new TreeMap<>(Map.of(weights, folder.resolve(weights))), List.of(), List.of());
  }
}
