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
      boolean retry) {}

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
      double pricePerGb) {}

  /** The end of the attempt that followed a decision. */
  record Feedback(Question request, Candidate node, double latencyMs, @Nullable String failure) {}

  /**
   * Returns the name of one of the nodes, of which there is at least one.
   *
   * @param outcomes the attempts that have ended since the last call
   */
  String choose(Question request, List<Candidate> nodes, List<Feedback> outcomes);

  /** Takes the last outcomes of a complete run. */
  void finish(List<Feedback> outcomes);

  @Override
  default void close() {}
}
