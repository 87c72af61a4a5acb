// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The current routing policy. Thread-safe; does not block. */
public interface Routing {
  /** Returns the router for a request that runs on a node's executor. */
  Router router(Request request);

  /** Returns the router for a request that runs on an engine. */
  Router engineRouter(Request request);

  /** Returns all routers for executor requests. Each of them receives every load report. */
  List<Router> routers();

  /** Returns all routers for engine requests. */
  List<Router> engineRouters();

  /** Returns the rules that restrict which nodes may run or relay the request. */
  RouteRules rules(Request request);

  /**
   * Returns why a node that has passed the request on may not speak for its tenant and model, or
   * null. A client's request has {@code self} as its only such node.
   */
  default @Nullable String checkSenders(Request request, NodeId self) {
    return null;
  }

  /** Returns the request's timeout and retry limits. */
  RouteLimits limits(Request request);

  /** Returns a member's location, with the price of traffic from the site of {@code from}. */
  Place place(Member member, Member from);
}
