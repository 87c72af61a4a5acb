// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProposalForwarderTest {
  private static final NodeId A = node(1);
  private static final NodeId B = node(2);
  private static final NodeId C = node(3);
  private static final Proposal PROPOSAL =
      new Proposal(
          new ProposalId(1, 2),
          "mesh",
          0,
          List.of(Change.put(new ResourceKey("Site", "edge"), "{}", Change.ANY)),
          new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY));

  private final HeldTimers timers = new HeldTimers();
  private final Map<NodeId, CompletableFuture<Long>> asked = new ConcurrentSkipListMap<>();

  private static NodeId node(int first) {
    byte[] id = new byte[NodeId.BYTES];
    id[0] = (byte) first;
    return NodeId.of(id);
  }

  /** Runs a task only when the test has let its delay pass. */
  private static final class HeldTimers extends ScheduledThreadPoolExecutor {
    private final NavigableMap<Long, Runnable> byDelayMillis = new TreeMap<>();

    HeldTimers() {
      super(0);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      byDelayMillis.put(unit.toMillis(delay), task);
      return super.schedule(() -> {}, 1, TimeUnit.DAYS);
    }

    void passUntil(long millis) {
      while (byDelayMillis.floorKey(millis) != null) {
        byDelayMillis.pollFirstEntry().getValue().run();
      }
    }
  }

  /** Records requests, which the test completes. */
  private final class Source implements PolicySource {
    @Override
    public Runnable follow(NodeId voter, long after, Listener listener) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Long> propose(NodeId voter, Proposal proposal) {
      CompletableFuture<Long> answer = new CompletableFuture<>();
      asked.put(voter, answer);
      return answer;
    }
  }

  private CompletableFuture<Long> propose() {
    return ProposalForwarder.propose(new Source(), PROPOSAL, List.of(A, B, C), timers)
        .toCompletableFuture();
  }

  private CompletableFuture<Long> of(NodeId voter) {
    return Objects.requireNonNull(asked.get(voter));
  }

  private static PolicyException noQuorum() {
    return new PolicyException(Code.NO_QUORUM, "no quorum (2 of 3 voters unreachable)");
  }

  private static Code code(CompletableFuture<Long> result) {
    PolicyException refused = (PolicyException) result.handle((version, failure) -> failure).join();
    return refused.code();
  }

  @AfterEach
  void stop() {
    timers.shutdownNow();
  }

  @Test
  void asksOnlyTheFirstVoterIfItAnswers() {
    CompletableFuture<Long> result = propose();
    of(A).complete(7L);
    assertThat(result.join()).isEqualTo(7);
    assertThat(asked).containsOnlyKeys(A);
  }

  @Test
  void asksAllOtherVotersIfTheFirstHasNoQuorum() {
    CompletableFuture<Long> result = propose();
    of(A).completeExceptionally(noQuorum());
    assertThat(asked).containsOnlyKeys(A, B, C);
    of(C).complete(8L);
    assertThat(result.join()).isEqualTo(8);
  }

  @Test
  void asksAllOtherVotersIfTheFirstHasStopped() {
    CompletableFuture<Long> result = propose();
    of(A).completeExceptionally(new PolicyException(Code.FAILED, "0 bytes are free"));
    assertThat(result).isNotDone();
    of(B).complete(8L);
    assertThat(result.join()).isEqualTo(8);
  }

  @Test
  void failsWithTheVotersOwnErrorIfAllHaveStopped() {
    CompletableFuture<Long> result = propose();
    for (NodeId voter : List.of(A, B, C)) {
      of(voter).completeExceptionally(new PolicyException(Code.FAILED, "0 bytes are free"));
    }
    assertThat(code(result)).isEqualTo(Code.FAILED);
  }

  @Test
  void asksAllOtherVotersIfTheFirstIsSilent() {
    CompletableFuture<Long> result = propose();
    timers.passUntil(ProposalForwarder.PATIENCE_MILLIS);
    assertThat(asked).containsOnlyKeys(A, B, C);
    of(B).complete(9L);
    assertThat(result.join()).isEqualTo(9);
  }

  @Test
  void failsWithNoQuorumOnlyAfterAllVotersHaveFailed() {
    CompletableFuture<Long> result = propose();
    of(A).completeExceptionally(noQuorum());
    of(B).completeExceptionally(new ConnectException("refused"));
    assertThat(result).isNotDone();
    of(C).completeExceptionally(new ConnectException("refused"));
    assertThat(code(result)).isEqualTo(Code.NO_QUORUM);
    assertThatThrownBy(result::join).hasMessageContaining("2 of 3 voters unreachable");
  }

  @Test
  void failsWithinThreeSecondsIfTwoVotersNeverAnswer() {
    CompletableFuture<Long> result = propose();
    timers.passUntil(ProposalForwarder.PATIENCE_MILLIS);
    assertThat(asked).containsOnlyKeys(A, B, C);
    of(B).completeExceptionally(noQuorum());
    assertThat(result).isNotDone();

    timers.passUntil(3_000);

    assertThatThrownBy(() -> result.getNow(0L))
        .hasMessageContaining("may or may not be committed; no quorum (2 of 3 voters unreachable)");
    assertThat(code(result)).isEqualTo(Code.UNKNOWN);
  }

  @Test
  void aConflictIsFinalWithoutAskingOtherVoters() {
    CompletableFuture<Long> result = propose();
    of(A).completeExceptionally(new PolicyException(Code.CONFLICT, "found 9"));
    assertThat(code(result)).isEqualTo(Code.CONFLICT);
    assertThat(asked).containsOnlyKeys(A);
  }

  @Test
  void aPossibleCommitIsReportedAsUnknown() {
    CompletableFuture<Long> result = propose();
    of(A).completeExceptionally(new PolicyException(Code.UNKNOWN, "no answer in time"));
    of(B).completeExceptionally(noQuorum());
    of(C).completeExceptionally(noQuorum());
    assertThat(code(result)).isEqualTo(Code.UNKNOWN);
  }

  @Test
  void givesTheReasonOfSeveralVotersOnce() {
    CompletableFuture<Long> result = propose();
    for (NodeId voter : List.of(A, B, C)) {
      of(voter).completeExceptionally(PolicyException.undecided(true, "no answer in time"));
    }
    assertThatThrownBy(result::join)
        .cause()
        .hasMessage("the change may or may not be committed; no answer in time");
  }

  @Test
  void aCallThatBrokeOffMayHaveBeenCommitted() {
    CompletableFuture<Long> result = propose();
    of(A).completeExceptionally(new IOException("the connection was reset"));
    of(B).completeExceptionally(new ConnectException("refused"));
    of(C).completeExceptionally(new ConnectException("refused"));
    assertThat(code(result)).isEqualTo(Code.UNKNOWN);
  }
}
