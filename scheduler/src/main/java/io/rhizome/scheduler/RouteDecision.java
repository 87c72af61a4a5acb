// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A router's decision and its reasons.
 *
 * @param action the action to take
 * @param considered the inspected nodes, each with a verdict
 * @param ask a few nodes whose load to probe for future decisions
 * @param backup an attempt at another holder that may run beside the first from the start, or null;
 *     {@link Dispatch} decides whether it does
 */
public record RouteDecision(
    Action action, List<Considered> considered, List<NodeId> ask, @Nullable Action backup) {
  public RouteDecision {
    considered = List.copyOf(considered);
    ask = List.copyOf(ask);
  }

  /** Creates a decision without a backup. */
  public RouteDecision(Action action, List<Considered> considered, List<NodeId> ask) {
    this(action, considered, ask, null);
  }

  /** Returns a copy that offers the action of another decision as the backup. */
  public RouteDecision backedBy(RouteDecision other) {
    return new RouteDecision(action, considered, ask, other.action);
  }

  /** Returns a copy that also probes the load of the given nodes. */
  public RouteDecision asking(List<NodeId> nodes) {
    return new RouteDecision(action, considered, nodes, backup);
  }

  /** The action to take for a request. */
  public sealed interface Action {
    /** Run this version here. */
    record RunHere(long version) implements Action {}

    /**
     * Forward the request to a peer.
     *
     * @param to the next hop
     * @param target the final holder if {@code to} is a relay, else null
     * @param version the version that the holder has
     */
    record Forward(NodeId to, @Nullable NodeId target, long version) implements Action {
      /** The node that will run the request. */
      public NodeId holder() {
        return target == null ? to : target;
      }
    }

    /** Reject the request because no node can serve it. */
    record Refuse(Refusal reason) implements Action {}
  }

  /** The reason why no node can serve a request. */
  public enum Refusal {
    /** No node in view holds that model, or not that version. */
    NO_HOLDER,
    /** There are holders, but all were tried, visited or cannot be reached. */
    HOLDERS_EXHAUSTED,
    /** The reachable holders just rejected similar requests as overloaded. */
    OVERLOADED,
    /** Policy forbids all reachable holders. */
    FORBIDDEN,
    /** The request may not hop any further. */
    HOP_LIMIT
  }

  /**
   * A node that was considered for a request.
   *
   * @param node the node's id
   * @param estimate the estimated latency on that node
   * @param verdict a short phrase, such as {@code chosen}, {@code slower} or {@code visited}
   * @param byRule true if a rule decided against the node, whatever its time and load
   */
  public record Considered(NodeId node, Estimate estimate, String verdict, boolean byRule) {
    /** Creates the verdict on a node whose time or load decided. */
    public Considered(NodeId node, Estimate estimate, String verdict) {
      this(node, estimate, verdict, false);
    }
  }
}
