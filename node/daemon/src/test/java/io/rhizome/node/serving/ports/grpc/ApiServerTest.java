// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.stub.MetadataUtils;
import io.rhizome.node.Patience;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.daemon.admin.AdminService;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.quorum.PolicyService;
import io.rhizome.node.protocol.RequestIds;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the limits of the gRPC methods that need no key. */
@Tag("slow")
final class ApiServerTest {
  private static final int NODE_MAX_BYTES = 16 << 20;

  private final EventLoops loops = NodeRuntime.system().eventLoops(1);
  private ApiServer server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    Access access = Access.watching(new TestPolicy(0).store(), "eu", () -> 0, () -> 0);
    server =
        new ApiServer(
            List.of(
                PublicService.of(
                    new AdminServiceGrpc.AdminServiceImplBase() {}, AdminService.PERMISSIONS),
                PublicService.of(
                    new PolicyServiceGrpc.PolicyServiceImplBase() {}, PolicyService.PERMISSIONS)),
            new PortAuthenticator(access, true),
            new OperatorProofs(
                Identity.generate().nodeId(),
                EnrollmentFixtures.of(new Roster(List.of(), List.of())),
                () -> 0),
            new RequestIds(Identity.generate().nodeId(), Random::new),
            loops,
            new InFlightBytes(NODE_MAX_BYTES, () -> 0),
            new ApiServer.Requests(NODE_MAX_BYTES, TimeUnit.HOURS.toNanos(1)));
    InetSocketAddress address;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = new InetSocketAddress(free.getInetAddress(), free.getLocalPort());
    }
    server.listen(address);
    channel = NettyChannelBuilder.forAddress(address).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
    loops.close();
  }

  /**
   * Threat model: a caller without a key cannot "send a gRPC message over 4 KiB, except a proposal
   * or a piece of a bundle" or "send a proposal over 64 KiB".
   */
  @Test
  void limitsTheMessagesOfOpenMethods() throws Exception {
    assertLimit(HealthGrpc.getCheckMethod(), 4 << 10, Status.Code.OK);
    assertLimit(AdminServiceGrpc.getChallengeMethod(), 4 << 10, Status.Code.UNIMPLEMENTED);
    assertLimit(PolicyServiceGrpc.getProposeMethod(), 64 << 10, Status.Code.UNIMPLEMENTED);
  }

  /**
   * Threat model: a caller without a key cannot "take over 10 s to send a gRPC message, except in a
   * signed bundle".
   */
  @Test
  void endsAnOpenCallOrStreamWhoseMessageNeverArrives() throws Exception {
    CompletableFuture<Status> call = new CompletableFuture<>();
    CompletableFuture<Status> stream = new CompletableFuture<>();
    begin(AdminServiceGrpc.getChallengeMethod(), call);
    begin(ServerReflectionGrpc.getServerReflectionInfoMethod(), stream);

    for (CompletableFuture<Status> closed : List.of(call, stream)) {
      Status status = closed.get(10 + Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
      assertThat(status.getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
      assertThat(status.getDescription()).endsWith("after 10 s");
    }
  }

  @Test
  void givesAnAnswerItsRequestIdInTheHeadersAndAFailureInTheTrailers() {
    AtomicReference<Metadata> headers = new AtomicReference<>();
    AtomicReference<Metadata> trailers = new AtomicReference<>();
    var health =
        HealthGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newCaptureMetadataInterceptor(headers, trailers));

    var _ = health.check(HealthCheckRequest.getDefaultInstance());
    String answered = idIn(headers);
    assertThat(answered).startsWith("req_");
    assertThat(idIn(trailers)).isNull();

    HealthCheckRequest unknown = HealthCheckRequest.newBuilder().setService("unknown").build();
    assertThatThrownBy(() -> health.check(unknown)).hasMessageContaining("NOT_FOUND");
    assertThat(idIn(trailers)).startsWith("req_").isNotEqualTo(answered);
  }

  private static @Nullable String idIn(AtomicReference<Metadata> captured) {
    return Objects.requireNonNull(captured.get()).get(RequestIds.KEY);
  }

  private void assertLimit(MethodDescriptor<?, ?> method, int maxBytes, Status.Code ofHandler)
      throws Exception {
    // The tag and length of the one field take up to five bytes.
    assertThat(send(method, maxBytes - 5)).isEqualTo(ofHandler);
    assertThat(send(method, maxBytes)).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  /** Sends a message with one unknown field of that length. */
  private Status.Code send(MethodDescriptor<?, ?> method, int fieldBytes) throws Exception {
    var field =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(new byte[fieldBytes]))
            .build();
    CompletableFuture<Status> closed = new CompletableFuture<>();
    ClientCall<byte[], ?> call = begin(method, closed);
    call.sendMessage(UnknownFieldSet.newBuilder().addField(99, field).build().toByteArray());
    call.halfClose();
    return closed.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).getCode();
  }

  private <R> ClientCall<byte[], R> begin(
      MethodDescriptor<?, R> method, CompletableFuture<Status> closed) {
    // A client holds back the headers of a unary call until its message is sent.
    ClientCall<byte[], R> call =
        channel.newCall(
            BoundedMessages.withEncodedRequests(method).toBuilder()
                .setType(MethodDescriptor.MethodType.CLIENT_STREAMING)
                .build(),
            CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    return call;
  }
}
