// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicySource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FollowerStateTest {
  private static final NodeId A = node(1);
  private static final NodeId B = node(2);

  private final FollowerState following = new FollowerState(new Random(1), 0);

  private static NodeId node(int first) {
    byte[] id = new byte[NodeId.BYTES];
    id[0] = (byte) first;
    return NodeId.of(id);
  }

  @Test
  void followsNobodyWhileNoVoterIsKnown() {
    assertThat(following.onTick(1)).isEmpty();
  }

  @Test
  void followsOneVoterUntilItsStreamEnds() {
    following.onVoters(List.of(A, B));
    assertThat(following.onTick(0)).isPresent();
    assertThat(following.onTick(Long.MAX_VALUE / 2)).isEmpty();
  }

  @Test
  void takesTheNextVoterAfterAWait() {
    following.onVoters(List.of(A, B));
    Optional<NodeId> first = following.onTick(0);
    following.onEnd(0);
    assertThat(following.onTick(FollowerState.WAIT_NANOS.first() / 2 - 1)).isEmpty();
    assertThat(following.onTick(FollowerState.WAIT_NANOS.first())).isPresent().isNotEqualTo(first);
  }

  @Test
  void leavesAVoterWithoutAMajorityAndGivesTheNextMoreTime() {
    following.onVoters(List.of(A, B));
    long now = 0;
    for (long seconds : List.of(2L, 4L, 8L, 16L, 32L, 60L, 60L)) {
      assertThat(following.onTick(now)).isPresent();
      following.onReport(report(false, A, B), now);
      following.onReport(report(false, A, B), now + 1);
      now += seconds * 1_000_000_000L;
      assertThat(following.shouldLeave(now - 1)).isFalse();
      assertThat(following.shouldLeave(now)).isTrue();
      following.onEnd(now);
      assertThat(following.shouldLeave(now)).isFalse();
      now += FollowerState.WAIT_NANOS.longest();
    }
  }

  @Test
  void staysWithAVoterThatRegainsItsMajorityOrIsTheOnlyOne() {
    following.onReport(report(false, A), 0);
    assertThat(following.shouldLeave(FollowerState.PATIENCE_NANOS.longest())).isFalse();
    following.onReport(report(true, A, B), 1);
    assertThat(following.shouldLeave(FollowerState.PATIENCE_NANOS.longest())).isFalse();
  }

  @Test
  void anOldListOfVotersHidesNoNewerVoter() {
    following.onVoters(List.of(A, B));
    Optional<NodeId> first = following.onTick(0);
    following.onReport(report(false, first.orElseThrow()), 0);
    following.onEnd(0);
    assertThat(following.onTick(FollowerState.WAIT_NANOS.first())).isPresent().isNotEqualTo(first);
  }

  private static PolicySource.Voting report(boolean current, NodeId... voters) {
    return new PolicySource.Voting(List.of(voters), current, 0);
  }

  @Test
  void triesAllVotersQuicklyAfterEachLongWaitAndAtOnceOnNews() {
    following.onVoters(List.of(A, B));
    long now = 0;
    for (int round = 0; round < 10; round++) {
      now += FollowerState.WAIT_NANOS.longest();
      assertThat(following.onTick(now)).isPresent();
      following.onEnd(now);
      now += FollowerState.WAIT_NANOS.first();
      assertThat(following.onTick(now)).isPresent();
      following.onEnd(now);
    }
    assertThat(following.onTick(now + FollowerState.WAIT_NANOS.first())).isEmpty();

    following.hasten(now);

    assertThat(following.onTick(now)).isPresent();
  }

  @Test
  void backsOffUpToALimitAndResetsAfterProgress() {
    following.onVoters(List.of(A));
    long now = 0;
    for (int i = 0; i < 10; i++) {
      assertThat(following.onTick(now)).contains(A);
      following.onEnd(now);
      now += FollowerState.WAIT_NANOS.longest();
    }
    assertThat(following.onTick(now)).contains(A);
    following.onEnd(now);
    assertThat(following.onTick(now + FollowerState.WAIT_NANOS.longest() / 2 - 1)).isEmpty();
    assertThat(following.onTick(now + FollowerState.WAIT_NANOS.longest())).contains(A);
    following.onProgress();
    following.onEnd(now);
    assertThat(following.onTick(now + FollowerState.WAIT_NANOS.first())).contains(A);
  }

  @Test
  void triesAReferredVoterAtOnce() {
    following.onVoters(List.of(A));
    assertThat(following.onTick(0)).contains(A);
    following.onEnd(0);

    following.onReferral(List.of(B), 1);

    assertThat(following.onTick(1)).contains(B);
  }
}
