// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.devices.GpuLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads installed CUDA libraries by their paths. The system's loader then finds them by name, so a
 * node needs no {@code LD_LIBRARY_PATH}.
 */
final class CudaLibraries {
  private static final Logger log = LoggerFactory.getLogger(CudaLibraries.class);

  private CudaLibraries() {}

  /**
   * Loads the files of a library if it is installed. Idempotent. A file that does not load is left
   * to the runtime that needs it, whose error names it.
   */
  static void preload(GpuLibrary library, @Nullable Path gpuLibraries) throws IOException {
    Path directory = library.find(gpuLibraries).orElse(null);
    if (directory == null) {
      return;
    }
    List<Path> left;
    try (Stream<Path> files = Files.list(directory.toAbsolutePath())) {
      left = new ArrayList<>(files.sorted().toList());
    }
    // A file loads only after those that it depends on, so repeat while any does.
    boolean progress = true;
    while (progress) {
      progress = left.removeIf(CudaLibraries::load);
    }
  }

  @SuppressWarnings("restricted") // The launcher enables native access.
  private static boolean load(Path file) {
    try {
      System.load(file.toString());
      return true;
    } catch (UnsatisfiedLinkError e) {
      log.debug("{} does not load yet: {}", file, e.getMessage());
      return false;
    }
  }
}
