// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node that has just become the owner, in rounds of a virtual second. */
final class FormerOwnersTest {
  private static final NodeId FORMER = id(1);
  private static final NodeId IDLE = id(2);
  private static final long PATIENCE_SECONDS =
      TimeUnit.NANOSECONDS.toSeconds(FormerOwners.PATIENCE_NANOS);

  private final FormerOwners owners = new FormerOwners();
  private final Set<NodeId> usable = new HashSet<>(Set.of(FORMER, IDLE));
  private boolean flowing = true;
  private long nowNanos;

  private static NodeId id(int number) {
    byte[] bytes = new byte[NodeId.BYTES];
    Arrays.fill(bytes, (byte) number);
    return NodeId.of(bytes);
  }

  @BeforeEach
  void takeOver() {
    owners.onTakeover(nowNanos, List.of(FORMER, IDLE));
    owners.onFinished(nowNanos, IDLE);
  }

  private void run(long seconds, Runnable eachRound) {
    for (int i = 0; i < seconds; i++) {
      nowNanos += TimeUnit.SECONDS.toNanos(1);
      eachRound.run();
      owners.onRound(nowNanos, flowing, usable::contains);
    }
  }

  private void run(long seconds) {
    run(seconds, () -> {});
  }

  private void announce() {
    owners.onAnnouncement(nowNanos, FORMER);
  }

  @Test
  void waitsForANodeThatHasSaidNothingYet() {
    assertThat(owners.areAwaited()).isTrue();
    run(PATIENCE_SECONDS - 1);
    assertThat(owners.areAwaited()).isTrue();
    assertThat(owners.list()).containsExactly(FORMER);

    owners.onFinished(nowNanos, FORMER);
    assertThat(owners.areAwaited()).isFalse();
    assertThat(owners.list()).isEmpty();
  }

  @Test
  void waitsForAsLongAsSlowBatchesCome() {
    for (int batch = 0; batch < 5; batch++) {
      run(PATIENCE_SECONDS - 1);
      assertThat(owners.areAwaited()).isTrue();
      owners.onMessages(nowNanos, FORMER);
    }
    owners.onFinished(nowNanos, FORMER);
    assertThat(owners.areAwaited()).isFalse();
  }

  @Test
  void countsNoTimeWhileTheBrokerIsAway() {
    flowing = false;
    run(10 * PATIENCE_SECONDS);
    flowing = true;
    run(PATIENCE_SECONDS - 1);
    assertThat(owners.areAwaited()).isTrue();
  }

  @Test
  void stopsWaitingForANodeThatIsGone() {
    usable.remove(FORMER);
    run(1);
    assertThat(owners.areAwaited()).isFalse();
    assertThat(owners.list()).isEmpty();
  }

  @Test
  void waitsAgainForANodeThatReturnsEvenBeforeGossipKnows() {
    usable.remove(FORMER);
    run(1);
    run(10, this::announce);
    assertThat(owners.areAwaited()).isTrue();

    run(TimeUnit.NANOSECONDS.toSeconds(Ownership.LEASE_NANOS));
    assertThat(owners.areAwaited()).isFalse();
  }

  @Test
  void givesUpANodeThatOnlyAnnouncesUntilItsMessagesCome() {
    run(PATIENCE_SECONDS, this::announce);
    assertThat(owners.areAwaited()).isFalse();
    run(1, this::announce);
    assertThat(owners.areAwaited()).isFalse();
    assertThat(owners.list()).as("it still needs the claims").containsExactly(FORMER);

    owners.onMessages(nowNanos, FORMER);
    assertThat(owners.areAwaited()).isTrue();
  }

  @Test
  void doesNotWaitForMessagesThatItsDiskRefuses() {
    owners.onRefused(nowNanos, FORMER);
    run(1, this::announce);
    assertThat(owners.areAwaited()).isFalse();
  }

  @Test
  void ignoresAnAnswerToAClaimBeforeTheTakeover() {
    long askedNanos = nowNanos;
    owners.clear();
    run(1);
    takeOver();
    owners.onFinished(askedNanos, FORMER);
    assertThat(owners.areAwaited()).isTrue();
  }
}
