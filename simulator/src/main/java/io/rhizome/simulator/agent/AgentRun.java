// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.agent;

import io.rhizome.scheduler.ClusterView;
import io.rhizome.simulator.mesh.MeshChoices;
import io.rhizome.simulator.routing.RoutingMesh;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Connects the routers of one run to its agent. Not thread-safe. */
public final class AgentRun {
  final Agent agent;

  /** Holds at most the attempts that were in flight after the last decision. */
  private final List<Agent.Feedback> outcomes = new ArrayList<>();

  /** Stays empty unless the agent reads reports. Probes follow from decisions, which empty it. */
  private final List<Agent.Report> reports = new ArrayList<>();

  private final List<Agent.Question> refusals = new ArrayList<>();

  private int routers;
  private long decisions;

  private AgentRun(Agent agent) {
    this.agent = agent;
  }

  /** Runs a simulation with an agent of its own, which is closed however the run ends. */
  public static <T> T execute(Agent.Source source, long seed, Function<AgentRun, T> simulation) {
    try (Agent agent = source.open(seed)) {
      AgentRun run = new AgentRun(agent);
      T result = simulation.apply(run);
      agent.finish(run.takeNews());
      return result;
    }
  }

  /** Returns the choices for a mesh scenario, with the agent as the router. */
  public MeshChoices replaceRouter(MeshChoices choices, ToLongFunction<String> deadlineNanos) {
    return new MeshChoices(
        choices.routers(),
        () -> new AgentRouter(this, routers++, ClusterView::name, deadlineNanos),
        choices.placement());
  }

  /** Returns the routers for a routing scenario, whose nodes are named by their numbers. */
  public RoutingMesh.RouterSource routerSource(long deadlineNanos) {
    return (mesh, node) ->
        new AgentRouter(
            this,
            routers++,
            (view, id) -> String.valueOf(RoutingMesh.number(id)),
            model -> deadlineNanos);
  }

  /** Returns the number that the next decision will have. */
  long nextDecision() {
    return decisions;
  }

  Agent.Choice choose(
      Agent.Question request, List<Agent.Candidate> nodes, @Nullable List<String> answered) {
    decisions++;
    return agent.choose(request, nodes, answered, takeNews());
  }

  void onRefusal(Agent.Question request) {
    refusals.add(request);
  }

  void onReport(Agent.Report report) {
    reports.add(report);
  }

  void onOutcome(Agent.Feedback outcome) {
    outcomes.add(outcome);
  }

  Agent.News takeNews() {
    Agent.News taken =
        new Agent.News(List.copyOf(outcomes), List.copyOf(reports), List.copyOf(refusals));
    refusals.clear();
    outcomes.clear();
    reports.clear();
    return taken;
  }
}
