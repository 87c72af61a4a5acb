// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetRolloutFetchRequest;
import io.rhizome.mesh.v1.RolloutFetch;
import io.rhizome.mesh.v1.RolloutPeerServiceGrpc.RolloutPeerServiceImplBase;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.loading.RunningLoad;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.scheduler.rollout.RolloutView;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import io.rhizome.store.Digest;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.RolloutFetchInfo;
import io.rhizome.v1.RolloutInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The status of a rollout of "digits" from version 1 to 2. */
class RolloutFetchesTest {
  private static final long TOTAL_BYTES = 1_000;
  private static final long BYTES_PER_SECOND = 50;

  private final Map<NodeId, ManagedChannel> channels = new HashMap<>();
  private final List<Server> servers = new ArrayList<>();

  @AfterEach
  void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    servers.forEach(Server::shutdownNow);
  }

  @Test
  void listsTheProgressOfThisNodeAndOfItsPeers() throws IOException {
    Host self = host("self", 1L);
    Host peer = serve(host("peer", 1L), service(fetching(2, 700)));

    assertThat(status(fetching(2, 300), self, peer))
        .containsExactly(progress("self", 300), progress("peer", 700));
  }

  @Test
  void leavesOutNodesThatDoNotFetchTheNewVersionOrCannotTell() throws IOException {
    Host done = host("done", 1L, 2L);
    Host otherVersion = serve(host("other", 1L), service(fetching(3, 100)));
    Host release02 = serve(host("old", 1L), new RolloutPeerServiceImplBase() {});
    Host unreachable = host("unreachable", 1L);
    Host peer = serve(host("peer", 1L), service(fetching(2, 700)));

    assertThat(status(fetching(2, 300), done, otherVersion, release02, unreachable, peer))
        .containsExactly(progress("peer", 700));
  }

  /** Reads the status on the first of some hosts. */
  private static List<RolloutFetchInfo> status(RolloutFetches own, Host... hosts) {
    ListRolloutsResponse plain =
        ListRolloutsResponse.newBuilder()
            .addRollouts(
                RolloutInfo.newBuilder().setModel("digits").setFromVersion(1).setToVersion(2))
            .build();
    RolloutView view = new RolloutView(hosts[0], List.of(hosts), hosts.length, Set.of());
    return own.addTo(plain, Map.of("digits", view)).join().getRollouts(0).getFetchesList();
  }

  private RolloutFetches fetching(long version, long bytes) {
    LoadProgress progress =
        new LoadProgress(
            LoadProgress.Stage.FETCHING,
            bytes,
            TOTAL_BYTES,
            bytes,
            1,
            Digest.sha256(new byte[0]),
            version);
    return new RolloutFetches(
        (model, asked) ->
            Optional.of(new RunningLoad("digits", progress, BYTES_PER_SECOND))
                .filter(load -> load.model().equals(model) && asked == version),
        new PeerCalls(channels::get),
        NodeRuntime.system());
  }

  private static BindableService service(RolloutFetches fetches) {
    return new RolloutPeerServiceImplBase() {
      @Override
      public void getFetch(GetRolloutFetchRequest request, StreamObserver<RolloutFetch> out) {
        out.onNext(fetches.own(request));
        out.onCompleted();
      }
    };
  }

  private Host serve(Host host, BindableService service) throws IOException {
    String name = InProcessServerBuilder.generateName();
    servers.add(
        InProcessServerBuilder.forName(name).directExecutor().addService(service).build().start());
    channels.put(host.id(), InProcessChannelBuilder.forName(name).directExecutor().build());
    return host;
  }

  /** A node that serves version 1. */
  private static Host host(String name, Long... stored) {
    NodeId id = NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
    return new Host(id, name, "site-of-" + name, Set.of(1L), Set.of(stored));
  }

  private static RolloutFetchInfo progress(String node, long bytes) {
    return RolloutFetchInfo.newBuilder()
        .setNode(node)
        .setSite("site-of-" + node)
        .setBytesDone(bytes)
        .setBytesTotal(TOTAL_BYTES)
        .setBytesPerSecond(BYTES_PER_SECOND)
        .build();
  }
}
