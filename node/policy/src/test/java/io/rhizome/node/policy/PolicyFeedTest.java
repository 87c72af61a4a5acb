// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PolicyFeedTest {
  private final Random random = new Random(1);
  private final PolicyStore store =
      new InMemoryPolicyStore(NodeId.of(new byte[32]), (policy, proposal) -> {}, () -> 5);

  private void write(int times) {
    for (int i = 0; i < times; i++) {
      Proposal proposal =
          new Proposal(
              ProposalId.random(random),
              "mesh",
              store.snapshot().version(),
              List.of(Change.put(new ResourceKey("Site", "edge"), "{}", Change.ANY)),
              new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY));
      store.propose(proposal).toCompletableFuture().join();
    }
  }

  private static class Seen implements PolicyWatcher {
    final List<Long> versions = new ArrayList<>();
    long snapshot;

    @Override
    public void onRecord(PolicyRecord record) {
      versions.add(record.version());
    }

    @Override
    public void onSnapshot(PolicySnapshot now) {
      snapshot = now.version();
    }
  }

  @Test
  void aWatcherGetsMissedAndNewRecordsOnceAndInOrder() {
    write(5);
    Seen seen = new Seen();
    store.watch(2, seen);
    write(2);
    assertThat(seen.versions).containsExactly(3L, 4L, 5L, 6L, 7L);
  }

  @Test
  void aWatcherBehindTheRetainedLogGetsASnapshotFirst() {
    write(PolicyLimits.MAX_RECORDS + 2);
    Seen seen = new Seen();
    store.watch(1, seen);
    write(1);
    assertThat(seen.snapshot).isEqualTo(PolicyLimits.MAX_RECORDS + 2);
    assertThat(seen.versions).containsExactly(PolicyLimits.MAX_RECORDS + 3L);
  }

  @Test
  void aWatcherAheadOfTheStoreGetsOnlyNewerRecords() {
    Seen seen = new Seen();
    store.watch(3, seen);
    write(5);
    assertThat(seen.versions).containsExactly(4L, 5L);
  }

  @Test
  void aStoppedWatcherGetsNoMoreRecords() {
    Seen seen = new Seen();
    Runnable stop = store.watch(0, seen);
    write(3);
    stop.run();
    write(1);
    assertThat(seen.versions)
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 3).boxed().toList());
  }

  /** Throws on every notification. */
  private static final class Failing implements PolicyWatcher {
    @Override
    public void onRecord(PolicyRecord record) {
      throw new IllegalStateException("cannot read version " + record.version());
    }

    @Override
    public void onSnapshot(PolicySnapshot now) {
      throw new StackOverflowError();
    }
  }

  @Test
  void aFailingWatcherAffectsNeitherWritersNorOtherWatchers() {
    Seen before = new Seen();
    Seen after = new Seen();
    store.watch(0, before);
    store.watch(0, new Failing());
    store.watch(0, after);

    write(4);

    assertThat(before.versions).containsExactly(1L, 2L, 3L, 4L);
    assertThat(after.versions).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void aWatcherThatFailedOnARecordResumesFromASnapshot() {
    Seen seen =
        new Seen() {
          @Override
          public void onRecord(PolicyRecord record) {
            if (record.version() == 2) {
              throw new IllegalStateException("no room in a queue");
            }
            super.onRecord(record);
          }
        };
    store.watch(0, seen);

    write(3);

    assertThat(seen.versions).containsExactly(1L, 3L);
    assertThat(seen.snapshot).isEqualTo(2);
  }

  @Test
  void aWatcherMayStopItselfAndRegisterAnother() {
    Seen next = new Seen();
    List<Runnable> stops = new ArrayList<>();
    Seen first =
        new Seen() {
          @Override
          public void onRecord(PolicyRecord record) {
            super.onRecord(record);
            stops.forEach(Runnable::run);
            store.watch(record.version(), next);
          }
        };
    stops.add(store.watch(0, first));

    write(3);

    assertThat(first.versions).containsExactly(1L);
    assertThat(next.versions).containsExactly(2L, 3L);
  }

  /** A slow watcher delays only its own notifications. */
  @Test
  void aSlowWatcherBlocksNeitherWritersNorOtherWatchers() throws Exception {
    CountDownLatch busy = new CountDownLatch(1);
    CountDownLatch free = new CountDownLatch(1);
    Seen slow =
        new Seen() {
          @Override
          public void onRecord(PolicyRecord record) {
            busy.countDown();
            await(free);
            super.onRecord(record);
          }
        };
    write(1);
    Thread registering = new Thread(() -> store.watch(0, slow));
    registering.start();
    await(busy);
    Seen other = new Seen();
    store.watch(0, other);

    write(2);

    assertThat(other.versions).containsExactly(1L, 2L, 3L);
    assertThat(slow.versions).isEmpty();
    free.countDown();
    registering.join();
    assertThat(slow.versions).containsExactly(1L, 2L, 3L);
  }

  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
