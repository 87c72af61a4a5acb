// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.raft.Proposer.Outcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Commits a single voter's initial image, one part at a time. Thread-safe. */
final class ImageRestore {
  private static final int MAX_FAILURES = 200;
  private static final long RETRY_MILLIS = 50;

  private final Voter voter;
  private final ScheduledExecutorService scheduler;
  private final List<byte[]> parts;
  private final long version;
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private final AtomicInteger failures = new AtomicInteger();

  ImageRestore(Voter voter, ScheduledExecutorService scheduler, PolicyImage image) {
    this.voter = voter;
    this.scheduler = scheduler;
    this.parts = RestoredParts.of(PolicyCodec.encode(image));
    this.version = image.snapshot().version();
  }

  CompletableFuture<Void> start() {
    send(0);
    return result;
  }

  private void send(int part) {
    if (!voter.isLeader()) {
      retryFromStart("this node is not the leader yet");
      return;
    }
    MemberId self = voter.self();
    var _ =
        voter
            .proposer()
            .attempt(self, PolicyReplica.RESTORE, parts.get(part))
            .thenAccept(outcome -> onOutcome(part, outcome));
  }

  private void onOutcome(int part, Outcome outcome) {
    if (outcome instanceof Outcome.Failed failed) {
      retryFromStart(failed.why());
    } else if (outcome instanceof Outcome.Refused refused) {
      result.completeExceptionally(ProposalResult.refusal(refused.why()));
    } else if (voter.replica().feed().image().snapshot().version() == version) {
      result.complete(null);
    } else {
      onAnswer(part, ((Outcome.Answered) outcome).answer().toArray());
    }
  }

  private void onAnswer(int part, byte[] answer) {
    try {
      ProposalResult.read(answer);
    } catch (PolicyException e) {
      result.completeExceptionally(e);
      return;
    }
    if (part + 1 < parts.size()) {
      send(part + 1);
    } else {
      retryFromStart("the last part did not complete the image");
    }
  }

  /** Restarts from the first part, because the outcome of the earlier ones is unknown. */
  private void retryFromStart(String why) {
    Throwable stopped = voter.failure().cause();
    if (stopped != null || failures.incrementAndGet() > MAX_FAILURES) {
      String reason = stopped == null ? why : String.valueOf(stopped.getMessage());
      result.completeExceptionally(
          new PolicyException(Code.FAILED, "cannot restore policy: " + reason));
      return;
    }
    var _ = scheduler.schedule(() -> send(0), RETRY_MILLIS, TimeUnit.MILLISECONDS);
  }
}
