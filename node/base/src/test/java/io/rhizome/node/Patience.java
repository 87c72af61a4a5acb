// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** The limit of every wait in this module's tests. It only ends a test that hangs. */
public final class Patience {
  /** A machine that is ten times too slow stays far below this. */
  public static final int LIMIT_SECONDS = 120;

  public static final Duration LIMIT = Duration.ofSeconds(LIMIT_SECONDS);

  private Patience() {}

  /** Starts a wait for a condition. Use it in place of Awaitility's, which ends after 10 s. */
  public static ConditionFactory await() {
    return Awaitility.await().atMost(LIMIT).pollInterval(Duration.ofMillis(20));
  }
}
