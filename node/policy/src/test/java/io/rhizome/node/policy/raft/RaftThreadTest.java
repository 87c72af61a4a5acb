// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.atomix.storage.StorageException;
import io.atomix.utils.concurrent.Scheduled;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RaftThreadTest {
  private final InMemoryVoterNetwork network = new InMemoryVoterNetwork();
  private final VoterTransport transport = network.of(Voters.node(1));
  private final VoterFailure failure = new VoterFailure();
  private final RaftThread thread =
      new RaftThread("raft-test", transport, failure, (delay, interval, task) -> () -> {});
  private final List<String> ran = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    thread.close();
    network.close();
  }

  private void awaitRuns(String... expected) {
    await().atMost(Voters.SOON).untilAsserted(() -> assertThat(ran).containsExactly(expected));
  }

  @Test
  void borrowsTheCallersThreadOnlyWhileItHasNoTask() {
    assertThat(thread.tryHere(thread::isCurrentContext)).isTrue();
    assertThatThrownBy(thread::checkThread).isInstanceOf(IllegalStateException.class);

    CompletableFuture<Void> disk = new CompletableFuture<>();
    thread.execute(() -> {
      disk.join();
      ran.add("blocking");
    });
    assertThat(thread.tryHere(() -> true)).isNull();
    thread.executeLight(() -> ran.add("light"));
    disk.complete(null);

    awaitRuns("blocking", "light");
  }

  @Test
  void runsATaskThatAStepAddsAfterItAndNotOnTheBorrowedThread() {
    thread.executeLight(() -> {
      thread.execute(() -> ran.add(Thread.currentThread().getName()));
      ran.add("step");
    });

    awaitRuns("step", "raft-test");
  }

  @Test
  void stopsTheVoterIfATaskFailsOnAFile() {
    thread.execute(() -> {
      throw new StorageException(new IOException("Input/output error"));
    });
    thread.execute(() -> ran.add("next"));

    awaitRuns("next");
    assertThat(failure.isOfDisk()).isTrue();
  }

  @Test
  void goesOnAfterATaskFails() {
    thread.execute(() -> {
      throw new IllegalStateException("a fault of this test");
    });
    thread.execute(() -> ran.add("next"));

    awaitRuns("next");
  }

  @Test
  void dropsATimerThatIsCancelledAfterItHasFired() throws Exception {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    thread.execute(disk::join);
    Scheduled timer = thread.schedule(Duration.ZERO, () -> ran.add("timer"));
    transport.schedule(() -> {}, 0).get(Voters.SOON.toSeconds(), TimeUnit.SECONDS);

    timer.cancel();
    thread.execute(() -> ran.add("next"));
    disk.complete(null);

    awaitRuns("next");
  }
}
