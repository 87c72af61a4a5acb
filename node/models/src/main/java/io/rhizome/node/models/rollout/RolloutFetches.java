// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetRolloutFetchRequest;
import io.rhizome.mesh.v1.RolloutFetch;
import io.rhizome.mesh.v1.RolloutPeerServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.loading.RunningLoad;
import io.rhizome.scheduler.rollout.RolloutView;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.RolloutFetchInfo;
import io.rhizome.v1.RolloutInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Adds the downloads of new versions to the status of rollouts. Nodes are asked only when someone
 * reads the status, so progress costs no traffic otherwise. Thread-safe; does not block.
 */
final class RolloutFetches {
  private static final int MAX_ASKED = 64;
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final BiFunction<String, Long, Optional<RunningLoad>> running;
  private final PeerCalls peers;
  private final NodeRuntime runtime;

  private record Asked(
      RolloutInfo.Builder rollout, Host host, CompletableFuture<RolloutFetch> call) {}

  /** Reads this node's downloads from {@code running}, by model and version. */
  RolloutFetches(
      BiFunction<String, Long, Optional<RunningLoad>> running,
      PeerCalls peers,
      NodeRuntime runtime) {
    this.running = running;
    this.peers = peers;
    this.runtime = runtime;
  }

  /** This node's download of a version; empty if there is none. */
  RolloutFetch own(GetRolloutFetchRequest request) {
    return running
        .apply(request.getModel(), request.getVersion())
        .map(fetch ->
            RolloutFetch.newBuilder()
                .setBytesDone(fetch.progress().bytesDone())
                .setBytesTotal(fetch.progress().bytesTotal())
                .setBytesPerSecond(fetch.bytesPerSecond())
                .build())
        .orElse(RolloutFetch.getDefaultInstance());
  }

  /** Asks the nodes that lack a new version. Those that do not answer are left out. */
  CompletableFuture<ListRolloutsResponse> addTo(
      ListRolloutsResponse status, Map<String, RolloutView> views) {
    ListRolloutsResponse.Builder result = status.toBuilder();
    List<Asked> asked = new ArrayList<>();
    for (RolloutInfo.Builder rollout : result.getRolloutsBuilderList()) {
      RolloutView view = views.get(rollout.getModel());
      if (view == null) {
        continue;
      }
      GetRolloutFetchRequest request =
          GetRolloutFetchRequest.newBuilder()
              .setModel(rollout.getModel())
              .setVersion(rollout.getToVersion())
              .build();
      for (Host host : view.nodes()) {
        if (asked.size() < MAX_ASKED
            && host.serves(rollout.getFromVersion())
            && !host.stored().contains(rollout.getToVersion())) {
          asked.add(
              new Asked(
                  rollout,
                  host,
                  host.equals(view.self())
                      ? CompletableFuture.completedFuture(own(request))
                      : ask(host.id(), request)));
        }
      }
    }
    return CompletableFuture.allOf(
            asked.stream().map(Asked::call).toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          asked.forEach(RolloutFetches::addAnswer);
          return result.build();
        });
  }

  private CompletableFuture<RolloutFetch> ask(NodeId peer, GetRolloutFetchRequest request) {
    CompletableFuture<RolloutFetch> answer =
        peers
            .call(
                peer,
                RolloutPeerServiceGrpc.getGetFetchMethod(),
                request,
                PeerCalls.within(TIMEOUT))
            .exceptionally(error -> RolloutFetch.getDefaultInstance());
    // A call gets more time on a thin link, but the status must not wait for it.
    return runtime.completeOnTimeout(answer, RolloutFetch.getDefaultInstance(), TIMEOUT);
  }

  private static void addAnswer(Asked asked) {
    RolloutFetch fetch = asked.call().join();
    if (fetch.getBytesTotal() > 0) {
      asked
          .rollout()
          .addFetches(
              RolloutFetchInfo.newBuilder()
                  .setNode(asked.host().name())
                  .setSite(asked.host().site())
                  .setBytesDone(fetch.getBytesDone())
                  .setBytesTotal(fetch.getBytesTotal())
                  .setBytesPerSecond(fetch.getBytesPerSecond()));
    }
  }
}
