// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.epoch;
import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.quorum.QuorumState.Action;
import io.rhizome.node.policy.quorum.QuorumState.State;
import io.rhizome.node.policy.quorum.QuorumState.StoredVote;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Node 1 is the subject; node 2 is the founder. */
class QuorumStateTest {
  private static final NodeId SELF = node(1);
  private static final NodeId FOUNDER = node(2);
  private static final List<NodeId> THREE = List.of(node(1), node(2), node(3));
  private static final List<NodeId> OTHERS = List.of(node(2), node(3));
  private static final StoredVote NONE = new StoredVote(false, "", false);
  private static final StoredVote FIRST = new StoredVote(true, "", false);

  private final QuorumState state = new QuorumState(SELF, FOUNDER, null);

  private static Action open(List<NodeId> beside) {
    return new Action.Open(new TreeSet<>(beside));
  }

  private void votes() {
    assertThat(state.onStart()).containsExactly(new Action.Load());
    assertThat(state.onLoaded(FIRST, THREE)).containsExactly(open(OTHERS));
    assertThat(state.onOpened("")).isEmpty();
    assertThat(state.onVote()).containsExactly(new Action.Serve());
    assertThat(state.state()).isEqualTo(State.VOTER);
  }

  @Test
  void loadingToFollowerFollowsTheFounder() {
    assertThat(state.onLoaded(NONE, List.of()))
        .containsExactly(new Action.Follow(List.of(FOUNDER), false));
    assertThat(state.state()).isEqualTo(State.FOLLOWER);
  }

  @Test
  void loadingToFollowerMakesTheFounderProbeBeforeBootstrapping() {
    QuorumState founder = new QuorumState(FOUNDER, FOUNDER, null);
    assertThat(founder.onLoaded(NONE, List.of())).contains(new Action.Probe());
    assertThat(founder.onFounding()).containsExactly(open(List.of()));
    assertThat(founder.state()).isEqualTo(State.OPENING);
  }

  @Test
  void loadingToOpeningJoinsTheFounderIfNoOtherVotersAreKnown() {
    assertThat(state.onLoaded(FIRST, List.of())).containsExactly(open(List.of(FOUNDER)));
  }

  @Test
  void loadingToResigningGivesUpAVoteOfAnEarlierEpoch() {
    state.onEpoch(epoch(1, 3));
    assertThat(state.onLoaded(FIRST, THREE))
        .containsExactly(new Action.Resign(List.of(node(3)), true));
    assertThat(state.onResigned()).isEmpty();
    assertThat(state.state()).isEqualTo(State.FOLLOWER);
  }

  @Test
  void loadingToRecoveringResumesAnInterruptedRecovery() {
    state.onEpoch(epoch(1, 1));
    assertThat(state.onLoaded(new StoredVote(true, "", true), THREE))
        .containsExactly(new Action.Resume());
    assertThat(state.onRecovered(epoch(1, 1).label())).isEmpty();
    assertThat(state.state()).isEqualTo(State.VOTER);
  }

  @Test
  void followerToOpeningAtAnInvitation() {
    state.onLoaded(NONE, List.of());
    assertThat(state.onInvited(OTHERS)).containsExactly(open(OTHERS));
    assertThat(state.onInvited(OTHERS)).as("while it opens").isEmpty();
  }

  @Test
  void followerToOpeningIfStillListedAsAVoterAfterLosingItsDirectory() {
    state.onLoaded(NONE, List.of());
    assertThat(state.onTick(0, OTHERS)).isEmpty();
    assertThat(state.onTick(0, THREE)).containsExactly(open(OTHERS));
  }

  @Test
  void joiningToResigningIfTheJoinIsRefused() {
    state.onLoaded(NONE, List.of());
    state.onInvited(OTHERS);
    state.onOpened("");
    assertThat(state.onRefused(OTHERS)).containsExactly(new Action.Resign(OTHERS, false));
  }

  @Test
  void openingToResigningIfANewEpochBeganMeanwhile() {
    state.onLoaded(FIRST, THREE);
    assertThat(state.onEpoch(epoch(1, 3))).as("its voter is being opened").isEmpty();
    assertThat(state.onOpened("")).containsExactly(new Action.Resign(List.of(node(3)), true));
  }

  @Test
  void voterToResigningAtANewerEpochAndFollowsAStillNewerOne() {
    votes();
    assertThat(state.onEpoch(epoch(1, 3)))
        .containsExactly(new Action.Resign(List.of(node(3)), true));
    assertThat(state.onEpoch(epoch(2, 2))).isEmpty();
    assertThat(state.onResigned()).containsExactly(new Action.Follow(List.of(node(2)), true));
  }

  @Test
  void voterToResigningIfOthersRemovedItsVote() {
    votes();
    assertThat(state.onLostVote(OTHERS)).containsExactly(new Action.Resign(OTHERS, false));
  }

  @Test
  void voterToRecoveringOnARecoveryOrder() {
    votes();
    assertThat(state.canRecover()).isTrue();
    assertThat(state.onRecoveryOrder(epoch(1, 1))).containsExactly(new Action.Recover(epoch(1, 1)));
    assertThat(state.canRecover()).isFalse();
    assertThatThrownBy(() -> state.onRecoveryOrder(epoch(2, 1)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void recoveringToResigningIfAnotherNodeBeganANewerEpoch() {
    votes();
    state.onRecoveryOrder(epoch(1, 1));
    assertThat(state.onEpoch(epoch(2, 3))).isEmpty();
    assertThat(state.onRecovered(epoch(1, 1).label()))
        .containsExactly(new Action.Resign(List.of(node(3)), true));
  }

  @Test
  void failedToLoadingAfterAPauseThatDoublesUpToAMinute() {
    long now = 0;
    long pause = QuorumState.RETRY_NANOS.first();
    for (int failure = 0; failure < 10; failure++) {
      assertThat(state.onFailure(now)).isEqualTo(pause);
      assertThat(state.canRecover()).isTrue();
      assertThat(state.onTick(now + pause - 1, THREE)).isEmpty();
      now += pause;
      assertThat(state.onTick(now, THREE)).containsExactly(new Action.Load());
      pause = Math.min(2 * pause, QuorumState.RETRY_NANOS.longest());
    }
    votes();
    assertThat(state.onFailure(now)).isEqualTo(QuorumState.RETRY_NANOS.first());
  }

  /** At most one disk action is in progress, for any order of events. */
  @Test
  void aBusyStateHasExactlyOnePendingAction() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      QuorumState walked = new QuorumState(SELF, random.nextBoolean() ? SELF : FOUNDER, null);
      int busy = busy(walked.onStart());
      int epochs = 0;
      for (int step = 0; step < 50; step++) {
        List<Action> actions =
            switch (random.nextInt(9)) {
              case 0 -> walked.onInvited(OTHERS);
              case 1 -> walked.onFounding();
              case 2 -> walked.onTick(step * QuorumState.RETRY_NANOS.longest(), THREE);
              case 3 -> walked.onEpoch(epoch(++epochs, 1 + random.nextInt(3)));
              case 4 -> walked.onLostVote(OTHERS);
              case 5 ->
                  walked.canRecover() ? walked.onRecoveryOrder(epoch(++epochs, 1)) : List.of();
              default -> end(walked, random, step);
            };
        busy = busy(actions) + (isBusy(walked.state()) && busy(actions) == 0 ? 1 : 0);
        assertThat(busy)
            .as("seed %d, step %d", seed, step)
            .isEqualTo(isBusy(walked.state()) ? 1 : 0);
      }
    }
  }

  private static List<Action> end(QuorumState walked, Random random, int step) {
    if (random.nextInt(10) == 0) {
      walked.onFailure(step * QuorumState.RETRY_NANOS.longest());
      return List.of();
    }
    return switch (walked.state()) {
      case LOADING -> walked.onLoaded(random.nextBoolean() ? NONE : FIRST, THREE);
      case OPENING -> walked.onOpened("");
      case JOINING -> random.nextBoolean() ? walked.onVote() : walked.onRefused(OTHERS);
      case RESIGNING -> walked.onResigned();
      case RECOVERING -> walked.onRecovered("1 " + SELF);
      case FOLLOWER, VOTER, FAILED -> List.of();
    };
  }

  private static boolean isBusy(State state) {
    return state == State.LOADING
        || state == State.OPENING
        || state == State.RESIGNING
        || state == State.RECOVERING;
  }

  private static int busy(List<Action> actions) {
    return (int)
        actions.stream()
            .filter(action ->
                !(action instanceof Action.Follow
                    || action instanceof Action.Probe
                    || action instanceof Action.Serve))
            .count();
  }
}
