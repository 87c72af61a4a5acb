// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Chooses the engine with the shortest expected time to first token: network, queue and prefill. A
 * fast engine gets the requests until its queue outweighs its speed.
 *
 * <p>Only the part of the prompt that an engine has not cached counts as its prefill. A prefill
 * that repeats what another engine has cached counts twice, because it also delays later requests.
 * A conversation therefore moves only if that answers clearly sooner.
 *
 * <p>An idle engine that was never measured is tried first, unless this node's own engine has a
 * free slot. A load report older than one prefill may have missed arrivals, so such an engine is
 * charged for its occupancy as well. At most {@value #MAX_COMPARED} holders are compared, and the
 * one with the longest cached prefix.
 *
 * <p>State: the last load report of each holder. The cluster view forgets a report after a second,
 * while responses of language models last much longer. Thread-safe.
 */
public final class FirstToken implements Router {
  static final int MAX_COMPARED = 16;
  private static final double UNMEASURED_NANOS = 1e9;
  private static final String VERDICT = "later first token";

  private final PerHolderState<Load> reported = new PerHolderState<>(Load.UNKNOWN);

  @Override
  public String name() {
    return "first_token";
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    if (candidates.bound() <= 1) {
      return LeastCost.of(candidates, candidates.all(), node -> 0, VERDICT, random);
    }
    Map<NodeId, Prefill> prefills = view.prefills();
    List<NodeView> compared = new ArrayList<>(candidates.draw(MAX_COMPARED, random));
    Optional<NodeView> warmest = warmest(candidates, prefills);
    if (warmest.isPresent() && compared.stream().noneMatch(isSame(warmest.get()))) {
      compared.add(warmest.get());
    }
    Optional<NodeView> freeHere = candidates.here().filter(NodeView::hasFreeSlot);
    if (freeHere.isPresent() && compared.stream().noneMatch(isSame(freeHere.get()))) {
      compared.add(freeHere.get());
    }
    return LeastCost.of(
        candidates,
        compared,
        node ->
            freeHere.isPresent() && isUnmeasuredPeer(request, node, view.self(), prefills)
                ? Double.POSITIVE_INFINITY
                : expectedNanos(request, node, prefillAt(node, prefills))
                    + warmest.map(warm -> repeatedNanos(request, node, warm, prefills)).orElse(0.0),
        VERDICT,
        random);
  }

  /**
   * A peer that has a part of the prompt cached has answered before, also if it reports no time.
   */
  boolean isUnmeasuredPeer(
      Request request, NodeView node, NodeId self, Map<NodeId, Prefill> prefills) {
    return !node.id().equals(self)
        && (node.rttNanos() < 0 || serviceNanos(request, node) == 0)
        && prefillAt(node, prefills).cachedBytes() == 0;
  }

  private static Predicate<NodeView> isSame(NodeView node) {
    return other -> other.id().equals(node.id());
  }

  static Prefill prefillAt(NodeView node, Map<NodeId, Prefill> prefills) {
    return prefills.getOrDefault(node.id(), Prefill.TYPICAL);
  }

  /** Returns the candidate that has most of the prompt cached, if any has some. */
  static Optional<NodeView> warmest(Candidates candidates, Map<NodeId, Prefill> prefills) {
    return prefills.entrySet().stream()
        .filter(holder -> holder.getValue().cachedBytes() > 0)
        .flatMap(holder -> candidates.of(holder.getKey()).stream())
        .max(Comparator.comparingLong(node -> prefillAt(node, prefills).cachedBytes()));
  }

  double expectedNanos(Request request, NodeView node, Prefill prefill) {
    long service = serviceNanos(request, node);
    if (service == 0) {
      return node.load().queueNanos() + node.load().inFlight() * UNMEASURED_NANOS;
    }
    Estimate estimate = node.estimate(request.bytes());

    double unseen = node.loadAgeNanos() > service ? node.load().pressure() * service : 0;
    return unseen
        + estimate.networkNanos()
        + estimate.transferNanos()
        + queueNanos(request, node)
        + prefill.nanos(service);
  }

  long queueNanos(Request request, NodeView node) {
    Load last = reported.of(request.model(), node.id());
    return Math.max(node.load().queueNanos(), last.queueNanos() - node.loadAgeNanos());
  }

  /** Returns the time in which a node would prefill again what the warmest holder has cached. */
  double repeatedNanos(
      Request request, NodeView node, NodeView warmest, Map<NodeId, Prefill> prefills) {
    long bytes =
        prefillAt(warmest, prefills).cachedBytes() - prefillAt(node, prefills).cachedBytes();
    NodeView measured = serviceNanos(request, node) == 0 ? warmest : node;
    return bytes * prefillAt(measured, prefills).nanosPerByte(serviceNanos(request, measured));
  }

  long serviceNanos(Request request, NodeView node) {
    Load last = reported.of(request.model(), node.id());
    return Math.max(node.load().serviceNanos(), last.serviceNanos());
  }

  @Override
  public void onLoad(long nowNanos, String model, NodeId node, Load load) {
    reported.update(model, node, known -> load);
  }
}
