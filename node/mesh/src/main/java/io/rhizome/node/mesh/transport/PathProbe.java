// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LinkProbeRequest;
import io.rhizome.mesh.v1.LinkProbeServiceGrpc;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.mesh.paths.PathFault;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The probe of a path: one call, which the peer answers at once. */
public final class PathProbe {
  /** A request that fills two packets. The answer fills five, so both show a wrong MTU. */
  public static final LinkProbeRequest PADDED =
      LinkProbeRequest.newBuilder().setPadding(ByteString.copyFrom(new byte[3_000])).build();

  /** Exceeds the times to connect, and for which a relay waits for the other end of a circuit. */
  private static final Duration PATIENCE = Duration.ofSeconds(8);

  private PathProbe() {}

  /**
   * Probes a connection, and leaves it open.
   *
   * @param padded false only to connect
   * @param result gets the fault, or null if the peer has answered
   */
  static void run(PeerConnection connection, boolean padded, Consumer<@Nullable PathFault> result) {
    PeerCalls calls = new PeerCalls(peer -> connection.channel());
    NodeId peer = connection.path().peer();
    CallOptions options = PeerCalls.within(PATIENCE);
    // Every relay refuses a circuit without a target, which is the smallest exchange that it knows.
    CompletableFuture<?> call =
        padded
            ? calls.call(peer, LinkProbeServiceGrpc.getProbeMethod(), PADDED, options)
            : calls.call(
                peer,
                RelayServiceGrpc.getOpenCircuitMethod(),
                OpenCircuitRequest.getDefaultInstance(),
                options);
    var _ =
        call.whenComplete((answer, failure) -> {
          Status status = failure == null ? Status.OK : Status.fromThrowable(failure);
          result.accept(
              switch (status.getCode()) {
                case UNAVAILABLE, UNKNOWN, INTERNAL, CANCELLED, DEADLINE_EXCEEDED ->
                    PathFault.of(status);
                default -> null;
              });
        });
  }
}
