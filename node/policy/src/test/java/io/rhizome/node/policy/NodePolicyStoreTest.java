// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodePolicyStoreTest {
  private static final NodeId VOTER = NodeId.ofPublicKey(new byte[] {1});

  private final Random random = new Random(1);
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1);
  private final AtomicLong nanos = new AtomicLong();
  private final PolicyStore leader =
      new InMemoryPolicyStore(VOTER, (policy, proposal) -> {}, () -> 5);
  private final PolicyFeed feed = new PolicyFeed(PolicyImage.EMPTY);
  private @Nullable PolicyException failure;

  /** A replica that gets the leader's changes only when the test publishes them. */
  private final class Replica implements PolicyStore {
    @Override
    public CompletionStage<Long> propose(Proposal proposal) {
      return failure == null ? leader.propose(proposal) : CompletableFuture.failedFuture(failure);
    }

    @Override
    public PolicyImage image() {
      return feed.image();
    }

    @Override
    public Runnable watch(long after, PolicyWatcher watcher) {
      return feed.watch(after, watcher);
    }

    @Override
    public PolicyStatus status() {
      return new PolicyStatus(
          PolicyStatus.Role.FOLLOWER, List.of(VOTER), Optional.empty(), 0, 0, Long.MAX_VALUE);
    }

    @Override
    public void close() {}
  }

  private PolicyStore store(long leastVersion) {
    return new NodePolicyStore(
        new Replica(), leastVersion, id -> Optional.of("berlin-1"), thread, nanos::get);
  }

  private CompletableFuture<Long> write(PolicyStore through) {
    return through
        .propose(
            new Proposal(
                ProposalId.random(random),
                "mesh",
                leader.snapshot().version(),
                List.of(Change.put(new ResourceKey("Site", "edge"), "{}", Change.ANY)),
                new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY)))
        .toCompletableFuture();
  }

  @AfterEach
  void stop() {
    thread.shutdownNow();
  }

  @Test
  void hidesACopyThatIsOlderThanWhatTheNodeHasSeen() {
    write(leader).join();
    feed.publish(leader.image());
    PolicyStore store = store(2);
    List<Long> seen = new ArrayList<>();
    PolicyWatcher.ofKinds(store, any -> true, policy -> seen.add(policy.version()));
    assertThat(store.image()).isEqualTo(PolicyImage.EMPTY);

    write(leader).join();
    feed.publish(leader.image());
    assertThat(seen).containsOnly(2L);
  }

  @Test
  void aNewWatcherGetsTheStateOnceHoweverLongItsHistory() {
    for (int i = 0; i < 5; i++) {
      write(leader).join();
    }
    List<Long> seen = new ArrayList<>();

    PolicyWatcher.ofKinds(leader, any -> true, policy -> seen.add(policy.version()));
    write(leader).join();

    assertThat(seen).containsExactly(5L, 6L);
  }

  @Test
  void acknowledgesAWriteOnlyAfterEveryWatcherHasIt() {
    PolicyStore store = store(0);
    CompletableFuture<Long> written = write(store);
    List<Boolean> acknowledged = new ArrayList<>();
    PolicyWatcher.ofKinds(store, any -> true, policy -> acknowledged.add(written.isDone()));
    PolicyWatcher.ofKinds(store, any -> true, policy -> acknowledged.add(written.isDone()));

    feed.publish(leader.image());

    assertThat(acknowledged).containsExactly(false, false);
    assertThat(written).isCompletedWithValue(1L);
  }

  @Test
  void aWriteThatNeverComesBackFailsAndSaysThatItIsCommitted() {
    CompletableFuture<Long> written = write(store(0));
    assertThat(written).isNotDone();
    List.copyOf(thread.getQueue()).forEach(Runnable::run);
    assertThatThrownBy(written::join).hasMessageContaining("committed as version 1");
  }

  @Test
  void namesVotersAndAdvisesARecoveryOnlyAfterALastingOutage() {
    PolicyStore store = store(0);
    failure =
        PolicyException.undecided(false, "no quorum (1 of 2 voters unreachable: [" + VOTER + "])");
    assertThatThrownBy(write(store)::join)
        .cause()
        .hasMessage(
            "no quorum (1 of 2 voters unreachable: [berlin-1]); nothing was changed; try again in a moment");

    nanos.set(TimeUnit.SECONDS.toNanos(61));
    assertThatThrownBy(write(store)::join)
        .hasMessageContaining("for 61 s")
        .hasMessageContaining("rhizome policy recover --from NODE");
  }
}
