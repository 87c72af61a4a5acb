// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import com.sun.jna.NativeLibrary;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the process end while a thread is inside a runtime.
 *
 * <p>Java ends with C's {@code exit}, which destroys the static objects of all C++ libraries. A
 * thread that loads or runs a model still uses them, and would abort the process. So this class
 * makes {@code _exit} the first exit handler, which ends the process before any destructor runs.
 */
public final class NativeExit {
  private static final Logger log = LoggerFactory.getLogger(NativeExit.class);
  private static final AtomicBoolean NEEDED = new AtomicBoolean();

  private NativeExit() {}

  /** Call this before a runtime's libraries are loaded. Idempotent. */
  public static void watch() {
    if (NEEDED.compareAndSet(false, true)) {
      try {
        Runtime.getRuntime()
            .addShutdownHook(new Thread(NativeExit::skipDestructors, "rhizome-native-exit"));
      } catch (IllegalStateException alreadyStopping) {
        skipDestructors();
      }
    }
  }

  /**
   * Call this as late as possible, because the handler that is added last runs first. Does nothing
   * unless a runtime has started, and the C library is glibc.
   */
  public static void skipDestructors() {
    if (!NEEDED.get()) {
      return;
    }
    try {
      NativeLibrary c = NativeLibrary.getInstance("c");
      // A handler gets the exit status as its first argument.
      c.getFunction("on_exit").invokeInt(new Object[] {c.getFunction("_exit"), null});
    } catch (LinkageError e) {
      log.debug("on_exit cannot be called", e);
    }
  }
}
