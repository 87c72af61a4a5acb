// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerCallsTest {
  private static final NodeId PEER = NodeId.ofPublicKey(new byte[] {1});
  private static final HealthCheckResponse ANSWER = HealthCheckResponse.getDefaultInstance();

  private final List<ServerCallStreamObserver<HealthCheckResponse>> received = new ArrayList<>();
  private final String name = InProcessServerBuilder.generateName();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName(name).directExecutor().build();
  private final PeerCalls calls = new PeerCalls(node -> node.equals(PEER) ? channel : null);
  private final Server server;

  PeerCallsTest() throws IOException {
    HealthGrpc.HealthImplBase silent =
        new HealthGrpc.HealthImplBase() {
          @Override
          public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> out) {
            received.add((ServerCallStreamObserver<HealthCheckResponse>) out);
          }
        };
    server =
        InProcessServerBuilder.forName(name).directExecutor().addService(silent).build().start();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void outlivesTheCallDuringWhichItStarted() throws Exception {
    Context.CancellableContext client = Context.current().withCancellation();
    CompletableFuture<HealthCheckResponse> response = client.call(() -> check(PEER));

    client.cancel(null);
    received.get(0).onNext(ANSWER);
    received.get(0).onCompleted();

    assertThat(response).isCompletedWithValue(ANSWER);
  }

  @Test
  void failsAtOnceForANodeThatIsNoMember() {
    assertThat(catchThrowable(check(NodeId.ofPublicKey(new byte[] {2}))::join))
        .hasCauseInstanceOf(IOException.class)
        .hasMessageContaining("is not a usable member");
  }

  @Test
  void failsWithTheStatusOfThePeer() {
    CompletableFuture<HealthCheckResponse> response = check(PEER);

    received.get(0).onError(Status.UNIMPLEMENTED.asException());

    assertThat(Status.fromThrowable(catchThrowable(response::join)).getCode())
        .isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void cancelsTheCallWithItsConvertedResult() {
    PeerCalls.convert(check(PEER), HealthCheckResponse::getStatus, UnaryOperator.identity())
        .cancel(false);

    assertThat(received.get(0).isCancelled()).isTrue();
  }

  private CompletableFuture<HealthCheckResponse> check(NodeId node) {
    return calls.call(
        node,
        HealthGrpc.getCheckMethod(),
        HealthCheckRequest.getDefaultInstance(),
        CallOptions.DEFAULT);
  }
}
