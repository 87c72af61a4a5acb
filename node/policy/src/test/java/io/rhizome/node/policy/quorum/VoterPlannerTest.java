// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class VoterPlannerTest {
  private static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(60);

  @TempDir Path dir;
  private final AtomicLong now = new AtomicLong();
  private final List<NodeId> nodes = new ArrayList<>();
  private final List<Roster.Entry> entries = new ArrayList<>();
  private VoterPlanner planner;

  @BeforeEach
  void fiveNodes() throws Exception {
    for (int i = 1; i <= 5; i++) {
      Identity identity = Identity.loadOrCreate(dir.resolve(i + ".key"));
      entries.add(Roster.Entry.of("node-" + i, identity, new TreeMap<>()));
      nodes.add(identity.nodeId());
    }
    startPlanner();
  }

  private void limit(Vote vote, int... indexes) {
    for (int i : indexes) {
      entries.set(i, entries.get(i).withRights(NodeRights.ALL.withVote(vote)));
    }
    startPlanner();
  }

  private void startPlanner() {
    // The last is not enrolled any more.
    EnrolledMembers enrolled = EnrollmentFixtures.of(new Roster(entries.subList(0, 4), List.of()));
    planner =
        new VoterPlanner(
            nodes.get(0),
            enrolled,
            new VoterLinks((site, other) -> false, node -> false),
            GONE_NANOS,
            now::get);
  }

  private SortedSet<NodeId> first(int count) {
    return new TreeSet<>(nodes.subList(0, count));
  }

  private void pass(long seconds, SortedSet<NodeId> usable, SortedSet<NodeId> voters) {
    for (long i = 0; i < seconds; i++) {
      now.addAndGet(TimeUnit.SECONDS.toNanos(1));
      planner.observe(usable, voters);
    }
  }

  @Test
  void invitesStableNodesUntilTheDesiredVoterCountIsReached() {
    pass(10, first(4), first(1));
    assertThat(planner.nextStep(first(1), 1)).isEmpty();
    assertThat(planner.nextStep(first(1), 3))
        .hasValueSatisfying(step -> assertThat(step).isInstanceOf(VoterPlanner.Step.Invite.class));
    assertThat(planner.nextStep(first(3), 3)).isEmpty();
  }

  @Test
  void repeatsAnInvitationEveryThreeSeconds() {
    pass(10, first(4), first(2));
    Optional<VoterPlanner.Step> asked = planner.nextStep(first(2), 3);
    assertThat(asked)
        .hasValueSatisfying(step -> assertThat(step).isInstanceOf(VoterPlanner.Step.Invite.class));
    pass(2, first(4), first(2));
    assertThat(planner.nextStep(first(2), 3)).isEmpty();
    pass(1, first(4), first(2));
    assertThat(planner.nextStep(first(2), 3)).isEqualTo(asked);
  }

  @Test
  void removesAVoterAfterALongAbsence() {
    pass(10, first(4), first(3));
    SortedSet<NodeId> left = first(4);
    left.remove(nodes.get(2));
    pass(59, left, first(3));
    assertThat(planner.nextStep(first(3), 3)).isEmpty();
    pass(5, left, first(3));
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Remove(nodes.get(2)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keepsAnAbsentVoterWhileTheOthersLackAMajority(boolean leaderLeaves) {
    planner.setLeaving(leaderLeaves ? first(1) : first(0));
    SortedSet<NodeId> usable = first(4);
    usable.remove(nodes.get(2));
    pass(59, usable, first(3));
    usable.remove(nodes.get(1));
    pass(5, usable, first(3));
    assertThat(planner.nextStep(first(3), 3)).isEmpty();

    usable.add(nodes.get(1));
    pass(1, usable, first(3));
    planner.setSuspected(List.of(nodes.get(1)));
    assertThat(planner.nextStep(first(3), 3)).isEmpty();

    planner.setSuspected(List.of());
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Remove(nodes.get(2)));
  }

  @Test
  void removesADeadVoterBeforeARunningOneWithoutTheRight() {
    for (int dead : List.of(1, 2)) {
      limit(Vote.NO, 1, 2);
      SortedSet<NodeId> usable = first(4);
      usable.remove(nodes.get(dead));
      pass(10, usable, first(3));

      assertThat(planner.nextStep(first(3), 3))
          .contains(new VoterPlanner.Step.Remove(nodes.get(dead)));
    }
  }

  @Test
  void aRevokedVoterLosesItsVoteAtOnce() {
    SortedSet<NodeId> voters = new TreeSet<>(List.of(nodes.get(0), nodes.get(1), nodes.get(4)));
    pass(10, first(4), voters);
    assertThat(planner.nextStep(voters, 3)).contains(new VoterPlanner.Step.Remove(nodes.get(4)));
  }

  @Test
  void aLeavingVoterKeepsItsVoteUntilASuccessorHasJoined() {
    pass(10, first(4), first(3));
    planner.setLeaving(List.of(nodes.get(1)));
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Invite(nodes.get(3)));
    assertThat(planner.mayRemove(nodes.get(1))).isFalse();

    pass(1, first(4), first(4));
    assertThat(planner.nextStep(first(4), 3)).contains(new VoterPlanner.Step.Retire(nodes.get(1)));
    assertThat(planner.mayRemove(nodes.get(1))).isTrue();
  }

  @Test
  void aLeavingVoterWithoutSuccessorIsNotInvitedBack() {
    pass(10, first(3), first(3));
    planner.setLeaving(List.of(nodes.get(2)));
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Retire(nodes.get(2)));
    pass(60, first(3), first(2));
    assertThat(planner.nextStep(first(2), 3)).isEmpty();
  }

  @Test
  void theOnlyVoterHandsOverToTheOnlyOtherNode() {
    planner.setLeaving(List.of(nodes.get(0)));
    pass(10, first(1), first(1));
    assertThat(planner.nextStep(first(1), 3)).isEmpty();
    pass(10, first(2), first(1));
    assertThat(planner.nextStep(first(1), 3)).contains(new VoterPlanner.Step.Invite(nodes.get(1)));
    assertThat(planner.nextStep(first(2), 3)).contains(new VoterPlanner.Step.Retire(nodes.get(0)));
  }

  @Test
  void aLeavingVoterStaysWhileAnotherIsDown() {
    planner.setLeaving(List.of(nodes.get(1)));
    pass(10, first(2), first(3));
    assertThat(planner.nextStep(first(3), 3)).isEmpty();
    pass(60, first(2), first(3));
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Remove(nodes.get(2)));
  }

  @Test
  void readsTheDesiredVoterCountFromPolicy() {
    assertThat(DesiredVoterCount.of(PolicySnapshot.EMPTY)).isEqualTo(3);
    ResourceKey key = new ResourceKey("Mesh", "m");
    TreeMap<ResourceKey, Resource> resources = new TreeMap<>();
    resources.put(key, new Resource(key, 1, "{\"voters\":5}", "op", 0));
    assertThat(DesiredVoterCount.of(new PolicySnapshot(1, resources))).isEqualTo(5);
  }

  /**
   * Threat model: a node with limited rights cannot "vote, lead or be followed without the right to
   * vote".
   */
  @Test
  void aNodeWithoutTheRightIsNeitherInvitedNorAccepted() {
    limit(Vote.NO, 1, 2);
    pass(120, first(4), first(1));
    assertThat(planner.nextStep(first(1), 3)).isEmpty();
    assertThat(planner.mayJoin(nodes.get(1), first(2))).isFalse();
  }

  @Test
  void aVoterWhoseRightIsEndingHandsOverAndOneWithoutItIsRemovedAtOnce() {
    limit(Vote.ENDING, 1);
    pass(10, first(4), first(3));
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Invite(nodes.get(3)));
    assertThat(planner.nextStep(first(4), 3)).contains(new VoterPlanner.Step.Retire(nodes.get(1)));

    limit(Vote.NO, 1);
    pass(10, first(4), first(3));
    assertThat(planner.nextStep(first(3), 3)).contains(new VoterPlanner.Step.Remove(nodes.get(1)));
  }

  @Test
  void aRecoveredLeaderWithoutTheRightKeepsItsVoteUntilAnotherMayTakeIt() {
    limit(Vote.NO, 0, 1);
    pass(10, first(2), first(1));
    assertThat(planner.nextStep(first(1), 3)).isEmpty();
    pass(10, first(3), first(1));
    assertThat(planner.nextStep(first(1), 3)).contains(new VoterPlanner.Step.Invite(nodes.get(2)));
  }
}
