// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContext;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.PolicyLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Calls whichever node has an address, on a connection of its own. The answer names the key that
 * gave it, and the caller decides what to believe. Thread-safe; does not block.
 */
public final class AddressCalls {
  static final Duration CALL_TIME = Duration.ofSeconds(15);

  /** Holds the enrollments of the largest mesh. */
  static final int MAX_MESSAGE_BYTES = PolicyLimits.MAX_IMAGE_BYTES;

  /** The link to an address is unknown, so the time-outs suit a satellite's. */
  private static final Duration ROUND_TRIP = Duration.ofSeconds(1);

  private static final int MAX_RUNNING = 64;

  private final EventLoops loops;
  private final SslContext tls;
  private final Tunnels tunnels;
  private final Set<List<Object>> running = ConcurrentHashMap.newKeySet();

  /** A response, and the node that gave it. */
  public record Answer<R>(NodeId peer, R message) {}

  /** Creates a caller that accepts the keys which {@code tls} accepts. */
  public AddressCalls(EventLoops loops, SslContext tls, Tunnels tunnels) {
    this.loops = loops;
    this.tls = tls;
    this.tunnels = tunnels;
  }

  /** Makes a call. It fails at once if an equal one, or too many others, are still running. */
  public <Q, R> CompletableFuture<Answer<R>> call(
      Endpoint address, MethodDescriptor<Q, R> method, Q request) {
    List<Object> key = List.of(address, method.getFullMethodName(), request);
    if (running.size() >= MAX_RUNNING || !running.add(key)) {
      return CompletableFuture.failedFuture(new IOException("earlier calls are still running"));
    }
    ManagedChannel channel =
        ConnectionTimeouts.unmeasuredChannel(address, tunnels, loops, ROUND_TRIP)
            .sslContext(tls)
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .directExecutor()
            .build();
    CompletableFuture<Answer<R>> answer = new CompletableFuture<>();
    ClientCall<Q, R> call = channel.newCall(method, PeerCalls.within(CALL_TIME));
    ClientCalls.asyncUnaryCall(
        call,
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(R message) {
            try {
              SSLSession session =
                  Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
              answer.complete(new Answer<>(MeshTls.peer(session), message));
            } catch (SSLPeerUnverifiedException e) {
              answer.completeExceptionally(e);
            }
          }

          @Override
          public void onError(Throwable error) {
            running.remove(key);
            channel.shutdownNow();
            answer.completeExceptionally(error);
          }

          @Override
          public void onCompleted() {
            onError(new IOException("the peer closed the call without a response"));
          }
        });
    return answer;
  }
}
