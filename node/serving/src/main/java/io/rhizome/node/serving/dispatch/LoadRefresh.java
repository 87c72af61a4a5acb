// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptLookup;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** Sends the probes of a {@link PromptLookup}, and waits for their answers. */
final class LoadRefresh {
  private LoadRefresh() {}

  /** Runs {@code route} once, on any thread, when the lookup is complete or the wait is over. */
  static void run(
      LoadDomain domain,
      Request request,
      PromptLookup lookup,
      Timers timers,
      long nowNanos,
      Runnable route) {
    PromptLookup.Probes probes =
        lookup.begin(
            request,
            domain.view(nowNanos, request),
            domain.cache(),
            () -> domain.ownForecast().get().orElse(null));
    domain.probes().probe(probes.background(), request.model(), "");
    if (probes.awaited().isEmpty()) {
      route.run();
      return;
    }
    AtomicBoolean routed = new AtomicBoolean();
    Runnable routeOnce =
        () -> {
          if (!routed.getAndSet(true)) {
            route.run();
          }
        };
    Cancellable timeout = timers.schedule(routeOnce, probes.waitNanos());
    for (Map.Entry<NodeId, Prompt> probe : probes.awaited().entrySet()) {
      NodeId peer = probe.getKey();
      LoadProbes.CacheQuestion question =
          new LoadProbes.CacheQuestion(
              probe.getValue(),
              (report, load) -> lookup.onReport(peer, report, load.serviceNanos()),
              () -> {
                lookup.onProbeEnded(peer);
                if (lookup.isComplete()) {
                  timeout.cancel();
                  routeOnce.run();
                }
              });
      domain.probes().probe(peer, request.model(), "", question);
    }
  }
}
