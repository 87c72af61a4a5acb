// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.Patience;
import io.rhizome.node.daemon.admin.AdminService;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.OperatorProof;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.models.Fakes;
import io.rhizome.node.models.transfer.ManifestMessages;
import io.rhizome.node.policy.quorum.PolicyService;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ChallengeResponse;
import io.rhizome.v1.LoadModelProgress;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.PushModelResponse;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.UnloadModelRequest;
import io.rhizome.v1.UnloadModelResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands for a target whose advertised public address leads to the entry node. */
@Timeout(Patience.LIMIT_SECONDS)
class CommandRelayTest {
  private static final UnloadModelRequest UNLOAD =
      UnloadModelRequest.newBuilder().setName("digits").build();
  private static final int CHUNK_BYTES = 256 << 10;

  @TempDir Path dir;
  private final List<Runnable> stops = new ArrayList<>();
  private final List<Lane> lanes = new CopyOnWriteArrayList<>();
  private final List<RelayRule> rules = new CopyOnWriteArrayList<>();
  private Identity operator;
  private Admin entry;
  private Admin target;
  private ManagedChannel mesh;
  private int entryPort;
  private volatile boolean targetIsUp = true;

  @BeforeEach
  void startTwoNodes() throws IOException {
    operator = Identity.loadOrCreate(dir.resolve("operator.key"));
    entry = new Admin("entry");
    target = new Admin("target");
    int meshPort =
        serve(
            target.commands().peerServices(target.proofs).stream()
                .map(PeerService::definition)
                .toList());
    mesh = NettyChannelBuilder.forAddress("127.0.0.1", meshPort).usePlaintext().build();
    stops.add(mesh::shutdownNow);
    AdminChannels channels =
        new AdminChannels(
            entry.proofs.self(),
            (peer, lane) -> {
              lanes.add(lane);
              return targetIsUp ? ClientInterceptors.intercept(mesh, new RuleRecorder()) : null;
            });
    stops.add(channels::close);
    CommandRelay relay =
        new CommandRelay(entry.commands(), channels, model -> member -> "not for " + model);
    entryPort = serve(List.of(entry.guarded(), relay.bindService()));
  }

  @AfterEach
  void stopAll() {
    stops.forEach(Runnable::run);
  }

  private int serve(List<ServerServiceDefinition> services) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addServices(services)
            .build()
            .start();
    stops.add(server::shutdownNow);
    return server.getPort();
  }

  private NodeClient onTarget(int viaPort, int advertisedPort) {
    NodeClient client =
        new NodeClient(NodeAddress.parse("plain://127.0.0.1:" + viaPort), Credentials.NONE)
            .switchTo(
                NodeInfo.newBuilder()
                    .setNodeId(target.proofs.self().toString())
                    .setApiAddress("127.0.0.1:" + advertisedPort)
                    .build());
    stops.add(client::close);
    return client;
  }

  @Test
  void actsOnTheTargetAndNotOnTheNodeAtItsAddress() throws Exception {
    NodeClient client = onTarget(entryPort, entryPort);

    assertThat(client.adminWithProof(operator).unloadModel(UNLOAD).getUnloaded()).isEqualTo(1);

    assertThat(client.admin().status(StatusRequest.getDefaultInstance()).getName())
        .isEqualTo("target");
    assertThat(target.unloaded).containsExactly("digits");
    assertThat(entry.unloaded).isEmpty();
  }

  @Test
  void failsIfTheMeshHasNoPathAndAnotherNodeAnswersAtTheAddress() {
    targetIsUp = false;

    assertThatThrownBy(() -> onTarget(entryPort, entryPort))
        .hasMessageContaining("is not a live member")
        .hasMessageContaining(
            "is node %s, not %s",
            entry.proofs.self().shortName(), target.proofs.self().shortName());
  }

  @Test
  void goesDirectlyAndOnlyToTheTargetIfTheEntryNodeCannotRelay() throws Exception {
    int olderEntry = serve(List.of(entry.guarded()));

    assertThatThrownBy(() -> onTarget(olderEntry, olderEntry)).hasMessageContaining("is node ");
    onTarget(olderEntry, serve(List.of(target.guarded())))
        .adminWithProof(operator)
        .unloadModel(UNLOAD);

    assertThat(target.unloaded).containsExactly("digits");
    assertThat(entry.unloaded).isEmpty();
  }

  @Test
  void aPeerNeedsAFreshProofForTheTarget() {
    var peer = AdminServiceGrpc.newBlockingStub(mesh);
    OperatorProof forEntry = new OperatorProof(operator, entry.challenge());
    OperatorProof forTarget = new OperatorProof(operator, target.challenge());
    peer.withInterceptors(forTarget).unloadModel(UNLOAD);

    assertThatThrownBy(() -> peer.unloadModel(UNLOAD)).hasMessageContaining("operator's proof");
    assertThatThrownBy(() -> peer.withInterceptors(forEntry).unloadModel(UNLOAD))
        .hasMessageContaining("not from this node");
    assertThatThrownBy(() -> peer.withInterceptors(forTarget).unloadModel(UNLOAD))
        .hasMessageContaining("used before");
    assertThat(target.unloaded).hasSize(1);
  }

  @Test
  void relaysNeitherPeerServicesNorWhatAViewerMayNotRead() {
    RelayedCommands commands =
        new RelayedCommands(
            List.of(
                PublicService.of(
                    new PolicyServiceGrpc.PolicyServiceImplBase() {}, PolicyService.PERMISSIONS),
                PublicService.of(entry, MethodPermissions.forClients())));

    assertThat(commands.find("rhizome.v1.PolicyService/PolicyStatus")).isPresent();
    assertThat(commands.find("rhizome.v1.PolicyService/GetPolicy")).isEmpty();
    assertThat(commands.find("rhizome.v1.AdminService/Status")).isEmpty();
    assertThat(commands.find("rhizome.mesh.v1.JoinService/GetMeshKey")).isEmpty();
  }

  @Test
  void tellsAServiceThatItsCallWasRelayed() throws Exception {
    var _ = onTarget(entryPort, entryPort).adminWithProof(operator).unloadModel(UNLOAD);

    assertThat(target.unloadWasRelayed).isTrue();
    assertThat(RelayedCommands.isRelayedCall()).isFalse();
  }

  @Test
  void streamsProgressInOrder() throws Exception {
    var call =
        onTarget(entryPort, entryPort)
            .adminWithProof(operator)
            .loadModel(LoadModelRequest.getDefaultInstance());

    for (long step = 0; step < Admin.STEPS; step++) {
      assertThat(call.read()).extracting(LoadModelProgress::getBytesDone).isEqualTo(step);
    }
    assertThat(call.hasNext()).isFalse();
  }

  @Test
  void anUploadUsesTheBulkLaneAndWaitsForTheTarget() throws Exception {
    var call = onTarget(entryPort, entryPort).adminWithProof(operator).pushModel();
    PushModelRequest chunk =
        PushModelRequest.newBuilder().setChunk(ByteString.copyFrom(new byte[CHUNK_BYTES])).build();
    int far = 400;
    call.write(manifestOf("digits"));
    var stalled = target.upload.get();
    int sent = 1;
    try {
      while (sent < far && call.write(chunk, 500, TimeUnit.MILLISECONDS)) {
        sent++;
      }
    } catch (TimeoutException e) {
      stalled.request(far);
    }
    assertThat(sent).as("chunks accepted while the target reads nothing").isLessThan(far);

    call.halfClose();

    assertThat(call.read()).extracting(PushModelResponse::getVersion).isEqualTo((long) sent);
    assertThat(lanes).endsWith(Lane.BULK);
  }

  @Test
  void aPushTakesOnlyTheRelaysThatItsModelMayPass() throws Exception {
    var call = onTarget(entryPort, entryPort).adminWithProof(operator).pushModel();
    call.write(manifestOf("scans"));
    target.upload.get().request(1);

    Endpoint address = new Endpoint("relay", 1);
    NodeState state = new NodeState(address, address, new TreeMap<>(), List.of());
    Member relay = new Member(entry.proofs.self(), Member.Status.ALIVE, 1, state, 0);
    assertThat(rules.get(rules.size() - 1).check(relay)).isEqualTo("not for scans");
  }

  @Test
  void refusesAPushThatNamesNoModel() throws Exception {
    var call = onTarget(entryPort, entryPort).adminWithProof(operator).pushModel();
    call.write(PushModelRequest.newBuilder().setChunk(ByteString.copyFromUtf8("x")).build());

    assertThatThrownBy(call::read).hasMessageContaining("first message of a push is its manifest");
    assertThat(target.upload).isNotDone();
  }

  private static PushModelRequest manifestOf(String model) {
    return PushModelRequest.newBuilder()
        .setManifest(ManifestMessages.toMessage(Fakes.signed(model, 1)))
        .build();
  }

  private final class RuleRecorder implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      rules.add(options.getOption(MeshChannels.RELAY_RULE));
      return next.newCall(method, options);
    }
  }

  /** A node's admin service that records what it is told. */
  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    static final int STEPS = 100;
    final List<String> unloaded = new CopyOnWriteArrayList<>();
    final CompletableFuture<ServerCallStreamObserver<?>> upload = new CompletableFuture<>();
    final OperatorProofs proofs;
    volatile boolean unloadWasRelayed;
    private final String name;

    Admin(String name) throws IOException {
      this.name = name;
      Identity self = Identity.loadOrCreate(dir.resolve(name + ".key"));
      Roster roster =
          new Roster(
              List.of(Roster.Entry.of(name, self, new TreeMap<>())),
              List.of(Roster.Entry.of("operator", operator, new TreeMap<>())));
      proofs = new OperatorProofs(self.nodeId(), EnrollmentFixtures.of(roster), () -> 0);
    }

    RelayedCommands commands() {
      return new RelayedCommands(List.of(PublicService.of(this, AdminService.PERMISSIONS)));
    }

    ServerServiceDefinition guarded() {
      return ServerInterceptors.intercept(this, new AdminGuard(proofs, AdminService.PERMISSIONS));
    }

    ChallengeResponse challenge() {
      return ChallengeResponse.newBuilder()
          .setNonce(ByteString.copyFrom(proofs.issueNonce()))
          .setNodeId(ByteString.copyFrom(proofs.self().bytes()))
          .build();
    }

    @Override
    public void challenge(ChallengeRequest request, StreamObserver<ChallengeResponse> observer) {
      answer(observer, challenge());
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
      answer(observer, StatusResponse.newBuilder().setName(name).build());
    }

    @Override
    public void unloadModel(
        UnloadModelRequest request, StreamObserver<UnloadModelResponse> observer) {
      unloaded.add(request.getName());
      unloadWasRelayed = RelayedCommands.isRelayedCall();
      answer(observer, UnloadModelResponse.newBuilder().setUnloaded(1).build());
    }

    @Override
    public void loadModel(LoadModelRequest request, StreamObserver<LoadModelProgress> observer) {
      for (int step = 0; step < STEPS; step++) {
        observer.onNext(LoadModelProgress.newBuilder().setBytesDone(step).build());
      }
      observer.onCompleted();
    }

    /** Reads only on request, and answers with the number of messages. */
    @Override
    public StreamObserver<PushModelRequest> pushModel(StreamObserver<PushModelResponse> observer) {
      var call = (ServerCallStreamObserver<PushModelResponse>) observer;
      call.disableAutoRequest();
      upload.complete(call);
      return new StreamObserver<>() {
        private long count;

        @Override
        public void onNext(PushModelRequest message) {
          count++;
        }

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {
          answer(observer, PushModelResponse.newBuilder().setVersion(count).build());
        }
      };
    }

    private static <T> void answer(StreamObserver<T> observer, T response) {
      observer.onNext(response);
      observer.onCompleted();
    }
  }
}
