// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.Proposal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A leader's snapshot replaces a voter's whole state, without any entry being decided. */
class FalseLogTest implements PolicyVerifier {
  private static final long FALSE_VERSION = 7;

  private final PolicyFeed applied = new PolicyFeed(PolicyImage.EMPTY);
  private final PolicyFeed readers = new PolicyFeed(PolicyImage.EMPTY);
  private final List<Long> saved = new ArrayList<>();
  private final List<String> reports = new ArrayList<>();
  private final PolicyPublisher shown =
      new PolicyPublisher(
          applied,
          readers,
          new VoterConfig.Verification(this, readers::image),
          (image, index) -> saved.add(image.snapshot().version()));

  private void apply(long version, long index) {
    applied.publish(new PolicyImage(new PolicySnapshot(version, new TreeMap<>()), List.of()));
    shown.onApplied(index, index);
  }

  @Test
  void aStateThatFailsVerificationIsNeitherShownNorSavedAndIsReportedOnce() {
    apply(5, 1);
    apply(FALSE_VERSION, 2);
    apply(FALSE_VERSION, 3);

    assertThat(readers.image().snapshot().version()).isEqualTo(5);
    assertThat(saved).containsExactly(5L);
    assertThat(shown.isRefusing()).isTrue();
    assertThat(shown.newestValid().snapshot().version()).as("a recovery begins with").isEqualTo(5);
    assertThat(reports).containsExactly("the log of its leader is false: 7 cannot follow 5");
  }

  @Test
  void theVoterShowsPolicyAgainOnceAStatePasses() {
    apply(FALSE_VERSION, 1);
    apply(9, 2);

    assertThat(readers.image().snapshot().version()).isEqualTo(9);
    assertThat(shown.isRefusing()).isFalse();
  }

  @Override
  public void checkReceived(PolicyImage held, PolicyImage next) throws PolicyException {
    if (next.snapshot().version() == FALSE_VERSION) {
      throw new PolicyException(
          PolicyException.Code.DENIED,
          FALSE_VERSION + " cannot follow " + held.snapshot().version());
    }
  }

  @Override
  public Optional<Origin> originOf(PolicyImage held, Proposal proposal) {
    return Optional.empty();
  }

  @Override
  public void checkDecision(PolicyImage held, PolicyImage next) {}

  @Override
  public void report(Optional<NodeId> sender, String why) {
    reports.add(why);
  }
}
