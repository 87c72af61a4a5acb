// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Finds out why native libraries cannot be unpacked into a directory, or cannot run from it. */
final class NativeDirectory {
  private NativeDirectory() {}

  /** Returns the fault of the directory for this library, which need not exist yet. Blocks. */
  static Optional<String> findFault(Path library) {
    Path existing = library.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    if (!Files.exists(library) && !(Files.isDirectory(existing) && Files.isWritable(existing))) {
      return Optional.of(
          "native libraries cannot be unpacked into %s, which is no writable directory"
              .formatted(existing));
    }
    try {
      return isNoexec(
              existing.toRealPath().toString(), Files.readAllLines(Path.of("/proc/self/mounts")))
          ? Optional.of(
              "native libraries cannot run from %s, which is mounted noexec"
                  .formatted(library.getParent()))
          : Optional.empty();
    } catch (IOException notLinux) {
      return Optional.empty();
    }
  }

  /** Reads the options of the innermost mount. Of two at one place, the later hides the earlier. */
  static boolean isNoexec(String path, List<String> mounts) {
    return mounts.stream()
        .map(line -> line.split(" ", -1))
        .filter(fields ->
            fields.length > 3
                && (fields[1].equals("/")
                    || (path + "/").startsWith(fields[1].replace("\\040", " ") + "/")))
        .reduce((one, next) -> next[1].length() >= one[1].length() ? next : one)
        .filter(fields -> List.of(fields[3].split(",", -1)).contains("noexec"))
        .isPresent();
  }
}
