// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.runtime.Timers;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateUpkeepTest {
  private final VirtualTime time = new VirtualTime();
  private final EventQueue queue = new EventQueue(time);
  private final Timers timers =
      (task, delayNanos) -> {
        queue.at(time.nowNanos() + delayNanos, task);
        return () -> {};
      };

  @Test
  void savesWhatWaitsWithinASecondAfterTheDiskRecovers(@TempDir Path path) throws IOException {
    StateDirectory state = StateDirectory.open(path);
    StateUpkeep upkeep = new StateUpkeep(state, timers, Runnable::run);
    Path obstacle = Files.createDirectories(path.resolve(".alerts.tmp/obstacle"));
    state.file("alerts", StateFormat.fetched(StateFormat.Codec.TEXT)).writeEventually("sent");
    queue.runUntil(TimeUnit.MILLISECONDS.toNanos(60_001));
    assertThat(path.resolve("alerts")).doesNotExist();

    Files.delete(obstacle);
    queue.runUntil(TimeUnit.MILLISECONDS.toNanos(61_001));

    assertThat(path.resolve("alerts")).hasContent("sent");
    assertThat(state.failure()).isEmpty();
    upkeep.close();
  }

  @Test
  void startsNoRetryUntilTheLastHasEnded(@TempDir Path path) throws IOException {
    StateDirectory state = StateDirectory.open(path);
    List<Runnable> retries = new ArrayList<>();
    StateUpkeep upkeep = new StateUpkeep(state, timers, retries::add);
    Files.createDirectories(path.resolve(".alerts.tmp/obstacle"));
    var file = state.file("alerts", StateFormat.fetched(StateFormat.Codec.TEXT));
    for (int second = 2; second <= 20; second += 2) {
      file.writeEventually("sent at " + second);
      queue.runUntil(TimeUnit.SECONDS.toNanos(second));
    }
    assertThat(retries).hasSize(1);

    retries.get(0).run();
    queue.runUntil(TimeUnit.SECONDS.toNanos(30));

    assertThat(retries).hasSize(2);
    upkeep.close();
  }
}
