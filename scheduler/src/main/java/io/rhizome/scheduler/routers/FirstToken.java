// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.random.RandomGenerator;

/**
 * Chooses the engine with the shortest expected time to first token: network, queue and prefill. A
 * fast engine gets the requests until its queue outweighs its speed.
 *
 * <p>An idle engine that was never measured is tried first. A load report older than one prefill
 * may have missed arrivals, so such an engine is charged for its occupancy as well. At most {@value
 * #MAX_COMPARED} holders are compared.
 *
 * <p>State: the last load report of each holder. The cluster view forgets a report after a second,
 * while responses of language models last much longer. Thread-safe.
 */
public final class FirstToken implements Router {
  private static final int MAX_COMPARED = 16;
  private static final double UNMEASURED_NANOS = 1e9;

  private final PerHolderState<Load> reported = new PerHolderState<>(Load.UNKNOWN);

  @Override
  public String name() {
    return "first_token";
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    return LeastCost.of(
        candidates,
        candidates.draw(MAX_COMPARED, random),
        node -> expectedNanos(request, node),
        "later first token",
        random);
  }

  private double expectedNanos(Request request, NodeView node) {
    Load last = reported.of(request.model(), node.id());
    Estimate estimate = node.estimate(request.bytes());
    long prefill = Math.max(node.load().serviceNanos(), last.serviceNanos());
    if (prefill == 0) {
      return node.load().queueNanos() + node.load().inFlight() * UNMEASURED_NANOS;
    }
    long queue = Math.max(node.load().queueNanos(), last.queueNanos() - node.loadAgeNanos());
    double unseen = node.loadAgeNanos() > prefill ? node.load().pressure() * prefill : 0;
    return unseen + estimate.networkNanos() + estimate.transferNanos() + queue + prefill;
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    reported.update(model, node, known -> load);
  }
}
