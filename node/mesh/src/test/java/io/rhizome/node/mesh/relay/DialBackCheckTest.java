// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DialBackCheckTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long DAY = 86_400 * SECOND;

  private final Set<NodeId> inDoubt = new HashSet<>();
  private boolean metered;
  private final DialBackCheck check = new DialBackCheck(0, peer -> metered, inDoubt::contains);
  private final Member self = member(0, "a");
  private final Member neighbour = member(1, "a");
  private final Member remote = member(2, "b");
  private final Member third = member(3, "c");

  @Test
  void prefersAPeerWhoseDirectPathIsNotInDoubt() {
    inDoubt.add(id(2));

    assertThat(check.onTick(0, view(self, neighbour, remote, third))).isEqualTo(id(3));
  }

  @Test
  void asksAnotherSiteOnceAndAgainAfterAChangeOfAddress() {
    assertThat(check.onTick(0, view(self, neighbour, remote))).isEqualTo(id(2));
    assertThat(check.onTick(DAY, view(self, neighbour, remote))).as("one at a time").isNull();
    check.onAnswer(0, true);
    assertThat(check.onTick(DAY, view(self, neighbour, remote))).isNull();

    Member moved = member(id(0), "a", new Endpoint("other", 7700));
    assertThat(check.onTick(DAY, view(moved, neighbour, remote))).isEqualTo(id(2));
  }

  @Test
  void isSettledOnlyOnceItsQuestionAndThePauseAfterItHaveEnded() {
    assertThat(check.onTick(0, view(self, remote))).isEqualTo(id(2));
    assertThat(check.isSettled()).isFalse();
    check.onAnswer(0, true);
    assertThat(check.isSettled()).isFalse();

    assertThat(check.onTick(DAY, view(self, remote))).isNull();
    assertThat(check.isSettled()).isTrue();
  }

  @Test
  void aNeighboursSuccessHoldsOnlyUntilAnotherSiteCanBeAsked() {
    assertThat(check.onTick(0, view(self, neighbour))).isEqualTo(id(1));
    check.onAnswer(0, true);
    assertThat(check.onTick(DAY, view(self, neighbour))).isNull();
    assertThat(check.onTick(DAY, view(self, neighbour, remote))).isEqualTo(id(2));
  }

  @Test
  void asksAgainAfterAPeerHasStartedUnlessTheLinkIsMetered() {
    assertThat(check.onTick(0, view(self, remote))).isEqualTo(id(2));
    check.onAnswer(0, true);
    Member refuted = remoteWith(remote.incarnation() + 1);
    assertThat(check.onTick(DAY, view(self, refuted))).isNull();

    Member restarted = remoteWith(remote.incarnation() + (1L << 32));
    assertThat(check.onTick(DAY, view(self, restarted))).isEqualTo(id(2));
    check.onAnswer(DAY, true);

    metered = true;
    assertThat(check.onTick(2 * DAY, view(self, restarted, third))).isNull();
    metered = false;
    assertThat(check.onTick(2 * DAY, view(self, restarted, third))).isEqualTo(id(3));
  }

  @Test
  void asksAnotherPeerThanTheOneThatKnockedUnlessThereIsNone() {
    metered = true;
    assertThat(check.onTick(0, view(self, remote))).isEqualTo(id(2));
    check.onAnswer(0, true);
    check.onKnock(1, id(2));
    assertThat(check.onTick(1, view(self, remote))).isEqualTo(id(2));
    check.onAnswer(1, true);

    check.onKnock(2, id(3));
    assertThat(check.onTick(2, view(self, remote, third))).isEqualTo(id(2));
    check.onAnswer(2, true);
    check.onKnock(3, id(3));
    assertThat(check.onTick(3, view(self, remote, third))).as("after a pause only").isNull();
  }

  private Member remoteWith(long incarnation) {
    return new Member(
        remote.id(),
        remote.status(),
        incarnation,
        remote.state(),
        remote.rttNanos(),
        remote.reachability(),
        null,
        remote.relaying());
  }

  @Test
  void asksAnotherPeerAfterASuspicion() {
    var first = check.onTick(0, view(self, remote, third));
    check.onAnswer(0, true);
    Member refuted = new Member(id(0), self.status(), self.incarnation() + 1, self.state(), 0);
    assertThat(check.onTick(DAY, view(refuted, remote, third))).isNotNull().isNotEqualTo(first);
  }

  @Test
  void repeatsAFailedCheckWithTheSamePeerEverMoreRarely() {
    var first = check.onTick(0, view(self, remote, third));
    check.onAnswer(0, false);
    assertThat(check.isUnreachable()).isTrue();
    assertThat(check.onTick(2 * SECOND, view(self, remote, third))).isEqualTo(first);
    check.onAnswer(2 * SECOND, false);
    assertThat(check.onTick(9 * SECOND, view(self, remote, third))).isNull();
    assertThat(check.onTick(10 * SECOND, view(self, remote, third))).isEqualTo(first);
    check.onAnswer(10 * SECOND, true);
    assertThat(check.isUnreachable()).isFalse();
  }

  @Test
  void concludesNothingFromAPeerThatCannotBeAsked() {
    var first = check.onTick(0, view(self, remote, third));
    check.onNoAnswer(0);
    assertThat(check.isUnreachable()).isFalse();
    assertThat(check.onTick(2 * SECOND, view(self, remote, third))).isNotNull().isNotEqualTo(first);
  }

  @Test
  void asksNoPeerOnLoopbackOrBehindANat() {
    Member local = member(id(1), "b", new Endpoint("127.0.0.1", 7700));
    assertThat(check.onTick(0, view(self, local, member(2, "c", id(1))))).isNull();
  }
}
