// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class WarmUpWiringTest {
  @Test
  void aWarmUpThatNeverEndsDoesNotHoldTheStart() {
    CountDownLatch stalled = new CountDownLatch(1);

    assertTimeoutPreemptively(
        Duration.ofMinutes(1), () -> WarmUpWiring.awaitEnd(stalled, Duration.ofMillis(1)));
  }
}
