// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Builds C libraries that are preloaded into a node's process to inject faults. */
public final class NativeLibrary {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private NativeLibrary() {}

  /** Returns true if the C compiler {@code cc} is available. */
  public static boolean isCompilerAvailable() throws InterruptedException {
    try {
      return Command.run(Path.of("."), LIMIT, List.of("cc", "--version")).exit() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  /** Compiles {@code src/main/native/NAME.c} into the given directory. */
  public static Path build(Checkout checkout, String name, Path directory)
      throws IOException, InterruptedException {
    Path library = directory.resolve(name + ".so");
    Path source = checkout.root().resolve("integration-tests/src/main/native/" + name + ".c");
    List<String> words =
        List.of(
            "cc",
            "-std=c23",
            "-O2",
            "-shared",
            "-fPIC",
            "-o",
            library.toString(),
            source.toString(),
            "-ldl");
    Command.run(directory, LIMIT, words).orThrow();
    return library;
  }
}
