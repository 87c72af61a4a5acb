// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class JobLoopTest {
  private final BlockingQueue<Thread> steps = new LinkedBlockingQueue<>();
  private final AtomicBoolean needed = new AtomicBoolean();
  private final JobLoop loop = new JobLoop("loop", Duration.ofMillis(1), this::step, needed::get);

  private void step() throws IOException {
    steps.add(Thread.currentThread());
    throw new IOException("a failure does not end the loop");
  }

  private Thread awaitStep() throws InterruptedException {
    return Objects.requireNonNull(steps.poll(Patience.LIMIT.toSeconds(), TimeUnit.SECONDS));
  }

  @Test
  void hasAThreadOnlyWhileItIsNeeded() throws Exception {
    loop.start();
    needed.set(true);
    loop.wake();
    Thread first = awaitStep();
    assertThat(awaitStep()).isSameAs(first);

    needed.set(false);
    first.join(Patience.LIMIT.toMillis());
    assertThat(first.isAlive()).isFalse();
    steps.clear();
    loop.wake();

    assertThat(awaitStep()).isNotSameAs(first);
  }

  @Test
  void runsNeitherBeforeItsStartNorAfterItsEnd() {
    needed.set(true);
    loop.wake();
    loop.end(Patience.LIMIT);
    loop.start();
    loop.wake();
    loop.end(Patience.LIMIT);

    assertThat(steps).isEmpty();
  }
}
