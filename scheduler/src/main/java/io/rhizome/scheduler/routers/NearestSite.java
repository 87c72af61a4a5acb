// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Keeps requests in the local site. A full site overflows to the nearest site that has room, and to
 * the cloud last.
 *
 * <p><b>Algorithm.</b> A holder is full if its pressure is at least {@code full}. The other holders
 * rank in three groups: the local site, other sites, and other sites of the tier {@code cloud}.
 * Within a group, the shortest round-trip time selects the site, and an unknown time counts as
 * longest. The router samples two holders of that site and picks the lower estimated latency. If
 * all holders are full, the lowest estimate of all wins.
 *
 * <p>A holder that has never reported seems to have one worker, so the start of a burst would spill
 * past it. The router therefore assumes {@value #ASSUMED_WORKERS} workers for it. It also probes
 * the holder that overflow would go to, until that has reported once.
 *
 * <p><b>Cost.</b> Inspects every holder.
 *
 * <p>Parameter: {@code full} (0.1 to 100, default 1). Stateless.
 */
public final class NearestSite implements Router {
  private static final String NAME = "nearest_site";
  private static final String CLOUD = "cloud";

  /** The workers assumed of a holder until its first load report. */
  private static final int ASSUMED_WORKERS = 8;

  private final double full;

  /** A holder is full when another request would have to wait. */
  public NearestSite() {
    this(1);
  }

  private NearestSite(double full) {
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
        parameters ->
            new NearestSite(
                parameters.number("full", full, ZoneAware.MIN_FULL, ZoneAware.MAX_FULL)));
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    String here = view.node(view.self()).map(node -> node.place().site()).orElse("");
    List<NodeView> available = new ArrayList<>(candidates.all());
    available.removeIf(this::isFull);
    if (available.isEmpty()) {
      return ZoneAware.chooseFaster(candidates, candidates.all(), random);
    }
    String site = Collections.min(available, byDistanceFrom(here)).place().site();
    List<NodeId> toProbe =
        available.stream()
            .filter(node -> !node.place().site().equals(here))
            .min(byDistanceFrom(here))
            .filter(NearestSite::lacksReport)
            .map(NodeView::id)
            .stream()
            .toList();
    available.removeIf(node -> !node.place().site().equals(site));
    return ZoneAware.chooseFaster(candidates, ZoneAware.two(available, random), random)
        .asking(toProbe);
  }

  private boolean isFull(NodeView node) {
    return node.load().pressure() >= (lacksReport(node) ? full * ASSUMED_WORKERS : full);
  }

  private static boolean lacksReport(NodeView node) {
    return node.loadAgeNanos() == Long.MAX_VALUE;
  }

  private static Comparator<NodeView> byDistanceFrom(String site) {
    return Comparator.comparing((NodeView node) -> !node.place().site().equals(site))
        .thenComparing(node -> node.place().tier().equals(CLOUD))
        .thenComparingLong(node -> node.rttNanos() < 0 ? Long.MAX_VALUE : node.rttNanos());
  }
}
