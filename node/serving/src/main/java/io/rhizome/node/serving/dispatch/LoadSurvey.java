// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.scheduler.Load;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Probes the load of many peers in parallel, for display. Thread-safe; does not block. */
public final class LoadSurvey {
  /** Peers beyond this many are not asked. */
  static final int MAX_PEERS = 256;

  /**
   * A probe's own limit grows with its link and its paths, to minutes at a node that is cut off.
   */
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private final Forwarder forwarder;
  private final NodeRuntime runtime;

  public LoadSurvey(Forwarder forwarder, NodeRuntime runtime) {
    this.runtime = runtime;
    this.forwarder = forwarder;
  }

  /** Returns the loads of the peers that respond within two seconds. */
  public CompletableFuture<Map<NodeId, NodeLoad>> ask(List<NodeId> peers) {
    Map<NodeId, NodeLoad> loads = new ConcurrentHashMap<>();
    CompletableFuture<Void> all =
        CompletableFuture.allOf(
            peers.stream()
                .limit(MAX_PEERS)
                .map(peer -> ask(peer, loads))
                .toArray(CompletableFuture<?>[]::new));
    return runtime.completeOnTimeout(all, null, LIMIT).thenApply(done -> Map.copyOf(loads));
  }

  private CompletableFuture<Void> ask(NodeId peer, Map<NodeId, NodeLoad> loads) {
    CompletableFuture<Void> answered = new CompletableFuture<>();
    forwarder.probeLoad(
        peer,
        "",
        "",
        new Forwarder.LoadAnswer() {
          private List<Gpu> gpus = List.of();

          @Override
          public void onGpus(List<Gpu> known) {
            gpus = known;
          }

          @Override
          public void onLoad(Load load, HopReport.@Nullable Payload payload) {
            loads.put(peer, new NodeLoad(load, gpus));
            answered.complete(null);
          }

          @Override
          public void onNoResponse(String why) {
            answered.complete(null);
          }
        });
    return answered;
  }
}
