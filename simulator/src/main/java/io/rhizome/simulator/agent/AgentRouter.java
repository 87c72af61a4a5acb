// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.agent;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Outcome;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The router of one simulated node, which lets an {@link Agent} choose among the {@link
 * Candidates}. It blocks and is not thread-safe, so no real node can use it.
 */
final class AgentRouter implements Router {
  private static final double NANOS_PER_MILLI = 1e6;
  private static final int MAX_LISTED_NAMES = 8;

  private final AgentRun run;
  private final int number;
  private final BiFunction<ClusterView, NodeId, String> names;
  private final List<Attempt> pending = new ArrayList<>();

  /** The latest decision, if the agent made it. Only the latest decision can become an attempt. */
  private @Nullable Choice latest;

  private record Choice(NodeId holder, Agent.Question question, Agent.Candidate node) {}

  private record Attempt(Request request, long sentNanos, Choice choice) {
    /** Compares requests by identity, because a trace may have equal ones at the same time. */
    @SuppressWarnings("ReferenceEquality")
    boolean endsWith(long nowNanos, Request ended, Outcome outcome) {
      return request == ended
          && sentNanos == nowNanos - outcome.elapsedNanos()
          && choice.holder().equals(outcome.holder());
    }
  }

  AgentRouter(AgentRun run, int number, BiFunction<ClusterView, NodeId, String> names) {
    this.run = run;
    this.number = number;
    this.names = names;
  }

  @Override
  public String name() {
    return "agent";
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    latest = null;
    Candidates candidates = Candidates.of(request, view);
    List<NodeView> all = candidates.all();
    if (all.isEmpty()) {
      return candidates.refuse();
    }
    if (all.size() == 1 && !request.isEntering()) {
      return candidates.choose(all.get(0));
    }
    Agent.Question question = describeRequest(request, view);
    List<Agent.Candidate> nodes =
        all.stream().map(node -> describeNode(node, request, view)).toList();
    String chosen = run.choose(question, nodes);
    for (int i = 0; i < nodes.size(); i++) {
      if (nodes.get(i).name().equals(chosen)) {
        latest = new Choice(all.get(i).id(), question, nodes.get(i));
        return candidates.choose(all.get(i));
      }
    }
    throw new AgentException(
        "the router at %s chose '%s', which may not run this request for %s (%s); return one of the nodes that it was given, such as %s"
            .formatted(
                question.entry(),
                chosen,
                request.model(),
                objection(candidates, chosen),
                nodes.stream()
                    .limit(MAX_LISTED_NAMES)
                    .map(Agent.Candidate::name)
                    .collect(Collectors.joining(", "))));
  }

  private String objection(Candidates candidates, String name) {
    return candidates.refuse().considered().stream()
        .filter(holder -> names.apply(candidates.view(), holder.node()).equals(name))
        .map(RouteDecision.Considered::verdict)
        .findFirst()
        .orElse("not a candidate");
  }

  private Agent.Question describeRequest(Request request, ClusterView view) {
    return new Agent.Question(
        run.nextDecision(),
        number,
        view.nowNanos() / NANOS_PER_MILLI,
        names.apply(view, view.self()),
        request.model(),
        request.bytes(),
        request.client().affinity(),
        !request.path().tried().isEmpty());
  }

  private Agent.Candidate describeNode(NodeView node, Request request, ClusterView view) {
    return new Agent.Candidate(
        names.apply(view, node.id()),
        node.place().site(),
        node.place().tier(),
        node.id().equals(view.self()),
        node.estimate(request.bytes()).networkNanos() / NANOS_PER_MILLI,
        node.load().inFlight(),
        node.load().limit(),
        node.outstanding(),
        node.load().queueNanos() / NANOS_PER_MILLI,
        node.load().serviceNanos() / NANOS_PER_MILLI,
        node.estimate(request.bytes()).totalNanos() / NANOS_PER_MILLI,
        node.loadAgeNanos() == Long.MAX_VALUE ? null : node.loadAgeNanos() / NANOS_PER_MILLI,
        view.prefills().getOrDefault(node.id(), Prefill.TYPICAL).cachedShare(),
        node.place().pricePerGb());
  }

  @Override
  public void onSent(long nowNanos, Request request, RouteDecision decision) {
    if (latest != null) {
      pending.add(new Attempt(request, nowNanos, latest));
    }
  }

  @Override
  public void onOutcome(long nowNanos, Request request, Outcome outcome) {
    for (int i = 0; i < pending.size(); i++) {
      if (pending.get(i).endsWith(nowNanos, request, outcome)) {
        Choice choice = pending.remove(i).choice();
        Failure.Kind failure = outcome.failure();
        run.onOutcome(
            new Agent.Feedback(
                choice.question(),
                choice.node(),
                outcome.elapsedNanos() / NANOS_PER_MILLI,
                failure == null ? null : failure.name().toLowerCase(Locale.ROOT)));
        return;
      }
    }
  }
}
