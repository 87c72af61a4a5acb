// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Picks a random holder with probability proportional to its reported capacity: concurrency limit
 * divided by service time. A node with twice the workers or speed gets twice the requests.
 *
 * <p>Unlike weighted round robin, random choice keeps senders from synchronizing (compare "WRR" in
 * B. Wydrowski et al., "Load is not what you should balance: Introducing Prequal", NSDI 2024).
 * Current load is ignored, so stale reports do no harm, but brief overload goes unnoticed.
 *
 * <p>A holder with unknown service time gets the average weight. Samples at most {@value
 * #MAX_SAMPLED} holders. Stateless.
 */
public final class Weighted implements Router {
  private static final int MAX_SAMPLED = 32;

  @Override
  public String name() {
    return "weighted";
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    List<NodeView> nodes = candidates.draw(MAX_SAMPLED, random);
    if (nodes.isEmpty()) {
      return candidates.refuse();
    }
    NodeView drawn = nodes.get(draw(weights(nodes), random));
    return candidates.choose(drawn, LeastCost.others(candidates, nodes, drawn, "not drawn", true));
  }

  private static double[] weights(List<NodeView> nodes) {
    double[] weights = new double[nodes.size()];
    double sum = 0;
    int known = 0;
    for (int i = 0; i < weights.length; i++) {
      Load load = nodes.get(i).load();
      if (load.serviceNanos() > 0) {
        weights[i] = (double) load.limit() / load.serviceNanos();
        sum += weights[i];
        known++;
      }
    }
    double average = known == 0 ? 1 : sum / known;
    for (int i = 0; i < weights.length; i++) {
      weights[i] = weights[i] == 0 ? average : weights[i];
    }
    return weights;
  }

  private static int draw(double[] weights, RandomGenerator random) {
    double sum = 0;
    for (double weight : weights) {
      sum += weight;
    }
    double left = random.nextDouble() * sum;
    for (int i = 0; i < weights.length - 1; i++) {
      left -= weights[i];
      if (left < 0) {
        return i;
      }
    }
    return weights.length - 1;
  }
}
