// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * A camera has refused the login. Many lock the caller out after five to seven attempts in half an
 * hour.
 */
public final class RefusedLoginException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Duration pause;
  private final transient BooleanSupplier secretChanged;

  RefusedLoginException(String message, Duration pause, BooleanSupplier secretChanged) {
    super(message);
    this.pause = pause;
    this.secretChanged = secretChanged;
  }

  /** Blocks until the pause has ended, or the node has another password. */
  public void awaitNextAttempt() throws InterruptedException {
    for (long seconds = 0;
        seconds < pause.toSeconds() && !secretChanged.getAsBoolean();
        seconds++) {
      Thread.sleep(1_000);
    }
  }
}
