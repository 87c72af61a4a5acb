// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.rhizome.node.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Scripts the paths of a call. A GOAWAY crosses gRPC's real transport, whose words matter. */
final class FailoverCallTest {
  private static final String SETTINGS = "000000040000000000";

  /** The frame that accepts no stream, and names no error. */
  private static final String GOAWAY = "000008070000000000" + "0000000000000000";

  private final ServerSocket peer = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final ManagedChannel channel =
      NettyChannelBuilder.forAddress(peer.getLocalSocketAddress())
          .usePlaintext()
          .directExecutor()
          .disableRetry()
          .build();
  private final List<Status> pathFailures = new CopyOnWriteArrayList<>();

  FailoverCallTest() throws IOException {
    peer.setSoTimeout((int) Patience.LIMIT.toMillis());
  }

  @AfterEach
  void close() throws IOException {
    channel.shutdownNow();
    peer.close();
  }

  @Test
  void aCallThatAGoawayRefusesUnsentGetsOneMoreConnection() throws IOException {
    Future<?> answer = call();

    refuseNextConnection();
    assertThat(pathFailures).isEmpty();
    refuseNextConnection();

    assertThat(answer).failsWithin(Patience.LIMIT);
    assertThat(pathFailures).singleElement().asString().contains("GOAWAY");
  }

  @Test
  void aRepeatableCallMovesIfItsPathBreaksBetweenTheAnswerAndTheTrailers() {
    HealthCheckResponse cutOff =
        HealthCheckResponse.newBuilder()
            .setStatus(HealthCheckResponse.ServingStatus.NOT_SERVING)
            .build();
    HealthCheckResponse whole =
        HealthCheckResponse.newBuilder()
            .setStatus(HealthCheckResponse.ServingStatus.SERVING)
            .build();

    Future<HealthCheckResponse> answer =
        ClientCalls.futureUnaryCall(
            new FailoverCall<>(
                HealthGrpc.getCheckMethod(),
                CallOptions.DEFAULT.withOption(MeshChannels.REPEATABLE, true),
                new InTurn(answering(cutOff, Status.UNAVAILABLE), answering(whole, Status.OK))),
            HealthCheckRequest.getDefaultInstance());

    assertThat(answer).succeedsWithin(Patience.LIMIT).isEqualTo(whole);
    assertThat(pathFailures).containsExactly(Status.UNAVAILABLE);
  }

  @Test
  void aRepeatableStreamMovesOnlyBeforeItsFirstMessage() {
    HealthCheckResponse first =
        HealthCheckResponse.newBuilder()
            .setStatus(HealthCheckResponse.ServingStatus.SERVING)
            .build();

    Iterator<HealthCheckResponse> answers =
        ClientCalls.blockingServerStreamingCall(
            new FailoverCall<>(
                HealthGrpc.getWatchMethod(),
                CallOptions.DEFAULT.withOption(MeshChannels.REPEATABLE, true),
                new InTurn(
                    answering(null, Status.UNAVAILABLE),
                    answering(first, Status.UNAVAILABLE),
                    answering(first, Status.OK))),
            HealthCheckRequest.getDefaultInstance());

    assertThat(answers.next()).isEqualTo(first);
    assertThatThrownBy(answers::next).hasMessage("UNAVAILABLE");
  }

  @Test
  void aCallThatIsCancelledWhileItsConnectionIsCheckedIsNotSent() {
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    InTurn paths = new InTurn(answering(HealthCheckResponse.getDefaultInstance(), Status.OK));
    paths.confirmed = confirmed;
    var call = new FailoverCall<>(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT, paths);
    Future<?> answer = ClientCalls.futureUnaryCall(call, HealthCheckRequest.getDefaultInstance());

    call.cancel("another holder has answered", null);
    confirmed.complete(true);

    assertThat(answer)
        .failsWithin(Patience.LIMIT)
        .withThrowableThat()
        .withMessageContaining("CANCELLED");
  }

  /** Returns a path whose calls get headers, then the message if there is one, and then the end. */
  private static Channel answering(@Nullable HealthCheckResponse message, Status end) {
    return new Channel() {
      @Override
      public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new ClientCall<>() {
          @Override
          public void start(Listener<R> listener, Metadata headers) {
            listener.onHeaders(new Metadata());
            if (message != null) {
              listener.onMessage(method.parseResponse(message.toByteString().newInput()));
            }
            listener.onClose(end, new Metadata());
          }

          @Override
          public void request(int messages) {}

          @Override
          public void cancel(@Nullable String reason, @Nullable Throwable cause) {}

          @Override
          public void halfClose() {}

          @Override
          public void sendMessage(Q request) {}
        };
      }

      @Override
      public String authority() {
        return "peer";
      }
    };
  }

  private Future<?> call() {
    return ClientCalls.futureUnaryCall(
        new FailoverCall<>(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT, new InTurn(channel)),
        HealthCheckRequest.getDefaultInstance());
  }

  /** Returns when the caller has closed the connection. */
  private void refuseNextConnection() throws IOException {
    try (Socket connection = peer.accept()) {
      connection.setSoTimeout(peer.getSoTimeout());
      connection.getOutputStream().write(HexFormat.of().parseHex(SETTINGS + GOAWAY));
      connection.shutdownOutput();
      assertThat(connection.getInputStream().readAllBytes()).isNotEmpty();
    }
  }

  /** Offers the next path after each failure. */
  private final class InTurn implements FailoverCall.Paths {
    private final List<Channel> paths;
    private @Nullable CompletableFuture<Boolean> confirmed;

    InTurn(Channel... paths) {
      this.paths = List.of(paths);
    }

    @Override
    public @Nullable Channel next(Runnable onBetterPath) {
      return pathFailures.size() < paths.size() ? paths.get(pathFailures.size()) : null;
    }

    @Override
    public @Nullable CompletableFuture<Boolean> confirm() {
      return confirmed;
    }

    @Override
    public boolean offerBetterPath() {
      return false;
    }

    @Override
    public void onAnswered() {}

    @Override
    public void onGivenUp() {}

    @Override
    public void onFailed(Status status) {
      pathFailures.add(status);
    }

    @Override
    public Status whyNone() {
      return Status.UNAVAILABLE;
    }
  }
}
