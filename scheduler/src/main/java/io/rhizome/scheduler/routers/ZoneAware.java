// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Prefers holders in the local site, then in the local region, then anywhere, like the
 * locality-aware routing with failover of Envoy and Istio.
 *
 * <p><b>Goals.</b> Minimize traffic between sites and regions, which costs money and time.
 *
 * <p><b>Algorithm.</b> A holder is full if its pressure is at least {@code full}. The router
 * samples two non-full holders from the nearest group that has any, and picks the lower estimated
 * latency. If all holders are full, it samples from all. Only a group's overflow therefore travels
 * farther. The local node always belongs to the local site, even if the site has no name.
 *
 * <p><b>Cost.</b> Inspects every holder.
 *
 * <p>Parameter: {@code full} (0.1 to 100, default 1). Stateless.
 */
public final class ZoneAware implements Router {
  private static final String NAME = "zone_aware";
  private static final int GROUPS = 3;
  static final double MIN_FULL = 0.1;
  static final double MAX_FULL = 100;

  private final double full;

  /** A holder is full when another request would have to wait. */
  public ZoneAware() {
    this(1);
  }

  private ZoneAware(double full) {
    this.full = full;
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
        parameters -> new ZoneAware(parameters.number("full", full, MIN_FULL, MAX_FULL)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    Place here = view.node(view.self()).map(NodeView::place).orElse(Place.UNKNOWN);
    for (int distance = 0; distance < GROUPS; distance++) {
      List<NodeView> available = new ArrayList<>();
      for (NodeView node : candidates.all()) {
        if (distance(node, here, view) == distance && node.load().pressure() < full) {
          available.add(node);
        }
      }
      if (!available.isEmpty()) {
        return chooseFaster(candidates, two(available, random), random);
      }
    }
    return chooseFaster(candidates, two(candidates.all(), random), random);
  }

  private static int distance(NodeView node, Place here, ClusterView view) {
    if (node.id().equals(view.self())) {
      return 0;
    }
    Place there = node.place();
    boolean sameRegion = there.region().equals(here.region());
    if (sameRegion && !here.site().isEmpty() && there.site().equals(here.site())) {
      return 0;
    }
    return sameRegion && !here.region().isEmpty() ? 1 : 2;
  }

  static List<NodeView> two(List<NodeView> group, RandomGenerator random) {
    if (group.size() <= 2) {
      return group;
    }
    int first = random.nextInt(group.size());
    int second = (first + 1 + random.nextInt(group.size() - 1)) % group.size();
    return List.of(group.get(first), group.get(second));
  }

  static RouteDecision chooseFaster(
      Candidates candidates, List<NodeView> nodes, RandomGenerator random) {
    long bytes = candidates.request().bytes();
    return LeastCost.of(
        candidates, nodes, node -> node.estimate(bytes).totalNanos(), "slower", random);
  }
}
