// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.scheduler.Load;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Probes the load of many peers in parallel, for display. Thread-safe; does not block. */
public final class LoadSurvey {
  /** Peers beyond this many are not asked. */
  static final int MAX_PEERS = 256;

  private final Forwarder forwarder;

  public LoadSurvey(Forwarder forwarder) {
    this.forwarder = forwarder;
  }

  /** Returns the loads of the peers that respond. Completes within about a second. */
  public CompletableFuture<Map<NodeId, NodeLoad>> ask(List<NodeId> peers) {
    Map<NodeId, NodeLoad> loads = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            peers.stream()
                .limit(MAX_PEERS)
                .map(peer -> ask(peer, loads))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> loads);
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
