// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.Executor.Times;
import org.junit.jupiter.api.Test;

class RunClockTest {
  private long now;

  @Test
  void partsThatRunSideBySideShareTheElapsedTime() {
    RunClock clock = new RunClock(() -> now);
    now += 1;
    clock.addCores(-1);
    now += 20;
    clock.addCores(4);
    clock.addCalls(3);
    now += 400;

    assertThat(clock.read()).isEqualTo(new Times(20, 101, 300, 1_601));
  }
}
