// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The local node's view of the mesh, including itself, at the time of one routing decision.
 *
 * <p>Creating a view copies nothing: the holder index is rebuilt only when it changes, and nodes
 * are inspected lazily. Thread-safe.
 */
public interface ClusterView {
  /** The id of the local node. */
  NodeId self();

  /** The moment of the decision, in nanoseconds on a monotonic scale. */
  long nowNanos();

  /** Returns the usable nodes that hold a model. */
  Holders holders(String model);

  /** Returns the current state of a node; empty if it has left or died. */
  Optional<NodeView> node(NodeId id);

  /** Returns a node's configured name, or its short id if it has none. */
  default String name(NodeId id) {
    return id.shortName();
  }

  /**
   * Returns the retry delay that a holder reported when it just rejected a similar request, or 0 if
   * the request may be sent now.
   */
  default long retryNanos(NodeId holder, Request request) {
    return 0;
  }

  /** Returns the limits for the peers that have just started. */
  default SlowStart slowStart() {
    return SlowStart.NONE;
  }

  /**
   * Returns the relays of which a connection to a node needs one, because the node can only dial
   * out or its link is broken; empty if it needs none. Such a connection counts as one hop, and as
   * direct.
   */
  default List<NodeId> relays(NodeId id) {
    return List.of();
  }

  /**
   * Like {@link #relays(NodeId)}, for the ways that a request with these rules would try. A way
   * with several relays is represented by one that the rules forbid, if it has any.
   */
  default List<NodeId> relays(NodeId id, RouteRules rules) {
    return relays(id);
  }

  /** Returns the mean run time of a model at a node, as {@link ModelRunTimes#nanos} gives it. */
  default long modelNanos(NodeId id, String model) {
    return ModelRunTimes.ONLY_MODEL;
  }

  /** Returns the cost of a model at a node; null if it has reported none. */
  default @Nullable Cost cost(NodeId id, String model) {
    return null;
  }

  /** True if the link to a node has a price or a cap, or is thin. */
  default boolean isMetered(NodeId id) {
    return node(id).filter(there -> there.place().pricePerGb() > 0).isPresent();
  }

  /**
   * Returns the prefill of the request that is being routed, at each holder. Empty if the request
   * has no prompt, or if the view belongs to no request.
   */
  default Map<NodeId, Prefill> prefills() {
    return Collections.emptyMap();
  }

  /**
   * Returns what the holders of the request's model expect of their engines. Empty unless attached
   * engines serve the model, or if the view belongs to no request.
   */
  default Map<NodeId, Forecast> forecasts() {
    return Collections.emptyMap();
  }

  /** Returns the policy rules on where a request may run and be relayed. */
  RouteRules rules(Request request);
}
