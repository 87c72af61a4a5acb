// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NativeMemoryTest {
  @TempDir Path dir;

  @Test
  void findsGlibcButNotMuslOrAnotherSystem() throws IOException {
    assertThat(hasGlibcWith("/usr/lib/x86_64-linux-gnu/libc.so.6")).isTrue();
    assertThat(hasGlibcWith("/usr/lib64/libc-2.28.so")).isTrue();
    assertThat(hasGlibcWith("/lib/ld-musl-x86_64.so.1")).isFalse();
    assertThat(NativeMemory.hasGlibc(dir.resolve("missing"))).isFalse();
  }

  private boolean hasGlibcWith(String library) throws IOException {
    String mapping = "7f00-7f10 r-xp 00000000 08:01 17 " + library + "\n";
    return NativeMemory.hasGlibc(Files.writeString(dir.resolve("maps"), mapping));
  }
}
