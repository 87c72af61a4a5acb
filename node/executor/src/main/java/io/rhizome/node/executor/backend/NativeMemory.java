// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import com.sun.jna.Function;
import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Returns freed native memory to the operating system. */
public final class NativeMemory {
  private static final Logger log = LoggerFactory.getLogger(NativeMemory.class);

  /** JNA is built for glibc, and reports a missing function with one that musl lacks. */
  private static final boolean GLIBC = hasGlibc(Path.of("/proc/self/maps"));

  private NativeMemory() {}

  /** Reads from Linux's list of a process's mappings whether it runs on glibc. */
  static boolean hasGlibc(Path maps) {
    try (Stream<String> lines = Files.lines(maps, StandardCharsets.ISO_8859_1)) {
      return lines.anyMatch(line -> line.contains("/libc.so.6") || line.contains("/libc-2."));
    } catch (IOException | UncheckedIOException e) {
      return false;
    }
  }

  /**
   * Calls glibc's {@code malloc_trim(0)}. Does nothing with another C library, or if JNA cannot
   * load, for example from a {@code noexec} temporary directory.
   */
  public static void trim() {
    if (!GLIBC) {
      return;
    }
    try {
      Function trim = NativeLibrary.getInstance("c").getFunction("malloc_trim");
      trim.invokeInt(new Object[] {0L});
    } catch (LinkageError e) {
      log.debug("malloc_trim cannot be called", e);
    }
  }
}
