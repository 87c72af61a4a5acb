// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.models.hub.Checksum;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * A published archive that holds a part of a library. This release pins each by its digest.
 *
 * @param platform a platform as the packages name it, such as {@code linux-x86_64}
 * @param packageName the package with its version; for conda-forge, its subdirectory
 */
record Download(
    GpuLibrary library,
    String platform,
    long bytes,
    Checksum checksum,
    Registry registry,
    String packageName,
    String fileName) {
  enum Registry {
    PYPI("PyPI"),
    MAVEN("Maven Central"),
    CONDA_FORGE("conda-forge");

    final String title;

    Registry(String title) {
      this.title = title;
    }
  }

  boolean matches(Path file) throws IOException {
    return Files.exists(file) && checksum.matches(file);
  }

  /** Returns the downloads of all platforms. */
  static List<Download> pinned() throws IOException {
    try (InputStream in =
        Objects.requireNonNull(Download.class.getResourceAsStream("/gpu/downloads.tsv"))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split("\t", -1))
          .map(fields ->
              new Download(
                  GpuLibrary.valueOf(fields[0]),
                  fields[1],
                  Long.parseLong(fields[2]),
                  Checksum.sha256(fields[3]),
                  Registry.valueOf(fields[4]),
                  fields[5],
                  fields[6]))
          .toList();
    }
  }
}
