// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.quorum.BootstrapDecision.Verdict;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class BootstrapDecisionTest {
  private static final NodeId SELF = node(1);
  private static final BootstrapDecision FRESH = new BootstrapDecision(SELF, true, false);
  private static final BootstrapDecision WIPED = new BootstrapDecision(SELF, false, false);
  private static final long LATER = BootstrapDecision.ALONE_NANOS;

  static NodeId node(int first) {
    byte[] id = new byte[NodeId.BYTES];
    id[0] = (byte) first;
    return NodeId.of(id);
  }

  private static SortedSet<NodeId> nodes(int... numbers) {
    SortedSet<NodeId> nodes = new TreeSet<>();
    for (int number : numbers) {
      nodes.add(node(number));
    }
    return nodes;
  }

  private static PeerPolicy knows(long version, int... voters) {
    return new PeerPolicy(nodes(voters), version);
  }

  @Test
  void aFreshNodeBootstrapsAfterAShortWaitWithoutPeers() {
    assertThat(FRESH.decide(0, 0, List.of())).isInstanceOf(Verdict.Wait.class);
    assertThat(FRESH.decide(LATER, 0, List.of())).isInstanceOf(Verdict.Found.class);
  }

  /** The founder's directory may be a copy, and the mesh cut off for now. */
  @Test
  void aNodeThatExpectsPeersWaitsMuchLongerBeforeBootstrapping() {
    BootstrapDecision copied = new BootstrapDecision(SELF, true, true);
    assertThat(copied.decide(20 * LATER, 0, List.of())).isInstanceOf(Verdict.Wait.class);
    assertThat(copied.decide(20 * LATER, 1, List.of(knows(9, 1, 2, 3))))
        .isEqualTo(new Verdict.Follow(nodes(1, 2, 3)));
    assertThat(copied.decide(LATER, 1, List.of(knows(0)))).isInstanceOf(Verdict.Found.class);
    assertThat(copied.decide(BootstrapDecision.PEERLESS_NANOS, 0, List.of()))
        .isInstanceOf(Verdict.Found.class);
  }

  @Test
  void aFreshNodeBootstrapsAtOnceIfPeersKnowNoOtherVoter() {
    assertThat(FRESH.decide(0, 2, List.of(knows(0, 1), knows(0))))
        .isInstanceOf(Verdict.Found.class);
  }

  @Test
  void doesNotBootstrapBeforeHalfOfThePeersHaveAnswered() {
    assertThat(FRESH.decide(LATER, 3, List.of(knows(0)))).isInstanceOf(Verdict.Wait.class);
  }

  @Test
  void followsTheVotersThatPeersReport() {
    List<PeerPolicy> answers =
        List.of(knows(0, 1), knows(9, 2, 3, 4), knows(9, 2, 3, 4), knows(9, 5));
    assertThat(FRESH.decide(LATER, 4, answers)).isEqualTo(new Verdict.Follow(nodes(2, 3, 4)));
    assertThat(WIPED.decide(LATER, 4, answers)).isEqualTo(new Verdict.Follow(nodes(2, 3, 4)));
  }

  @Test
  void aVoterWithAWipedDiskFollowsTheReportedVoters() {
    assertThat(WIPED.decide(LATER, 1, List.of(knows(9, 1, 2, 3))))
        .isEqualTo(new Verdict.Follow(nodes(1, 2, 3)));
  }

  @Test
  void advisesRecoveryIfOnlyCopiesAreLeft() {
    assertThat(why(FRESH.decide(LATER, 2, List.of(knows(9, 1), knows(8, 1)))))
        .contains("copies up to version 9")
        .contains("rhizome policy recover --from");
  }

  @Test
  void advisesAnEmptyPolicyIfNothingIsLeft() {
    assertThat(why(WIPED.decide(LATER, 0, List.of())))
        .contains("rhizome policy recover --from")
        .contains("rhizome policy restore FILE");
  }

  private static String why(Verdict verdict) {
    return ((Verdict.Stranded) verdict).why();
  }
}
