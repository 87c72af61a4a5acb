// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HostSystemTest {
  @Test
  void skipsMalformedAndEmptyEntriesOfThePath() {
    String malformed = HostSystem.WINDOWS ? "C:\\oneC:\\two" : "one\0two";
    String path = String.join(File.pathSeparator, "first", malformed, "", "last");

    assertThat(HostSystem.onPath("tool", Map.of("PATH", path)))
        .map(Path::getParent)
        .containsExactly(Path.of("first"), Path.of("last"));
  }
}
