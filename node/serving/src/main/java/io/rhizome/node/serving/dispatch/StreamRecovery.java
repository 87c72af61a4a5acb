// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what follows when a stream breaks off at its entry node. Not thread-safe.
 *
 * <pre>
 * state      event                          next       the request for the rest goes to
 * STREAMING  break, and no obstacle         OTHERS     all holders but the one that failed
 * OTHERS     no holder takes it             ALL        all: that one may have a second engine
 * OTHERS     an answer begins (or in ALL)   STREAMING
 * STREAMING  break, and an obstacle         -          none: the client gets the error
 * ALL        no holder takes it             -          none
 * </pre>
 */
final class StreamRecovery {
  private final Continuation answer;
  private final int maxContinuations;
  private final Requester requester;
  private final Supplier<MembershipView> membership;
  private final RequestCounters counters;
  private State state = State.WAITING;
  private int continuations;
  private @Nullable NodeId holder;
  private ServingError broken = new ServingError(ErrorCode.MAY_HAVE_RUN, "");

  private enum State {
    WAITING,
    STREAMING,
    OTHERS,
    ALL
  }

  /** The next step: to dispatch a message, or to end with an error. */
  sealed interface Next {}

  record Retry(EngineRequest message, SortedSet<NodeId> avoided) implements Next {}

  record Fail(ServingError error) implements Next {}

  StreamRecovery(
      Continuation answer,
      RouteLimits limits,
      Requester requester,
      Supplier<MembershipView> membership,
      RequestCounters counters) {
    this.answer = answer;
    this.maxContinuations = limits.maxContinuations();
    this.requester = requester;
    this.membership = membership;
    this.counters = counters;
    if (maxContinuations == 0) {
      answer.forbid("a Route turns it off");
    }
  }

  Continuation answer() {
    return answer;
  }

  boolean isStreaming() {
    return state == State.STREAMING;
  }

  /** Returns whether the request for the rest of the answer waits for a holder. */
  boolean isMoving() {
    return state == State.OTHERS || state == State.ALL;
  }

  /** An answer begins at that holder. */
  void onHead(NodeId answering) {
    if (isMoving()) {
      answer.resume();
      counters.addBrokenStream(Continuation.Outcome.CONTINUED);
    }
    holder = answering;
    state = State.STREAMING;
  }

  /**
   * Returns whether it is worth giving up a silent holder.
   *
   * @param stalled whether the text has stopped. Until then the answer is not parsed to find out.
   */
  boolean canContinue(String model, boolean stalled) {
    if (continuations >= maxContinuations || answer.weights().isEmpty()) {
      return false;
    }
    return !stalled || (hasOtherHolder(model) && answer.obstacle().isEmpty());
  }

  private boolean hasOtherHolder(String model) {
    return membership.get().members().values().stream()
        .filter(member -> member.status().usable() && !Objects.equals(member.id(), holder))
        .flatMap(member -> member.state().models().stream())
        .filter(held -> held.model().equals(model) && held.state().isServed())
        .anyMatch(held ->
            !EngineResidency.isEngineModel(held)
                || EngineResidency.weights(held)
                    .filter(weights -> weights.toString().equals(answer.weights()))
                    .isPresent());
  }

  /** The stream has broken off with that error. */
  Next onBreak(ServingError error) {
    broken = error;
    Continuation.Obstacle obstacle = answer.obstacle().orElse(null);
    if (obstacle != null) {
      return fail(obstacle.outcome(), obstacle.why());
    }
    if (continuations >= maxContinuations) {
      return fail(Continuation.Outcome.TOO_OFTEN, "it broke off too often");
    }
    EngineRequest rest = answer.next();
    if (!requester.reserve(rest.body().length)) {
      return fail(Continuation.Outcome.TOO_LONG, "this node has no memory for its text");
    }
    continuations++;
    state = State.OTHERS;
    return new Retry(rest, new TreeSet<>(Set.of(Objects.requireNonNull(holder))));
  }

  /** No holder has taken the message for the rest. */
  Next onRefused(EngineRequest message, ServingError error) {
    if (state == State.OTHERS && error.code() != ErrorCode.DEADLINE_EXCEEDED) {
      state = State.ALL;
      return new Retry(message, new TreeSet<>());
    }
    broken = broken.because(error.reasons());
    return fail(Continuation.Outcome.NO_ENGINE, error.message());
  }

  private Next fail(Continuation.Outcome outcome, String why) {
    counters.addBrokenStream(outcome);
    return new Fail(
        new ServingError(broken.code(), broken.message() + "; not continued: " + why)
            .because(broken.reasons()));
  }
}
