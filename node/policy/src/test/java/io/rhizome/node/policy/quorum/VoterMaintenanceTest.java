// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.SELF;
import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource.Voting;
import io.rhizome.node.policy.PolicyStatus.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Voter maintenance continues despite intermittent failures. */
class VoterMaintenanceTest {
  private static final Duration SOON = Duration.ofSeconds(10);

  @TempDir Path directory;

  /** A founder that has just founded policy alone now sees two others. */
  private VirtualMember founder() throws IOException {
    VirtualMember founder = new VirtualMember(directory, true);
    founder.time.pass(Duration.ofSeconds(2));
    founder.seen.addAll(List.of(SELF, node(2), node(3)));
    return founder;
  }

  @Test
  void theFounderOfAMeshInvitesOthersToVote() throws IOException {
    VirtualMember founder = founder();
    founder.time.pass(SOON);
    assertThat(founder.member.store().status().role()).isEqualTo(Role.LEADER);
    assertThat(founder.invited).isNotEmpty();
  }

  @Test
  void oneExceptionDoesNotStopPeriodicMaintenance() throws IOException {
    VirtualMember founder = founder();
    founder.failuresOfMembership = 3;
    founder.time.pass(SOON);
    assertThat(founder.failuresOfMembership).isZero();
    assertThat(founder.invited).isNotEmpty();
  }

  @Test
  void oneRejectedTaskStopsNeitherMaintenanceNorSnapshotWrites() throws IOException {
    VirtualMember founder = founder();
    founder.time.pass(SOON);
    founder.time.rejectAfter(0);
    founder.voter().commit(new PolicyImage(new PolicySnapshot(5, new TreeMap<>()), List.of()));
    founder.time.pass(SOON);
    founder.invited.clear();
    founder.voter().commit(new PolicyImage(new PolicySnapshot(6, new TreeMap<>()), List.of()));
    founder.time.pass(SOON);
    assertThat(founder.invited).isNotEmpty();
    assertThat(new VirtualMember(directory, true).member.store().snapshot().version())
        .as("the copy that it starts with")
        .isEqualTo(6);
  }

  @Test
  void aFailedOpenIsLoggedOnceAndRetriedWithBackoff() throws IOException {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger(QuorumDriver.class);
    lines.start();
    log.addAppender(lines);
    try {
      VirtualMember founder = new VirtualMember(directory, true);
      founder.openingFails = true;
      founder.time.pass(Duration.ofMinutes(10));
      assertThat(founder.attempts).isBetween(5, 20);
      assertThat(lines.list)
          .filteredOn(line -> line.getFormattedMessage().contains("votes is damaged"))
          .singleElement()
          .satisfies(line -> assertThat(line.getThrowableProxy()).isNull());

      founder.openingFails = false;
      founder.time.pass(Duration.ofMinutes(2));
      assertThat(founder.member.store().status().role()).isEqualTo(Role.LEADER);
    } finally {
      log.detachAppender(lines);
    }
  }

  @Test
  void aFollowerThatGetsNoVoteMayBeInvitedAgain() throws IOException {
    VirtualMember follower = new VirtualMember(directory, false);
    follower.getsItsVote = false;
    follower.time.pass(SOON);
    assertThat(follower.member.acceptInvitation(node(3), List.of(node(3))))
        .as("by a stranger")
        .isFalse();
    assertThat(follower.member.acceptInvitation(node(2), List.of(node(2)))).isTrue();
    follower.time.pass(SOON);
    follower.voter().ready.completeExceptionally(new IOException("no vote within 40 s"));
    follower.time.pass(SOON);
    assertThat(directory.resolve("policy/raft")).doesNotExist();

    follower.getsItsVote = true;
    assertThat(follower.member.acceptInvitation(node(2), List.of(node(2)))).isTrue();
    follower.time.pass(SOON);
    assertThat(follower.member.store().status().role()).isEqualTo(Role.VOTER);
  }

  @Test
  void aReplacedVoterResignsAlthoughItsFollowerCopyIsAheadOfItsLog() throws IOException {
    VirtualMember before = new VirtualMember(directory, false);
    before.time.pass(SOON);
    before.member.acceptInvitation(node(2), List.of(node(2)));
    before.time.pass(SOON);
    before.voter().commit(new PolicyImage(new PolicySnapshot(6, new TreeMap<>()), List.of()));
    before.time.pass(SOON);
    before.voter().commit(new PolicyImage(new PolicySnapshot(5, new TreeMap<>()), List.of()));
    VirtualMember restarted = new VirtualMember(directory, false);
    restarted.time.pass(SOON);
    assertThat(restarted.member.store().status().role()).isEqualTo(Role.FOLLOWER);
    VirtualVoter replaced = restarted.voter();
    replaced.ageNanos = Long.MAX_VALUE;
    restarted.votings.put(node(2), new Voting(List.of(node(2), node(3)), true, 7));
    restarted.time.pass(SOON);
    assertThat(replaced.closed).isTrue();
  }

  @Test
  void aNodeThatJoinedRemainsAFollowerUntilItIsPromoted() throws IOException {
    VirtualMember joining = new VirtualMember(directory, false);
    joining.getsItsVote = false;
    joining.time.pass(SOON);
    joining.member.acceptInvitation(node(2), List.of(node(2), node(3)));
    joining.time.pass(SOON);
    joining.voter().voters.remove(SELF);
    joining.voter().ready.complete(null);
    joining.time.pass(SOON);
    assertThat(joining.member.store().status().role()).isEqualTo(Role.FOLLOWER);
    joining.voter().voters.add(SELF);
    joining.time.pass(SOON);
    assertThat(joining.member.store().status().role()).isEqualTo(Role.VOTER);
  }

  @Test
  void aReturningVoterLearnsOfItsRemovalFromANewLeader() throws IOException {
    VirtualMember away = new VirtualMember(directory, false);
    away.time.pass(SOON);
    away.member.acceptInvitation(node(2), List.of(node(2)));
    away.time.pass(SOON);
    assertThat(away.member.store().status().role()).isEqualTo(Role.VOTER);

    List<NodeId> now = List.of(node(2), node(3));
    away.votings.put(node(2), new Voting(now, false, 0));
    away.votings.put(node(3), new Voting(now, true, 7));
    away.voter().ageNanos = SOON.toNanos();
    away.time.pass(SOON);

    assertThat(away.member.store().status().role()).isEqualTo(Role.FOLLOWER);
    assertThat(away.member.acceptInvitation(node(3), now)).isTrue();
  }
}
