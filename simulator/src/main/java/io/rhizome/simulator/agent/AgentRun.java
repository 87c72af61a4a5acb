// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.agent;

import io.rhizome.scheduler.ClusterView;
import io.rhizome.simulator.mesh.MeshChoices;
import io.rhizome.simulator.routing.RoutingMesh;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Connects the routers of one run to its agent. Not thread-safe. */
public final class AgentRun {
  private final Agent agent;

  /** Holds at most the attempts that were in flight after the last decision. */
  private final List<Agent.Feedback> outcomes = new ArrayList<>();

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
      agent.finish(run.takeOutcomes());
      return result;
    }
  }

  /** Returns the choices for a mesh scenario, with the agent as the router. */
  public MeshChoices replaceRouter(MeshChoices choices) {
    return new MeshChoices(
        choices.routers(),
        () -> new AgentRouter(this, routers++, ClusterView::name),
        choices.placement());
  }

  /** Returns the routers for a routing scenario, whose nodes are named by their numbers. */
  public RoutingMesh.RouterSource routerSource() {
    return (mesh, node) ->
        new AgentRouter(this, routers++, (view, id) -> String.valueOf(RoutingMesh.number(id)));
  }

  long nextDecision() {
    return decisions++;
  }

  String choose(Agent.Question request, List<Agent.Candidate> nodes) {
    return agent.choose(request, nodes, takeOutcomes());
  }

  void onOutcome(Agent.Feedback outcome) {
    outcomes.add(outcome);
  }

  private List<Agent.Feedback> takeOutcomes() {
    List<Agent.Feedback> taken = List.copyOf(outcomes);
    outcomes.clear();
    return taken;
  }
}
