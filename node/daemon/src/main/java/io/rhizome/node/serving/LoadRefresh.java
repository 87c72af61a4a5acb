// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.NodeView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Probes the nearest holders of an engine model before a request is routed. Load reports otherwise
 * arrive only when a response ends, and a wrong choice costs a whole prefill or a whole response.
 * Distant holders are probed without waiting.
 */
final class LoadRefresh {
  private static final long MAX_WAIT_NANOS = 20_000_000;
  private static final long FRESH_NANOS = 2_000_000;
  private static final int MAX_PROBES = 8;

  private LoadRefresh() {}

  /** Runs {@code route} once, on any thread, when the probes are answered or the wait is over. */
  static void run(LoadDomain domain, InboundStream inbound, long nowNanos, Runnable route) {
    String model = inbound.request().model();
    List<NodeId> awaited = new ArrayList<>();
    for (NodeView holder : staleHolders(domain.view(nowNanos), model)) {
      if (holder.rttNanos() < MAX_WAIT_NANOS) {
        awaited.add(holder.id());
      } else {
        domain.probes().probe(List.of(holder.id()), model, "");
      }
    }
    if (awaited.isEmpty()) {
      route.run();
      return;
    }
    AtomicInteger pending = new AtomicInteger(awaited.size());
    Cancellable timeout =
        inbound
            .timers()
            .schedule(
                () -> {
                  if (pending.getAndSet(0) > 0) {
                    route.run();
                  }
                },
                MAX_WAIT_NANOS);
    Runnable answered =
        () -> {
          if (pending.decrementAndGet() == 0) {
            timeout.cancel();
            route.run();
          }
        };
    awaited.forEach(peer -> domain.probes().probe(peer, model, "", answered));
  }

  private static List<NodeView> staleHolders(ClusterView view, String model) {
    Set<NodeId> holders = view.holders(model).all(0);
    if (holders.size() < 2) {
      return List.of();
    }
    return holders.stream()
        .map(view::node)
        .flatMap(Optional::stream)
        .filter(
            node ->
                node.standing() == NodeView.Standing.WELL
                    && node.reachability() instanceof Reachability.Direct
                    && node.loadAgeNanos() > FRESH_NANOS)
        .sorted(Comparator.comparingLong(NodeView::rttNanos))
        .limit(MAX_PROBES)
        .toList();
  }
}
