// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class SwitchingPolicyStoreTest {
  private final Random random = new Random(1);
  private final List<Proposal> written = new ArrayList<>();

  private static PolicyStore store() {
    return new InMemoryPolicyStore(NodeId.of(new byte[32]), (policy, proposal) -> {}, () -> 5);
  }

  private void write(PolicyStore store) {
    Proposal proposal =
        new Proposal(
            ProposalId.random(random),
            "mesh",
            store.snapshot().version(),
            List.of(Change.put(new ResourceKey("Site", "edge"), "{}", Change.ANY)),
            new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY));
    written.add(proposal);
    store.propose(proposal).toCompletableFuture().join();
  }

  @Test
  void watchersGetEveryVersionOnceAcrossASwitch() {
    PolicyStore first = store();
    SwitchingPolicyStore switching = new SwitchingPolicyStore(first);
    List<Long> seen = new ArrayList<>();
    switching.watch(
        0,
        new PolicyWatcher() {
          @Override
          public void onRecord(PolicyRecord record) {
            seen.add(record.version());
          }

          @Override
          public void onSnapshot(PolicySnapshot now) {
            seen.add(-now.version());
          }
        });
    write(switching);
    write(switching);
    PolicyStore second = store();
    List.copyOf(written).forEach(proposal -> second.propose(proposal).toCompletableFuture().join());
    write(second);
    switching.switchTo(second);
    write(switching);
    write(first);
    assertThat(seen).containsExactly(1L, 2L, 3L, 4L);
    assertThat(switching.snapshot().version()).isEqualTo(4);
  }

  @Test
  void theVersionNeverDecreasesWhileTheNextStoreCatchesUp() {
    PolicyStore first = store();
    SwitchingPolicyStore switching = new SwitchingPolicyStore(first);
    write(switching);
    write(switching);
    PolicyStore second = store();
    switching.switchOnceCaughtUp(second, Runnable::run, () -> true);
    assertThat(switching.snapshot().version()).isEqualTo(2);

    for (Proposal proposal : List.copyOf(written)) {
      second.propose(proposal).toCompletableFuture().join();
      assertThat(switching.snapshot().version()).isEqualTo(2);
    }
    write(second);
    assertThat(switching.snapshot().version()).isEqualTo(3);
  }

  @Test
  void switchesAtOnceToAStoreThatHasCaughtUp() {
    SwitchingPolicyStore switching = new SwitchingPolicyStore(store());
    PolicyStore second = store();
    switching.switchOnceCaughtUp(second, Runnable::run, () -> true);
    write(second);
    assertThat(switching.snapshot().version()).isEqualTo(1);
  }

  @Test
  void doesNotSwitchIfTheSwitchIsNoLongerWanted() {
    PolicyStore first = store();
    SwitchingPolicyStore switching = new SwitchingPolicyStore(first);
    write(switching);
    PolicyStore second = store();
    AtomicBoolean wanted = new AtomicBoolean(true);
    switching.switchOnceCaughtUp(second, Runnable::run, wanted::get);

    wanted.set(false);
    write(second);
    write(second);
    assertThat(switching.snapshot().version()).isEqualTo(1);
  }

  /** Joining nodes stop their watch when it is fulfilled, which may be while a vote changes. */
  @Test
  void aWatcherThatStopsItselfDoesNotHoldUpAChangeOfStores() throws Exception {
    SwitchingPolicyStore switching = new SwitchingPolicyStore(store());
    CountDownLatch told = new CountDownLatch(1);
    CountDownLatch switched = new CountDownLatch(1);
    List<Runnable> stops = new CopyOnWriteArrayList<>();
    PolicyWatcher watcher =
        new PolicyWatcher() {
          @Override
          public void onRecord(PolicyRecord record) {
            told.countDown();
            try {
              assertThat(switched.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
            stops.forEach(Runnable::run);
          }

          @Override
          public void onSnapshot(PolicySnapshot now) {}
        };
    stops.add(switching.watch(0, watcher));
    Thread writer = new Thread(() -> write(switching));
    writer.start();
    assertThat(told.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();

    PolicyStore next = store();
    switching.switchTo(next);
    switched.countDown();

    writer.join(Patience.LIMIT.toMillis());
    assertThat(writer.isAlive()).isFalse();
  }
}
