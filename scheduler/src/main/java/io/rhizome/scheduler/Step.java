// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An action that {@link Dispatch} asks its driver to execute. */
public sealed interface Step {
  /**
   * Run the request on the local executor.
   *
   * @param attempt the attempt number, to be reported with the result
   * @param version the version counter to run
   * @param timeoutNanos the time left until the deadline
   * @param cold true if the model may have to be loaded first
   */
  record RunHere(int attempt, long version, long timeoutNanos, boolean cold) implements Step {}

  /**
   * Forward the request to a peer; see {@link Request#forwardedBy}.
   *
   * @param attempt the attempt number, to be reported with the result
   * @param to the next hop
   * @param target the final holder if {@code to} is a relay, else null
   * @param version the version that the holder is expected to have
   * @param timeoutNanos the time left until the deadline
   */
  record Forward(int attempt, NodeId to, @Nullable NodeId target, long version, long timeoutNanos)
      implements Step {
    /** The node that will run the request. */
    public NodeId holder() {
      return target == null ? to : target;
    }
  }

  /**
   * Cancel an attempt and ignore its result.
   *
   * @param attempt the attempt number
   * @param silent true if the attempt timed out and its holder has reported nothing since it began
   */
  record GiveUp(int attempt, boolean silent) implements Step {}

  /**
   * Probe the load of these nodes for future decisions.
   *
   * @param router the name of the requesting router
   */
  record ProbeLoad(List<NodeId> nodes, String router) implements Step {
    public ProbeLoad {
      nodes = List.copyOf(nodes);
    }
  }

  /** Fail the request. No attempt is still running. */
  record Fail(DispatchError error) implements Step {}
}
