// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.NodeView.Standing;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a holder may serve a request, and gives the reason if not. Checks the path,
 * policy, reachability, health and overload. {@link Candidates} sets the fallback level and applies
 * the objectives as it searches.
 *
 * <p>Not thread-safe. Use one instance per decision.
 */
final class Eligibility {
  /** The impaired nodes that are accepted. Each level includes the previous ones. */
  enum Fallback {
    NONE,
    AVOIDED_LINK,
    UNHEALTHY,
    UNREACHABLE
  }

  private static final String SLOW_START = "slow start";

  private final Request request;
  private final ClusterView view;
  private final RouteRules rules;

  /** True in the common case that no route restricts the request. */
  private final boolean unrestricted;

  /** True if no node is excluded as tried or visited. */
  private final boolean firstAttempt;

  private Fallback fallback = Fallback.NONE;
  private double highestPrice = Double.POSITIVE_INFINITY;
  private double highestWeight = Double.POSITIVE_INFINITY;
  private long retryNanos;

  /** A candidate that takes the request in place of new holders; null if slow start is off. */
  private @Nullable NodeId substitute;

  Eligibility(Request request, ClusterView view, RouteRules rules) {
    this.request = request;
    this.view = view;
    this.rules = rules;
    this.firstAttempt = request.isEntering() && request.path().tried().isEmpty();
    this.unrestricted = rules.equals(RouteRules.NONE);
  }

  Fallback fallback() {
    return fallback;
  }

  void setFallback(Fallback level) {
    fallback = level;
  }

  /** Restricts eligibility to the best of these holders under the cost and energy objectives. */
  void applyObjectives(List<NodeId> holders) {
    if (rules.cheapest()) {
      highestPrice = lowest(holders, Place::pricePerGb);
    }
    if (rules.leastEnergy()) {
      highestWeight = lowest(holders, Place::energyWeight);
    }
  }

  /**
   * Excludes the new holders whose windows are full, unless none of these holders would be left.
   */
  void applySlowStart(List<NodeId> warm) {
    if (!view.slowStart().isActive(view.nowNanos())) {
      return;
    }
    for (int i = 0; substitute == null && i < warm.size(); i++) {
      NodeView node = view.node(warm.get(i)).orElse(null);
      if (node != null && denialReason(node) == null && !hasFullWindow(node)) {
        substitute = node.id();
      }
    }
  }

  /** True if one of these holders is excluded only for its full window. */
  boolean skipsNewHolderAmong(List<NodeId> warm) {
    return substitute != null
        && warm.stream()
            .flatMap(id -> view.node(id).stream())
            .anyMatch(node -> SLOW_START.equals(denialReason(node)));
  }

  private boolean hasFullWindow(NodeView node) {
    return node.outstanding() >= view.slowStart().window(view.nowNanos(), node.id());
  }

  /** The shortest retry delay of the overloaded holders checked so far; 0 if there was none. */
  long retryNanos() {
    return retryNanos;
  }

  /** True if the holder is still in the view and nothing excludes it. */
  boolean isEligible(NodeId id) {
    NodeView node = view.node(id).orElse(null);
    return node != null && denialReason(node) == null;
  }

  /** Returns the policy rule that forbids the request to pass through this node, or null. */
  @Nullable String checkThisNode() {
    if (unrestricted) {
      return null;
    }
    return view.node(view.self()).map(here -> rules.checkTransit(here.place())).orElse(null);
  }

  /** True if the location rules and latency bounds allow the node to run the request. */
  boolean isAllowed(NodeView node) {
    return rules.checkRun(node.place()) == null
        && rules.checkRelays(view, node.id()) == null
        && rules.checkLatency(node.place(), node.estimate(request.bytes())) == null;
  }

  /** Returns the reason why a holder is ineligible, or null if it is eligible. */
  @Nullable String denialReason(NodeView node) {
    Request.Path path = request.path();
    if (!firstAttempt && path.tried().contains(node.id())) {
      return "tried";
    }
    if (!path.only().isEmpty() && !path.only().contains(node.id())) {
      return "without the request's state or weights";
    }
    if (node.id().equals(view.self())) {
      return checkRun(node);
    }
    if (!firstAttempt && path.visited().contains(node.id())) {
      return "visited";
    }
    if (node.reachability() instanceof Reachability.None && fallback != Fallback.UNREACHABLE) {
      return "unreachable";
    }
    if (path.hopLimit() < 1) {
      return "beyond the hop limit";
    }
    String forbidden = checkRun(node);
    if (forbidden != null) {
      return forbidden;
    }
    if (node.reachability() instanceof Reachability.Via via) {
      String relay = checkForwarder(via.relay());
      if (relay != null) {
        return relay;
      }
    }
    if (fallback == Fallback.NONE && node.place().link() != LinkState.OPEN) {
      return "link: " + node.place().link().text();
    }
    if (node.standing() != Standing.WELL && fallback.compareTo(Fallback.UNHEALTHY) < 0) {
      return node.standing().text();
    }
    long retry = request.isEntering() ? view.retryNanos(node.id(), request) : 0;
    if (retry > 0) {
      noteFull(retry);
      return "full";
    }
    // Other threads may fill the substitute's window during this decision.
    return substitute != null && !substitute.equals(node.id()) && hasFullWindow(node)
        ? SLOW_START
        : null;
  }

  private @Nullable String checkRun(NodeView node) {
    if (unrestricted) {
      return null;
    }
    String forbidden = rules.checkRun(node.place());
    if (forbidden == null) {
      forbidden = rules.checkRelays(view, node.id());
    }
    if (forbidden != null) {
      return forbidden;
    }
    double price = node.place().pricePerGb();
    if (price > highestPrice) {
      return String.format(
          Locale.ROOT, "objective cost: %.2f per GB, others %.2f", price, highestPrice);
    }
    double weight = node.place().energyWeight();
    if (weight > highestWeight) {
      return weight == Place.NO_ENERGY_WEIGHT
          ? "objective energy: its site has no energyWeight"
          : String.format(
              Locale.ROOT, "objective energy: weight %.2f, others %.2f", weight, highestWeight);
    }
    Estimate estimate = node.estimate(request.bytes());
    String slow = rules.checkLatency(node.place(), estimate);
    if (slow != null && rules.checkLatency(node.place(), estimate.whenIdle()) == null) {
      noteFull(estimate.queueNanos());
    }
    return slow;
  }

  /**
   * Keeps a relay that forwards the request itself from making a loop or a longer path. A real
   * node's view names a relay only if that has left the mesh, since circuits count as direct.
   */
  private @Nullable String checkForwarder(NodeId id) {
    Request.Path path = request.path();
    if (path.target() != null) {
      return "behind a second relay";
    }
    NodeView relay = view.node(id).orElse(null);
    if (relay == null
        || id.equals(view.self())
        || !(relay.reachability() instanceof Reachability.Direct)) {
      return "behind an unreachable relay";
    }
    if (path.hopLimit() < 2) {
      return "beyond the hop limit, behind a relay";
    }
    if (path.visited().contains(id) || path.tried().contains(id)) {
      return "behind a relay that was tried";
    }
    return null;
  }

  /** Records that a holder was skipped only because of its queue, which is temporary. */
  private void noteFull(long waitNanos) {
    retryNanos = retryNanos == 0 ? waitNanos : Math.min(retryNanos, waitNanos);
  }

  /** Returns the minimum of a property over the eligible nodes, in linear time. */
  private double lowest(List<NodeId> nodes, ToDoubleFunction<Place> property) {
    double lowest = Double.POSITIVE_INFINITY;
    for (NodeId id : nodes) {
      NodeView node = view.node(id).orElse(null);
      if (node != null && denialReason(node) == null) {
        lowest = Math.min(lowest, property.applyAsDouble(node.place()));
      }
    }
    return lowest;
  }
}
