// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import static io.rhizome.gossip.swim.Fixtures.suspectMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.swim.port.GossipConfig;
import org.junit.jupiter.api.Test;

class SuspicionTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int MEMBERS = 10;

  private final GossipConfig config = GossipConfig.defaults();
  private final long shortest = config.suspicionNanos(MEMBERS);

  private Suspicion raise(int members) {
    Suspicion suspicion = Suspicion.raise(-SECOND, config, members, 0);
    suspicion.add(suspectMessage(9, 1));
    return suspicion;
  }

  private static boolean isOverAt(Suspicion suspicion, long nanos) {
    return suspicion.isExpired(nanos - SECOND) && !suspicion.isExpired(nanos - SECOND - 1);
  }

  @Test
  void anUnconfirmedSuspicionLastsSixTimesTheMinimumTimeout() {
    assertThat(isOverAt(raise(MEMBERS), 6 * shortest)).isTrue();
  }

  @Test
  void confirmationsShortenTheTimeoutDownToTheMinimum() {
    Suspicion suspicion = raise(MEMBERS);
    assertThat(suspicion.add(suspectMessage(9, 2))).isTrue();
    // log(2) / log(4) is a half.
    assertThat(isOverAt(suspicion, 6 * shortest - 5 * shortest / 2)).isTrue();
    assertThat(suspicion.add(suspectMessage(9, 3))).isTrue();
    assertThat(suspicion.add(suspectMessage(9, 4))).isTrue();
    assertThat(isOverAt(suspicion, shortest)).isTrue();
    assertThat(suspicion.add(suspectMessage(9, 5))).as("no more is wanted").isFalse();
    assertThat(suspicion.sourceCount()).isEqualTo(4);
  }

  @Test
  void eachSuspicionSourceCountsOnce() {
    Suspicion suspicion = raise(MEMBERS);
    assertThat(suspicion.add(suspectMessage(9, 1))).isFalse();
    assertThat(suspicion.add(suspectMessage(9, 2))).isTrue();
    assertThat(suspicion.add(suspectMessage(9, 2))).isFalse();
  }

  @Test
  void usesTheMinimumTimeoutIfNoOtherMemberCanConfirm() {
    assertThat(isOverAt(raise(2), config.suspicionNanos(2))).isTrue();
    assertThat(raise(2).add(suspectMessage(9, 2))).isFalse();
  }

  @Test
  void reachesTheMinimumTimeoutOnceAllMembersOfASmallMeshConfirm() {
    Suspicion suspicion = raise(3);
    assertThat(suspicion.add(suspectMessage(9, 2))).isTrue();
    assertThat(isOverAt(suspicion, config.suspicionNanos(3))).isTrue();
  }

  @Test
  void theSuspicionTimerCanBeRestarted() {
    Suspicion suspicion = raise(MEMBERS);
    suspicion.restartAt(0);
    assertThat(isOverAt(suspicion, 6 * shortest + SECOND)).isTrue();
  }

  @Test
  void challengesTheSuspectRepeatedly() {
    Suspicion suspicion = raise(MEMBERS);
    long call = -SECOND + shortest / 2;
    for (int i = 0; i < 20; i++) {
      assertThat(suspicion.isChallengeDue(call - 1)).isFalse();
      assertThat(suspicion.isChallengeDue(call)).isTrue();
      suspicion.onChallenged();
      call += shortest / 4;
    }
  }
}
