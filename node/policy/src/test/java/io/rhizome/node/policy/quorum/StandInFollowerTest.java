// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.BootstrapDecisionTest.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.Proposal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandInFollowerTest {
  private static final Duration SOON = Duration.ofSeconds(2);

  private final VirtualScheduler time = new VirtualScheduler();
  private final StandInFollower standIn =
      new StandInFollower(node(1), new Leader(), time, time::nanoTime, () -> new Random(1));
  private int openStreams;

  /** Another voter, which has version 7 and a majority. */
  private final class Leader implements PolicySource {
    @Override
    public Runnable follow(NodeId voter, long after, Listener listener) {
      openStreams++;
      listener.onVoting(new Voting(List.of(node(1), node(2)), true, 1));
      listener.onImage(new PolicyImage(new PolicySnapshot(7, new TreeMap<>()), List.of()));
      return () -> openStreams--;
    }

    @Override
    public CompletionStage<Long> propose(NodeId voter, Proposal proposal) {
      return new CompletableFuture<>();
    }
  }

  @Test
  void followsOnlyWhileTheVoterIsStopped(@TempDir Path directory) throws IOException {
    VirtualVoter voter = new VirtualVoter(directory, "", node(1), new TreeSet<>(List.of(node(2))));
    standIn.tick(voter, PolicyImage.EMPTY);
    time.pass(SOON);
    assertThat(openStreams).isZero();

    voter.stopped = true;
    standIn.tick(voter, PolicyImage.EMPTY);
    time.pass(SOON);
    assertThat(voter.image().snapshot().version()).isEqualTo(7);
    assertThat(Objects.requireNonNull(voter.standIn).status().ageNanos())
        .isLessThan(SOON.toNanos());

    voter.stopped = false;
    standIn.tick(voter, PolicyImage.EMPTY);
    time.pass(SOON);
    assertThat(openStreams).isZero();
    assertThat(voter.standIn).isNull();
  }
}
