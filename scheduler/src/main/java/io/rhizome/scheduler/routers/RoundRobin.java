// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Cycles through each model's holders in id order (compare J. Nagle, "On Packet Switches With
 * Infinite Storage", RFC 970, 1985).
 *
 * <p>Ignores load, so it suits uniform requests and nodes. Each node starts at a random holder to
 * avoid synchronizing with others. Membership changes do not disturb the order.
 *
 * <p>State: the last chosen holder per model. Thread-safe, but concurrent decisions may choose the
 * same holder.
 */
public final class RoundRobin implements Router {
  private final PerModelState<AtomicReference<@Nullable NodeId>> lastTurns =
      new PerModelState<>(AtomicReference::new);

  @Override
  public String name() {
    return "round_robin";
  }

  @Override
  public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
    Candidates candidates = Candidates.of(request, view);
    List<NodeId> ids = candidates.ids();
    if (ids.isEmpty()) {
      return candidates.refuse();
    }
    NodeId last = lastTurns.of(request.model()).get();
    int from = last == null ? random.nextInt(ids.size()) : after(last, ids);
    for (int i = 0; i < ids.size(); i++) {
      Optional<NodeView> next = candidates.of(ids.get((from + i) % ids.size()));
      if (next.isPresent()) {
        return candidates.choose(next.get());
      }
    }
    return candidates.refuse();
  }

  private static int after(NodeId last, List<NodeId> ids) {
    int at = Collections.binarySearch(ids, last);
    return at >= 0 ? at + 1 : -(at + 1);
  }

  /** A forwarded request does not advance the cycle, because its sender chose the holder. */
  @Override
  public void onSent(long nowNanos, Request request, RouteDecision decision) {
    if (request.isEntering()) {
      lastTurns.of(request.model()).set(decision.considered().get(0).node());
    }
  }
}
