// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import com.sun.jna.Function;
import com.sun.jna.NativeLibrary;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Returns freed native memory to the operating system. */
public final class NativeMemory {
  private static final Logger log = LoggerFactory.getLogger(NativeMemory.class);

  private NativeMemory() {}

  /**
   * Calls glibc's {@code malloc_trim(0)}. Does nothing with another C library, or if JNA cannot
   * load, for example from a {@code noexec} temporary directory.
   */
  public static void trim() {
    try {
      Function trim = NativeLibrary.getInstance("c").getFunction("malloc_trim");
      trim.invokeInt(new Object[] {0L});
    } catch (LinkageError e) {
      log.debug("malloc_trim cannot be called", e);
    }
  }
}
