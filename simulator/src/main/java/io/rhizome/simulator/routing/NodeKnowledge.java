// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;

/**
 * The information, possibly wrong, that each node has from gossip and policy. Nodes are identified
 * by number.
 */
public interface NodeKnowledge {
  /** Returns the holders of a model in the observer's view. */
  Holders holders(int observer, String model);

  /** Returns true if the observer considers the node a usable member. */
  default boolean uses(int observer, int node) {
    return true;
  }

  /** Returns true if the observer suspects the node. */
  default boolean suspects(int observer, int node) {
    return false;
  }

  /** Returns the node's reachability in the observer's view. */
  default Reachability reachability(int observer, int node) {
    return Reachability.DIRECT;
  }

  /** Returns the node's location in the observer's view. */
  default Place place(int observer, int node) {
    return Place.UNKNOWN;
  }

  /** Returns the policy rules for a request. */
  default RouteRules rules(Request request) {
    return RouteRules.NONE;
  }

  /** Called when a node starts or restarts. */
  default void onStarted(int node) {}

  /**
   * Called when the observer, possibly the node itself, learns that the node has loaded the model.
   */
  default void onLoaded(int observer, int node) {}
}
