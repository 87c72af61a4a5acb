// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Samples a few holders and picks the one with the fewest outstanding requests from this node, like
 * Envoy's {@code LEAST_REQUEST} with equal weights. For the local node, all requests in flight
 * count.
 *
 * <p>Wrong load reports cannot mislead this router, but it does not see traffic from other senders.
 *
 * <p>Parameter: {@code choice_count}, the sample size (2 to 16, default 2). Stateless.
 */
public final class LeastRequest implements Router {
  private static final String NAME = "least_request";
  private static final int MAX_CHOICES = 16;

  private final int choices;

  /** Creates the router with a sample size of two. */
  public LeastRequest() {
    this(2);
  }

  private LeastRequest(int choices) {
    this.choices = choices;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Router with(SortedMap<String, String> given) {
    return Parameters.read(
        NAME,
        given,
        parameters ->
            new LeastRequest(parameters.integer("choice_count", choices, 2, MAX_CHOICES)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    return LeastCost.of(
        candidates,
        candidates.draw(choices, random),
        node -> outstanding(node, view.self()),
        "busier",
        random);
  }

  /** Returns the unfinished requests sent to a peer, or all in flight for the local node. */
  static int outstanding(NodeView node, NodeId self) {
    return node.id().equals(self) ? node.load().inFlight() : node.outstanding();
  }
}
