// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.node.serving.dispatch.view.RouterPayloads;
import io.rhizome.node.serving.engine.AttachedEngines;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The node's components that all request executions share.
 *
 * @param streamIdleNanos the time without progress after which a stream ends
 * @param clock monotonic time in nanoseconds
 * @param tracing null if tracing is off
 * @param observed false if no client waits for the requests, so that no node counts them
 * @param outcomes counts the starts and ends of requests, whereas {@code counters} has their
 *     attempts
 */
record ServingContext(
    NodeId self,
    ClusterViewBuilder view,
    MissingModels missing,
    LoadDomains domains,
    RouterPayloads payloads,
    AdmissionDriver admission,
    ReadyModels models,
    ColdLoads coldLoads,
    Executor executor,
    AttachedEngines engines,
    Forwarder forwarder,
    long streamIdleNanos,
    RequestCounters counters,
    Overload overload,
    LongSupplier clock,
    @Nullable Tracing tracing,
    boolean observed,
    RequestCounters outcomes) {
  /** Returns a copy whose requests appear in no statistics and begin no traces. */
  ServingContext unobserved() {
    return countingIn(new RequestCounters(() -> 0, () -> 0), null, false);
  }

  /**
   * Returns a copy for parts. Their runs and hops count, but only the whole request has an outcome.
   */
  ServingContext forParts() {
    return countingIn(counters, tracing, true);
  }

  private ServingContext countingIn(
      RequestCounters attempts, @Nullable Tracing traces, boolean isObserved) {
    return new ServingContext(
        self,
        view,
        missing,
        domains,
        payloads,
        admission,
        models,
        coldLoads,
        executor,
        engines,
        forwarder,
        streamIdleNanos,
        attempts,
        overload,
        clock,
        traces,
        isObserved,
        new RequestCounters(() -> 0, () -> 0));
  }
}
