// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.rhizome.node.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Calls a scripted peer through gRPC's real transport, whose words for a GOAWAY matter. */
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

  private Future<?> call() {
    return ClientCalls.futureUnaryCall(
        new FailoverCall<>(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT, new OnlyPath()),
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

  private final class OnlyPath implements FailoverCall.Paths {
    @Override
    public @Nullable Channel next(Runnable onBetterPath) {
      return pathFailures.isEmpty() ? channel : null;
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
