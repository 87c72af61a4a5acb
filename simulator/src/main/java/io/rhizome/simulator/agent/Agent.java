// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.agent;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes the routing decisions of all nodes in one run. Its methods may block while virtual time
 * stands still, and abort the run with an {@link AgentException}.
 *
 * <p>The fields of the records are those of the classes in {@code rhizome_sim.py}, which describes
 * them.
 */
public interface Agent extends AutoCloseable {
  /** Opens an agent for each run. Several threads may call it at once. */
  interface Source {
    Agent open(long seed);
  }

  /** A request for which one of the run's routers must choose a node. */
  record Question(
      long decision,
      int router,
      double timeMs,
      String entry,
      String model,
      long bytes,
      String key,
      boolean retry,
      double deadlineMs) {}

  /** A node that may run the request, as the deciding node sees it. */
  record Candidate(
      String name,
      String site,
      String tier,
      boolean local,
      double rttMs,
      int inFlight,
      int limit,
      int outstanding,
      double queueMs,
      double serviceMs,
      double estimateMs,
      @Nullable Double loadAgeMs,
      double cachedShare,
      double pricePerGb,
      @Nullable Double tokenMs,
      @Nullable Integer answerTokens) {}

  /** The end of the attempt that followed a decision. */
  record Feedback(
      Question request,
      Candidate node,
      double latencyMs,
      @Nullable String failure,
      @Nullable Double firstTokenMs) {}

  /** A load that one of the run's routers has heard of, from a probe or with an answer. */
  record Report(
      int router,
      double timeMs,
      String model,
      String node,
      int inFlight,
      int limit,
      double queueMs,
      double serviceMs) {}

  /** A decision, by the names of nodes. {@code backup} is empty if there is none. */
  record Choice(String node, String backup, List<String> probe) {}

  /** The nodes whose load a request waits for. */
  record Ask(List<String> nodes, double waitMs) {}

  /**
   * The events since the agent's last call.
   *
   * @param refusals the requests that no node could take, and that therefore had no decision
   */
  record News(List<Feedback> outcomes, List<Report> reports, List<Question> refusals) {}

  /** True if the agent's routers have this optional method, such as {@code inquire}. */
  boolean hasMethod(String name);

  /** Returns the nodes to ask before a request's first decision. */
  Ask inquire(Question request, List<Candidate> nodes, News news);

  /**
   * Chooses among the nodes, of which there is at least one.
   *
   * @param answered the nodes that have answered the request's inquiry; null if there was none
   */
  Choice choose(
      Question request, List<Candidate> nodes, @Nullable List<String> answered, News news);

  /** Takes the last events of a complete run. */
  void finish(News news);

  @Override
  default void close() {}
}
