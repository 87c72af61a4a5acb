// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.resources.ResourceDocument;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResourceFilesTest {
  @TempDir Path dir;

  @Test
  void aDirectoryIsReadAsWindowsAndMacOsSaveIt() throws Exception {
    Files.writeString(dir.resolve("A.YAML"), "\uFEFFkind: Tenant\r\nname: a\r\nspec: {}\r\n");
    Files.writeString(
        dir.resolve("b.yml"), "\uFEFFkind: Tenant\nname: b\nspec: {}\n", StandardCharsets.UTF_16LE);
    Files.write(dir.resolve("._b.yml"), new byte[] {0, 5, 22, 7});
    Files.writeString(dir.resolve("notes.txt"), "no policy");

    assertThat(ResourceFiles.read(dir))
        .extracting(ResourceDocument::key)
        .hasToString("[Tenant/a, Tenant/b]");
  }
}
