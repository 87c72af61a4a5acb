// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CheckContactResponse;
import io.rhizome.node.models.Fakes;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** How a node reads its peers' answers to {@code CheckContact}, before its switch and on trial. */
final class ContactTest {
  private static final NodeId A = Fakes.node(1);
  private static final NodeId B = Fakes.node(2);
  private static final NodeId C = Fakes.node(3);

  @Test
  void aVoterThatReachesAMajorityMustHavePolicy() {
    assertThat(Trial.mayLackPolicy(A, List.of(A), Map.of())).isFalse();
    assertThat(Trial.mayLackPolicy(A, List.of(A), Map.of(B, false))).isFalse();
    assertThat(Trial.mayLackPolicy(A, List.of(A, B), Map.of(B, false))).isFalse();
    assertThat(Trial.mayLackPolicy(A, List.of(A, B, C), Map.of(C, false))).isFalse();
  }

  @Test
  void anyOtherNodeMustHavePolicyOnlyIfItsWitnessesHave() {
    assertThat(Trial.mayLackPolicy(A, List.of(A, B), Map.of(C, false))).isTrue();
    assertThat(Trial.mayLackPolicy(A, List.of(B), Map.of())).isTrue();
    assertThat(Trial.mayLackPolicy(A, List.of(B), Map.of(B, false))).isTrue();
    assertThat(Trial.mayLackPolicy(A, List.of(B), Map.of(B, true))).isFalse();
  }

  @Test
  void aNodeSwitchesOnlyIfAVoterWithCurrentPolicyKnowsOfNoStop() {
    CheckContactResponse current =
        CheckContactResponse.newBuilder().setHasCurrentPolicy(true).build();

    assertThat(ReleaseSwitch.allowsSwitch(current)).isTrue();
    assertThat(ReleaseSwitch.allowsSwitch(current.toBuilder().setAttemptEnded(true).build()))
        .isFalse();
    assertThat(ReleaseSwitch.allowsSwitch(CheckContactResponse.getDefaultInstance())).isFalse();
    assertThat(ReleaseSwitch.allowsSwitch(null)).isFalse();
  }
}
