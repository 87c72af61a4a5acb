// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * A baseline for routers of engines: the holder that reports the fewest requests. It reads the same
 * probes as the default router. Ties are broken randomly.
 */
public class LeastRunning implements Router {
  @Override
  public String name() {
    return "least_running";
  }

  double cost(int requests, Prefill prefill) {
    return requests;
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    Map<NodeId, Prefill> prefills = view.prefills();
    NodeView best = null;
    double least = Double.POSITIVE_INFINITY;
    int ties = 0;
    for (NodeView node : candidates.all()) {
      double cost =
          cost(node.load().inFlight() + 1, prefills.getOrDefault(node.id(), Prefill.TYPICAL));
      if (cost < least) {
        least = cost;
        ties = 0;
      }
      if (cost == least && random.nextInt(++ties) == 0) {
        best = node;
      }
    }
    return best == null ? candidates.refuse() : candidates.choose(best);
  }
}
