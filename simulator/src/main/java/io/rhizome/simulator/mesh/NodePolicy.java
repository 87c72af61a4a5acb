// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.simulator.request.NodePaths;
import io.rhizome.simulator.request.RequestNode;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The routers and rules of one simulated node. Not thread-safe. */
public interface NodePolicy extends PlacementPolicy {
  /** The state of the node. */
  interface Host extends PlacementView, NodePaths.Wire {
    /** Returns the virtual time. */
    long nowNanos();

    /** Returns the time of day in UTC. */
    LocalTime timeOfDay();

    /** Returns the node's models. */
    List<Residency> resident();
  }

  /** Returns the router of a request; {@code engine} is true for a language model. */
  Router router(Request request, boolean engine);

  /** Returns all routers for language models, or all for other models. */
  List<Router> routers(boolean engine);

  /** Returns the bounds on a request. */
  RequestNode.Limits limits(Request request);

  /** Returns the view that routers get. */
  ClusterView view(Peers peers, Supplier<Load> ownLoad, Request request);

  /** Returns the paths to peers; null if the node sends all messages directly. */
  @Nullable NodePaths paths();

  /** True if the files of a model may pass a relay. */
  boolean mayRelayFiles(String model, NodeId relay);

  /** Returns the place of a member. */
  Place place(Member member);

  /** Sets the links that requests avoid: those of the node's site, and those of each site. */
  void avoid(Map<String, LinkState> links, Map<String, Map<String, LinkState>> bySite);
}
