// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.RouteDecision.Action;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a routing decision respects the hop limit and location rules, and revisits no node.
 */
final class RouterContract {
  private RouterContract() {}

  /** Throws {@link IllegalStateException} if the action is not allowed for the request. */
  static void require(Router router, Action action, Request request, ClusterView view) {
    requirePath(router, action, request.path(), view.self());
    String denialReason = checkPlaces(action, view.rules(request), view);
    if (denialReason != null) {
      throw new IllegalStateException(
          "router " + router.name() + " chose a node that policy forbids: " + denialReason);
    }
  }

  private static @Nullable String checkPlaces(Action action, RouteRules rules, ClusterView view) {
    if (action instanceof Action.Refuse || rules.equals(RouteRules.NONE)) {
      return null;
    }
    NodeId holder = view.self();
    if (action instanceof Action.Forward forward) {
      holder = forward.holder();
      String denialReason = rules.checkTransit(view, forward.to());
      if (denialReason != null) {
        return denialReason;
      }
    }
    String denialReason =
        rules.checkRun(view.node(holder).map(NodeView::place).orElse(Place.UNKNOWN));
    // A router that names a forwarder may name another than the view does. That is checked above.
    boolean hasForwarder = action instanceof Action.Forward forward && forward.target() != null;
    return (denialReason != null || hasForwarder || view.relays(holder).isEmpty())
        ? denialReason
        : rules.checkRelays(view, holder);
  }

  private static void requirePath(Router router, Action action, Request.Path path, NodeId self) {
    if (action instanceof Action.RunHere && path.tried().contains(self)) {
      throw new IllegalStateException(
          "router " + router.name() + " chose already tried node " + self);
    }
    if (action instanceof Action.Forward forward) {
      NodeId to = forward.to();
      NodeId holder = forward.holder();
      if (path.tried().contains(holder) || path.tried().contains(to)) {
        throw new IllegalStateException(
            "router " + router.name() + " chose already tried node " + holder);
      }
      if (to.equals(self)
          || holder.equals(self)
          || path.visited().contains(to)
          || path.visited().contains(holder)
          || path.hopLimit() < (forward.target() == null ? 1 : 2)) {
        throw new IllegalStateException("router " + router.name() + " may not forward to " + to);
      }
    }
  }
}
