// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.agent;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Inquiry;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Outcome;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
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
  private final ToLongFunction<String> deadlineNanos;
  private final List<Attempt> pending = new ArrayList<>();

  /**
   * The node and the backup of the latest decision, if the agent made it. Only these can become
   * attempts.
   */
  private final Deque<Choice> latest = new ArrayDeque<>();

  /** Names the nodes of reports. Null before the first decision. */
  private @Nullable ClusterView lastView;

  private record Choice(NodeId holder, Agent.Question question, Agent.Candidate node) {}

  private record Attempt(
      Request request, long sentNanos, Choice choice, @Nullable Double firstTokenMillis) {
    /** Compares requests by identity, because a trace may have equal ones at the same time. */
    @SuppressWarnings("ReferenceEquality")
    boolean isOf(Request other, NodeId holder) {
      return request == other && choice.holder().equals(holder);
    }
  }

  AgentRouter(
      AgentRun run,
      int number,
      BiFunction<ClusterView, NodeId, String> names,
      ToLongFunction<String> deadlineNanos) {
    this.run = run;
    this.number = number;
    this.names = names;
    this.deadlineNanos = deadlineNanos;
  }

  @Override
  public String name() {
    return "agent";
  }

  @Override
  public Inquiry inquire(Request request, ClusterView view, RandomGenerator random) {
    lastView = view;
    if (!run.agent.hasMethod("inquire")) {
      return Inquiry.NONE;
    }
    Candidates candidates = Candidates.of(request, view);
    if (candidates.isEmpty()) {
      return Inquiry.NONE;
    }
    Agent.Ask ask =
        run.agent.inquire(
            describeRequest(request, view), describeNodes(candidates), run.takeNews());
    return new Inquiry(
        findProbed(candidates, ask.nodes()),
        Math.round(Math.max(0, ask.waitMs()) * NANOS_PER_MILLI));
  }

  @Override
  public RouteDecision decide(
      Request request, ClusterView view, List<NodeView> answers, RandomGenerator random) {
    return choose(
        request, view, answers.stream().map(node -> names.apply(view, node.id())).toList());
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    return choose(request, view, null);
  }

  private RouteDecision choose(Request request, ClusterView view, @Nullable List<String> answered) {
    latest.clear();
    lastView = view;
    Candidates candidates = Candidates.of(request, view);
    List<NodeView> all = candidates.all();
    if (all.isEmpty()) {
      if (request.isEntering()
          && request.path().tried().isEmpty()
          && run.agent.hasMethod("on_refusal")) {
        run.onRefusal(describeRequest(request, view));
      }
      return candidates.refuse();
    }
    if (all.size() == 1 && !request.isEntering()) {
      return candidates.choose(all.get(0));
    }
    Agent.Question question = describeRequest(request, view);
    Agent.Choice choice = run.choose(question, describeNodes(candidates), answered);
    List<NodeId> probed =
        findProbed(candidates, choice.probe()).stream()
            .filter(id -> !id.equals(view.self()))
            .toList();
    RouteDecision decision = select(candidates, question, choice.node()).asking(probed);
    if (choice.backup().equals(choice.node())) {
      throw new AgentException(
          "the router at %s chose '%s' as its own backup; name another node, or none"
              .formatted(question.entry(), choice.node()));
    }
    return choice.backup().isEmpty()
        ? decision
        : decision.backedBy(select(candidates, question, choice.backup()));
  }

  private RouteDecision select(Candidates candidates, Agent.Question question, String name) {
    NodeView node = find(candidates, name);
    latest.add(
        new Choice(
            node.id(), question, describeNode(node, candidates.request(), candidates.view())));
    return candidates.choose(node);
  }

  private List<NodeId> findProbed(Candidates candidates, List<String> probed) {
    if (probed.size() > Inquiry.MAX_NODES) {
      throw new AgentException(
          "the router probes %d nodes for one request; name at most %d"
              .formatted(probed.size(), Inquiry.MAX_NODES));
    }
    return probed.stream().map(name -> find(candidates, name).id()).toList();
  }

  private NodeView find(Candidates candidates, String chosen) {
    ClusterView view = candidates.view();
    for (NodeView node : candidates.all()) {
      if (names.apply(view, node.id()).equals(chosen)) {
        return node;
      }
    }
    throw new AgentException(
        "the router at %s chose '%s', which may not run this request for %s (%s); return one of the nodes that it was given, such as %s"
            .formatted(
                names.apply(view, view.self()),
                chosen,
                candidates.request().model(),
                denialReason(candidates, chosen),
                describeNodes(candidates).stream()
                    .limit(MAX_LISTED_NAMES)
                    .map(Agent.Candidate::name)
                    .collect(Collectors.joining(", "))));
  }

  private String denialReason(Candidates candidates, String name) {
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
        !request.path().tried().isEmpty(),
        deadlineNanos.applyAsLong(request.model()) / NANOS_PER_MILLI);
  }

  private List<Agent.Candidate> describeNodes(Candidates candidates) {
    return candidates.all().stream()
        .map(node -> describeNode(node, candidates.request(), candidates.view()))
        .toList();
  }

  private Agent.Candidate describeNode(NodeView node, Request request, ClusterView view) {
    Forecast forecast = view.forecasts().getOrDefault(node.id(), Forecast.unknown(true));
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
        node.place().pricePerGb(),
        forecast.tokenNanos() == 0 ? null : forecast.tokenNanos() / NANOS_PER_MILLI,
        forecast.answerTokens() == 0 ? null : forecast.answerTokens());
  }

  @Override
  public void onSent(long nowNanos, Request request, RouteDecision decision) {
    if (!latest.isEmpty()) {
      pending.add(new Attempt(request, nowNanos, latest.remove(), null));
    }
  }

  @Override
  public void onFirstToken(long nowNanos, Request request, NodeId holder) {
    pending.replaceAll(attempt ->
        attempt.isOf(request, holder)
            ? new Attempt(
                request,
                attempt.sentNanos(),
                attempt.choice(),
                (nowNanos - attempt.sentNanos()) / NANOS_PER_MILLI)
            : attempt);
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    if (lastView != null && run.agent.hasMethod("on_load")) {
      run.onReport(
          new Agent.Report(
              number,
              nowNanos / NANOS_PER_MILLI,
              model,
              names.apply(lastView, node),
              load.inFlight(),
              load.limit(),
              load.queueNanos() / NANOS_PER_MILLI,
              load.serviceNanos() / NANOS_PER_MILLI));
    }
  }

  @Override
  public void onOutcome(long nowNanos, Request request, Outcome outcome) {
    for (int i = 0; i < pending.size(); i++) {
      Attempt attempt = pending.get(i);
      if (attempt.isOf(request, outcome.holder())
          && attempt.sentNanos() == nowNanos - outcome.elapsedNanos()) {
        Choice choice = pending.remove(i).choice();
        Failure.Kind failure = outcome.failure();
        run.onOutcome(
            new Agent.Feedback(
                choice.question(),
                choice.node(),
                outcome.elapsedNanos() / NANOS_PER_MILLI,
                failure == null ? null : failure.name().toLowerCase(Locale.ROOT),
                attempt.firstTokenMillis()));
        return;
      }
    }
  }
}
