// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.Patience;
import io.rhizome.node.daemon.admin.AdminService;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.quorum.PolicyRecoveryPort;
import io.rhizome.node.policy.quorum.PolicyService;
import io.rhizome.node.policy.revocations.RevocationSet;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelStreamInferResponse;
import io.rhizome.node.protocol.inference.RepositoryModelLoadRequest;
import io.rhizome.node.protocol.inference.ServerLiveRequest;
import io.rhizome.node.protocol.inference.ServerLiveResponse;
import io.rhizome.node.protocol.inference.ServerMetadataRequest;
import io.rhizome.node.protocol.inference.ServerMetadataResponse;
import io.rhizome.node.serving.api.LastResponse;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.GetPolicyRequest;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authorization on a gRPC port that requires keys. */
class AccessGuardTest {
  private static final Metadata.Key<byte[]> OPERATOR =
      Metadata.Key.of("rhizome-operator-bin", Metadata.BINARY_BYTE_MARSHALLER);

  @TempDir Path dir;
  private final TestPolicy policy = new TestPolicy(0);
  private final AtomicReference<@Nullable Caller> inferred = new AtomicReference<>();
  private final List<String> streamEvents = new CopyOnWriteArrayList<>();
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    Identity identity = Identity.loadOrCreate(dir.resolve("node.key"));
    Roster roster =
        new Roster(List.of(Roster.Entry.of("node-1", identity, new TreeMap<>())), List.of());
    Access access = Access.watching(policy.store(), "eu", () -> 0, System::currentTimeMillis);
    OperatorProofs proofs =
        new OperatorProofs(identity.nodeId(), EnrollmentFixtures.of(roster), System::nanoTime);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Inference())
            .addService(new Admin())
            .addService(
                new PolicyService(
                    "mesh",
                    voter -> false,
                    policy.store(),
                    new PolicyRecoveryPort(
                        Optional::empty,
                        (epoch, force, newerFrom) ->
                            CompletableFuture.failedFuture(
                                new UnsupportedOperationException("nobody recovers here"))),
                    () -> false,
                    () -> RevocationSet.EMPTY,
                    CompletableFuture::completedFuture,
                    (proposal, replace) -> CompletableFuture.completedFuture(null),
                    proposal -> CompletableFuture.completedFuture(List.of())))
            .intercept(
                new AccessGuard(
                    new PortAuthenticator(access, true),
                    proofs,
                    InferenceService.PERMISSIONS
                        .and(AdminService.PERMISSIONS)
                        .and(PolicyService.PERMISSIONS)))
            .build()
            .start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
  }

  private final class Inference extends GRPCInferenceServiceGrpc.GRPCInferenceServiceImplBase {
    @Override
    public void serverLive(ServerLiveRequest request, StreamObserver<ServerLiveResponse> out) {
      out.onNext(ServerLiveResponse.getDefaultInstance());
      out.onCompleted();
    }

    @Override
    public void serverMetadata(
        ServerMetadataRequest request, StreamObserver<ServerMetadataResponse> out) {
      out.onNext(ServerMetadataResponse.getDefaultInstance());
      out.onCompleted();
    }

    @Override
    public StreamObserver<ModelInferRequest> modelStreamInfer(
        StreamObserver<ModelStreamInferResponse> out) {
      return new Echo(out, streamEvents);
    }

    @Override
    public void modelInfer(ModelInferRequest request, StreamObserver<ModelInferResponse> out) {
      inferred.set(AccessGuard.CALLER.get());
      out.onNext(ModelInferResponse.getDefaultInstance());
      out.onCompleted();
    }
  }

  private static final class Echo implements StreamObserver<ModelInferRequest> {
    private final StreamObserver<ModelStreamInferResponse> out;
    private final List<String> events;

    Echo(StreamObserver<ModelStreamInferResponse> out, List<String> events) {
      this.out = out;
      this.events = events;
    }

    @Override
    public void onNext(ModelInferRequest request) {
      events.add(request.getId());
      out.onNext(ModelStreamInferResponse.getDefaultInstance());
    }

    @Override
    public void onError(Throwable failure) {
      events.add("cancelled");
    }

    @Override
    public void onCompleted() {
      out.onCompleted();
    }
  }

  private static final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> out) {
      out.onNext(StatusResponse.getDefaultInstance());
      out.onCompleted();
    }
  }

  private GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub inference(
      @Nullable String key) {
    return GRPCInferenceServiceGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(key)));
  }

  private AdminServiceGrpc.AdminServiceBlockingStub admin(@Nullable String key) {
    return AdminServiceGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(key)));
  }

  private static Metadata headers(@Nullable String key) {
    Metadata headers = new Metadata();
    if (key != null) {
      headers.put(
          Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + key);
    }
    return headers;
  }

  private static void refused(Status.Code code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class, e -> assertThat(e.getStatus().getCode()).isEqualTo(code));
  }

  /**
   * Threat model: a caller of a port that needs keys cannot "do anything else without an API key or
   * client certificate".
   */
  @Test
  void withoutAKeyNothingButLivenessAnswers() {
    assertThat(inference(null).serverLive(ServerLiveRequest.getDefaultInstance())).isNotNull();
    refused(
        Status.Code.UNAUTHENTICATED,
        () -> inference(null).serverMetadata(ServerMetadataRequest.getDefaultInstance()));
    refused(
        Status.Code.UNAUTHENTICATED,
        () -> inference(null).modelInfer(ModelInferRequest.getDefaultInstance()));
    refused(
        Status.Code.UNAUTHENTICATED, () -> admin(null).status(StatusRequest.getDefaultInstance()));
  }

  /** Threat model: the holder of a client key cannot "make an admin call". */
  @Test
  void aClientKeyAllowsInferenceAndIdentifiesTheCaller() {
    String key = policy.key("acme", Role.CLIENT);

    assertThat(inference(key).modelInfer(ModelInferRequest.getDefaultInstance())).isNotNull();
    assertThat(inferred.get())
        .extracting(Caller::tenant, Caller::origin, Caller::role)
        .containsExactly("acme", "eu", Role.CLIENT);
    refused(
        Status.Code.PERMISSION_DENIED, () -> admin(key).status(StatusRequest.getDefaultInstance()));
    refused(
        Status.Code.UNAUTHENTICATED,
        () -> admin(key).loadModel(LoadModelRequest.getDefaultInstance()).hasNext());
  }

  @Test
  void anOpenStreamEndsAtItsFirstMessageAfterItsKeyIsDeleted() {
    String key = policy.key("acme", Role.CLIENT);
    CompletableFuture<ModelStreamInferResponse> ended =
        LastResponse.of(
            (String first, StreamObserver<ModelStreamInferResponse> responses) -> {
              StreamObserver<ModelInferRequest> requests =
                  GRPCInferenceServiceGrpc.newStub(channel)
                      .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(key)))
                      .modelStreamInfer(responses);
              requests.onNext(ModelInferRequest.newBuilder().setId(first).build());
              await().until(() -> streamEvents.contains(first));
              policy.delete(ApiKey.KIND, key.split("[.]", -1)[1]);
              requests.onNext(ModelInferRequest.newBuilder().setId("after").build());
            },
            "before");

    assertThatThrownBy(() -> ended.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("UNAUTHENTICATED: this API key is not valid");
    await().untilAsserted(() -> assertThat(streamEvents).containsExactly("before", "cancelled"));
  }

  /** Threat model: the holder of a viewer key cannot "run inference" or "change anything". */
  @Test
  void aViewerKeyIsReadOnly() {
    String key = policy.key("acme", Role.VIEWER);

    assertThat(admin(key).status(StatusRequest.getDefaultInstance())).isNotNull();
    assertThat(
            PolicyServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(key)))
                .getPolicy(GetPolicyRequest.getDefaultInstance())
                .hasNext())
        .isTrue();
    refused(
        Status.Code.PERMISSION_DENIED,
        () -> inference(key).modelInfer(ModelInferRequest.getDefaultInstance()));
    refused(
        Status.Code.PERMISSION_DENIED,
        () -> inference(key).repositoryModelLoad(RepositoryModelLoadRequest.getDefaultInstance()));
    refused(
        Status.Code.UNAUTHENTICATED,
        () -> admin(key).loadModel(LoadModelRequest.getDefaultInstance()).hasNext());
  }

  @Test
  void anUnprovenOperatorHeaderGrantsNeitherInferenceNorAdminAccess() {
    Metadata claim = new Metadata();
    claim.put(OPERATOR, new byte[32]);
    var attached = MetadataUtils.newAttachHeadersInterceptor(claim);

    refused(
        Status.Code.UNAUTHENTICATED,
        () ->
            inference(null)
                .withInterceptors(attached)
                .modelInfer(ModelInferRequest.getDefaultInstance()));
    refused(
        Status.Code.UNAUTHENTICATED,
        () -> admin(null).withInterceptors(attached).status(StatusRequest.getDefaultInstance()));
  }

  @Test
  void anOperatorOfAnotherMeshHasAnonymousAccess() {
    Metadata claim = new Metadata();
    claim.put(OPERATOR, new byte[32]);
    var attached = MetadataUtils.newAttachHeadersInterceptor(claim);
    String viewer = policy.key("acme", Role.VIEWER);

    assertThat(admin(viewer).withInterceptors(attached).status(StatusRequest.getDefaultInstance()))
        .isNotNull();
  }

  @Test
  void throttlesRepeatedInvalidKeys() {
    String wrong = "rzk1.aaaaaaaaaaaaaaaa." + "A".repeat(43);
    AtomicReference<Status.Code> last = new AtomicReference<>(Status.Code.UNAUTHENTICATED);
    for (int i = 0; i < 100 && last.get() == Status.Code.UNAUTHENTICATED; i++) {
      assertThatThrownBy(
              () -> inference(wrong).serverMetadata(ServerMetadataRequest.getDefaultInstance()))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class, e -> last.set(e.getStatus().getCode()));
    }
    assertThat(last.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }
}
