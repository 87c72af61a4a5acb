// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SitePollsTest {
  private static final NodeId PEER = NodeId.of(new byte[NodeId.BYTES]);

  private final Set<NodeId> live = new HashSet<>(Set.of(PEER));
  private final List<Runnable> timers = new ArrayList<>();
  private final List<CompletableFuture<Boolean>> asked = new ArrayList<>();
  private final SitePolls polls =
      new SitePolls(new Subject(), (delay, task) -> timers.add(task), () -> this.nowNanos);
  private boolean closed = true;
  private long nowNanos;
  private int changes;

  private final class Subject implements SitePolls.Subject {
    @Override
    public Set<NodeId> livePeers() {
      return Set.copyOf(live);
    }

    @Override
    public CompletableFuture<Boolean> poll(NodeId peer) {
      asked.add(new CompletableFuture<>());
      return asked.get(asked.size() - 1);
    }

    @Override
    public boolean isClosed() {
      return closed;
    }

    @Override
    public void onPeersChanged() {
      changes++;
    }

    @Override
    public void onRound() {}
  }

  @Test
  void aClosedStoreAsksEachPeerOnceWhenItAppearsAndSetsNoTimer() {
    polls.start();
    asked.remove(0).complete(true);
    polls.onMembership();
    assertThat(asked).isEmpty();

    live.clear();
    polls.onMembership();
    assertThat(changes).isEqualTo(3);
    live.add(PEER);
    polls.onMembership();

    assertThat(asked).hasSize(1);
    assertThat(timers).isEmpty();
  }

  @Test
  void returnsAQuestionUnlessItIsTheReturnOfItsOwn() {
    polls.start();
    polls.onPolledBy(PEER);
    asked.remove(0).complete(true);
    polls.onPolledBy(PEER);
    assertThat(asked).isEmpty();

    nowNanos += TimeUnit.SECONDS.toNanos(1);
    polls.onPolledBy(PEER);

    assertThat(asked).hasSize(1);
  }

  @Test
  void asksASilentPeerAgainUntilItIsGone() {
    polls.start();
    asked.remove(0).complete(false);
    timers.remove(0).run();
    asked.remove(0).complete(false);

    live.clear();
    polls.onMembership();
    timers.remove(0).run();

    assertThat(asked).isEmpty();
    assertThat(timers).isEmpty();
  }

  @Test
  void asksInRoundsOnlyWhileTheStoreIsOpen() {
    polls.start();
    closed = false;
    polls.wake();
    polls.wake();
    timers.remove(0).run();
    timers.remove(0).run();

    closed = true;
    timers.remove(0).run();

    assertThat(asked).hasSize(3);
    assertThat(timers).isEmpty();
  }
}
