// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.loading.RunningLoad;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.NodeInventory;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.TransferActivity;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Reads this node's gauges and counters. Thread-safe; blocks while the status is read. */
public record ActivitySampler(
    Supplier<StatusResponse> status,
    Supplier<NodeInventory> inventory,
    RequestCounters counters,
    Models models,
    Supplier<MembershipView> membership)
    implements Supplier<ActivitySample> {
  @Override
  public ActivitySample get() {
    NodeActivity.Builder gauges =
        NodeActivity.newBuilder().setStatus(status.get()).setInventory(inventory.get());
    models.runningLoad().map(ActivitySampler::describe).ifPresent(gauges::addTransfers);
    Map<NodeId, ActivitySample.Link> links = new TreeMap<>();
    for (Member peer : membership.get().members().values()) {
      long rttMicros = peer.rttNanos() < 0 ? -1 : TimeUnit.NANOSECONDS.toMicros(peer.rttNanos());
      links.put(peer.id(), new ActivitySample.Link(rttMicros, counters.hopsTo(peer.id())));
    }
    Map<ModelKey, ActivitySample.Model> requests = new TreeMap<>();
    counters
        .models()
        .forEach((key, model) ->
            requests.put(
                key,
                new ActivitySample.Model(model.succeeded(), model.failed(), model.requestNanos())));
    return new ActivitySample(gauges.build(), counters.failedClients(), links, requests);
  }

  private static TransferActivity describe(RunningLoad load) {
    LoadProgress progress = load.progress();
    return TransferActivity.newBuilder()
        .setName(load.model())
        .setVersion(progress.version())
        .setStage(progress.stage().name())
        .setBytesDone(progress.bytesDone())
        .setBytesTotal(progress.bytesTotal())
        .setPeers(progress.peers())
        .build();
  }
}
