// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.follower;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.Proposal;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends one proposal from a follower to the voters. Thread-safe.
 *
 * <p>Goals: normally contact only one voter, report a lost majority within {@link #VERDICT_MILLIS},
 * and wait for a voter that may still find a leader.
 *
 * <p>Algorithm: ask one voter. If it fails or is silent for {@link #PATIENCE_MILLIS}, ask all
 * others in parallel, which is safe because proposals are idempotent. A commit or a definite
 * rejection ends the round. Otherwise it ends with the last response or, after the verdict time, as
 * soon as one voter has reported no quorum. A voter that has stopped, such as on a full disk,
 * rejects nothing: the others may still commit.
 *
 * <p>Example: of voters a, b and c only a is up. Voter b is silent, so a and c are asked. Voter a
 * reports no quorum at 2 s, and the round fails at 2.8 s.
 */
final class ProposalForwarder {
  static final long PATIENCE_MILLIS = 250;
  static final long VERDICT_MILLIS = 2_800;

  private final PolicySource source;
  private final Proposal proposal;
  private final List<NodeId> unasked;
  private final SortedSet<NodeId> silent = new TreeSet<>();

  /** The voters that could not be asked, by cause. */
  private final SortedMap<String, List<String>> unreachable = new TreeMap<>();

  private final CompletableFuture<Long> result = new CompletableFuture<>();

  /** The first reason that a voter gave. The others usually give the same. */
  private @Nullable String refusal;

  /** The failure of a voter that has stopped. It is the result unless another gives a reason. */
  private @Nullable PolicyException stop;

  private boolean maybeCommitted;
  private boolean verdictDue;

  private ProposalForwarder(PolicySource source, Proposal proposal, List<NodeId> voters) {
    this.source = source;
    this.proposal = proposal;
    this.unasked = new ArrayList<>(voters);
  }

  /** Completes with the committed version, or fails with a {@link PolicyException}. */
  static CompletionStage<Long> propose(
      PolicySource source,
      Proposal proposal,
      List<NodeId> voters,
      ScheduledExecutorService scheduler) {
    if (voters.isEmpty()) {
      return CompletableFuture.failedFuture(
          new PolicyException(Code.NO_QUORUM, "no voter is known to this node yet"));
    }
    ProposalForwarder round = new ProposalForwarder(source, proposal, voters);
    try {
      var others = scheduler.schedule(round::askOthers, PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
      var verdict = scheduler.schedule(round::onVerdict, VERDICT_MILLIS, TimeUnit.MILLISECONDS);
      round.ask(1);
      var _ =
          round.result.whenComplete((version, failure) -> {
            others.cancel(false);
            verdict.cancel(false);
          });
      return round.result;
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          new PolicyException(Code.FAILED, "policy is closed", e));
    }
  }

  private void askOthers() {
    ask(Integer.MAX_VALUE);
  }

  private void ask(int atMost) {
    List<NodeId> now;
    synchronized (this) {
      if (result.isDone()) {
        return;
      }
      List<NodeId> next = unasked.subList(0, Math.min(atMost, unasked.size()));
      now = List.copyOf(next);
      next.clear();
      silent.addAll(now);
    }
    for (NodeId voter : now) {
      var _ =
          source
              .propose(voter, proposal)
              .whenComplete((version, failure) -> onAnswer(voter, version, failure));
    }
  }

  private void onAnswer(NodeId voter, @Nullable Long version, @Nullable Throwable failure) {
    if (failure == null) {
      result.complete(version);
      return;
    }
    Throwable cause = PolicyException.cause(failure);
    if (cause instanceof PolicyException refused
        && refused.code() != Code.NO_QUORUM
        && refused.code() != Code.UNKNOWN
        && refused.code() != Code.FAILED) {
      result.completeExceptionally(refused);
      return;
    }
    synchronized (this) {
      silent.remove(voter);
      if (cause instanceof PolicyException stopped && stopped.code() == Code.FAILED) {
        // It may have sent the proposal on before it stopped.
        stop = stopped;
        maybeCommitted = true;
      } else if (cause instanceof PolicyException unsure) {
        refusal = refusal == null ? unsure.detail() : refusal;
        maybeCommitted |= unsure.code() == Code.UNKNOWN;
      } else {
        unreachable
            .computeIfAbsent(String.valueOf(cause.getMessage()), first -> new ArrayList<>())
            .add(voter.shortName());
        maybeCommitted |= !(cause instanceof ConnectException);
      }
    }
    askOthers();
    decide();
  }

  private void onVerdict() {
    synchronized (this) {
      verdictDue = true;
    }
    decide();
  }

  private void decide() {
    PolicyException verdict;
    synchronized (this) {
      if (!silent.isEmpty() && !(verdictDue && refusal != null)) {
        return;
      }
      verdict =
          stop != null && refusal == null
              ? stop
              : PolicyException.undecided(maybeCommitted || !silent.isEmpty(), reason());
    }
    result.completeExceptionally(verdict);
  }

  private synchronized String reason() {
    return refusal != null
        ? refusal
        : "no voter is reachable (%s)"
            .formatted(
                unreachable.entrySet().stream()
                    .map(same -> String.join(", ", same.getValue()) + ": " + same.getKey())
                    .collect(Collectors.joining("; ")));
  }
}
