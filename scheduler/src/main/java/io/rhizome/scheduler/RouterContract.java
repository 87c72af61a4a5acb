// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.RouteDecision.Action;

/** Checks that a routing decision respects the hop limit and revisits no node. */
final class RouterContract {
  private RouterContract() {}

  /** Throws {@link IllegalStateException} if the action is not allowed on the given path. */
  static void require(Router router, Action action, Request.Path path, NodeId self) {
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
