// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Chooses the node that runs a request. Routers are built in or discovered by {@link
 * java.util.ServiceLoader}, which requires a public class with a no-argument constructor.
 *
 * <p>The same class runs in the daemon and the simulator, so time and randomness are passed in.
 * Implementations must be thread-safe and must not block or do IO. {@link Candidates} enforces
 * eligibility: it offers only healthy holders that policy allows. A minimal router:
 *
 * <pre>
 * Candidates candidates = Candidates.of(request, view);
 * return candidates.draw(random).map(candidates::choose).orElseGet(candidates::refuse);
 * </pre>
 */
public interface Router {
  /** The maximum size of a router payload. */
  int MAX_PAYLOAD_BYTES = 64;

  /** The empty router payload, which is not sent. */
  byte[] NO_PAYLOAD = {};

  /** The name that configuration uses, such as {@code power_of_two}. */
  String name();

  /**
   * Returns a router configured with the parameters of a {@code Route}.
   *
   * @throws IllegalArgumentException naming the parameter that is unknown or out of range
   */
  default Router with(SortedMap<String, String> parameters) {
    if (parameters.isEmpty()) {
      return this;
    }
    throw new IllegalArgumentException(
        "router '" + name() + "' has no parameter '" + parameters.firstKey() + "'");
  }

  /**
   * Routes one attempt. Must be deterministic and free of side effects, because {@code explain}
   * calls it too.
   *
   * @param request the request, including the nodes already tried
   * @param view the local view of the mesh
   * @param random the only source of randomness
   */
  RouteDecision route(Request request, ClusterView view, RandomGenerator random);

  /**
   * Names the nodes to ask for their load before a request's first attempt. The request waits for
   * their answers, and {@link #decide} then routes it. Only the entry node asks. Later attempts and
   * {@code explain} do not wait, and use {@link #route}.
   */
  default Inquiry inquire(Request request, ClusterView view, RandomGenerator random) {
    return Inquiry.NONE;
  }

  /**
   * Routes the first attempt after an {@linkplain #inquire inquiry}. {@link #onLoad} and {@link
   * #onPayload} have had the answers.
   *
   * @param answers the nodes of the inquiry that are candidates, without those that did not answer
   *     in time. A node that only a relay reaches is not asked, and has its last known load.
   */
  default RouteDecision decide(
      Request request, ClusterView view, List<NodeView> answers, RandomGenerator random) {
    return route(request, view, random);
  }

  /** Called when an attempt is started for a decision of this router. */
  default void onSent(long nowNanos, Request request, RouteDecision decision) {}

  /** Called when a holder begins a streamed answer, before the outcome of that attempt. */
  default void onFirstToken(long nowNanos, Request request, NodeId holder) {}

  /** Called when an attempt ends. */
  default void onOutcome(long nowNanos, Request request, Outcome outcome) {}

  /** Called when a holder reports its load, with an outcome or in reply to a load probe. */
  default void onLoad(long nowNanos, String model, NodeId node, Load load) {}

  /**
   * Returns the router payload for a peer's routers of the same name. The payload accompanies the
   * load report at the end of a forwarded request that this router handles, and in replies to load
   * probes of those routers. Must be free of side effects.
   *
   * @param model the requested model; clients can send arbitrary names
   * @param self the local node
   * @return at most {@value #MAX_PAYLOAD_BYTES} bytes, not modified afterwards; a larger payload is
   *     a defect and is not sent
   */
  default byte[] payload(long nowNanos, String model, NodeId self) {
    return NO_PAYLOAD;
  }

  /**
   * Called with the router payload of a holder or relay, before the accompanying outcome.
   *
   * @param payload 1 to {@value #MAX_PAYLOAD_BYTES} unvalidated bytes; ignore a malformed payload
   */
  default void onPayload(long nowNanos, String model, NodeId peer, byte[] payload) {}

  /** Called about once per second. */
  default void onTick(long nowNanos) {}
}
