// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.AdminServiceGrpc;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A client of a node's public gRPC port. It never retries, so every failure is visible.
 * Thread-safe.
 */
public final class PublicPortClient implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 64 << 20;

  private final ManagedChannel channel;

  /** Creates a plaintext client for a loopback port. Connects on first use. */
  public PublicPortClient(int port) {
    this("127.0.0.1", port);
  }

  /** Creates a plaintext client that connects on first use. */
  public PublicPortClient(String host, int port) {
    this(NettyChannelBuilder.forAddress(host, port).usePlaintext());
  }

  /** Creates a client with the builder's address, TLS and credentials. */
  public PublicPortClient(NettyChannelBuilder builder) {
    this.channel = builder.disableRetry().maxInboundMessageSize(MAX_MESSAGE_BYTES).build();
  }

  /** Returns an inference stub whose deadline starts now. */
  public GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub inference(Duration deadline) {
    return GRPCInferenceServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Sends an inference request. */
  public ModelInferResponse infer(ModelInferRequest request, Duration deadline) {
    return inference(deadline).modelInfer(request);
  }

  /** Returns an unauthenticated admin stub whose deadline starts now. */
  public AdminServiceGrpc.AdminServiceBlockingStub admin(Duration deadline) {
    return AdminServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Returns a health stub whose deadline starts now. */
  public HealthGrpc.HealthBlockingStub health(Duration deadline) {
    return HealthGrpc.newBlockingStub(channel())
        .withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Returns the channel, for other services. Skips gRPC's back-off, so that polling finds a
   * restarted node at once.
   */
  public ManagedChannel channel() {
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return channel;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
