// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Tells a running request that nobody waits for its answer any more. Thread-safe. */
public final class StopSignal {
  private final BooleanSupplier unwanted;

  /** Parts of one request run side by side, so each thread has its own action. */
  private final Map<Thread, Runnable> aborts = new HashMap<>();

  /** Creates a signal that is raised once {@code unwanted} is true. It must then stay true. */
  public StopSignal(BooleanSupplier unwanted) {
    this.unwanted = unwanted;
  }

  /** Returns a signal that is never raised. */
  public static StopSignal never() {
    return new StopSignal(() -> false);
  }

  public boolean isRaised() {
    return unwanted.getAsBoolean();
  }

  /** Fails with {@code CANCELLED} if the signal is raised. */
  public void check() throws InferenceException {
    if (isRaised()) {
      throw new InferenceException(Code.CANCELLED, "stopped while it ran");
    }
  }

  /**
   * Sets the action that aborts this thread's native call, or null after the call. The action must
   * not block. The previous action does not run after this method returns.
   */
  public synchronized void setAbort(@Nullable Runnable action) {
    if (action == null) {
      aborts.remove(Thread.currentThread());
      return;
    }
    aborts.put(Thread.currentThread(), action);
    abortIfRaised();
  }

  /** Aborts the current native calls if the signal is raised. */
  public synchronized void abortIfRaised() {
    if (!aborts.isEmpty() && isRaised()) {
      aborts.values().forEach(Runnable::run);
    }
  }
}
