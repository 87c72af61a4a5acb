// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PromptHistory;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * A group of requests that compete for the same capacity: all requests for the nodes' own
 * executors, or the requests for one engine model. Load is tracked separately for each domain.
 *
 * @param peers the peer statistics collected from this domain's requests
 * @param probes probes the peers' load in this domain
 * @param ownLoad this node's load in this domain
 * @param ownForecast what this node expects of its attached engines
 * @param cache the prompts that this node's engines have cached
 * @param prompts the prompts that this node sent to peers
 */
record LoadDomain(
    ClusterViewBuilder views,
    Peers peers,
    LoadProbes probes,
    LongFunction<Load> ownLoad,
    Supplier<Optional<Forecast>> ownForecast,
    EngineCache cache,
    PromptHistory prompts) {
  /** Returns the cluster view with this domain's load, for one request. */
  ClusterView view(long nowNanos, Request request) {
    return views.current(nowNanos, peers, ownLoad, request);
  }
}
