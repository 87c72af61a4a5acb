// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.CallTimeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes unary calls to peers. Thread-safe; does not block.
 *
 * <p>A call is independent of the gRPC call during which it starts: it inherits neither deadline
 * nor cancellation. It is never retried. Cancelling its future cancels it.
 */
public final class PeerCalls {
  private final Function<NodeId, ? extends @Nullable Channel> channels;
  private final Function<NodeId, ? extends @Nullable RelayRule> relayRules;

  /** Converts a response, or throws if it is malformed. */
  @FunctionalInterface
  public interface Decoder<R, T> {
    T decode(R response) throws Exception;
  }

  /** Calls over {@code channels}, which returns null for a node that is not a usable member. */
  public PeerCalls(Function<NodeId, ? extends @Nullable Channel> channels) {
    this(channels, peer -> null);
  }

  private PeerCalls(
      Function<NodeId, ? extends @Nullable Channel> channels,
      Function<NodeId, ? extends @Nullable RelayRule> relayRules) {
    this.channels = channels;
    this.relayRules = relayRules;
  }

  /** Returns a caller whose calls to a peer pass only the relays that its rule allows. */
  public PeerCalls restrictRelays(Function<NodeId, RelayRule> rules) {
    return new PeerCalls(channels, rules);
  }

  /**
   * Returns the options of a call that fails with {@code DEADLINE_EXCEEDED} once it has made no
   * progress for {@code onLan} plus the {@linkplain LinkProfile#allow allowance of its link}. They
   * suit streams too. On a channel without {@code ConnectionTimeouts}, the time is a deadline.
   */
  public static CallOptions within(Duration onLan) {
    return within(onLan, CallOptions.DEFAULT);
  }

  /** Adds the limit of {@link #within(Duration)} to other options. */
  public static CallOptions within(Duration onLan, CallOptions options) {
    return options
        .withDeadlineAfter(onLan.toNanos(), TimeUnit.NANOSECONDS)
        .withOption(CallTimeouts.PATIENCE, onLan);
  }

  /** Returns the options of a stream that stays open, and that has heartbeats of its own. */
  public static CallOptions standing() {
    return CallOptions.DEFAULT.withOption(CallTimeouts.STANDING, true);
  }

  /**
   * Calls a method of a peer. The result completes on an event loop, unless the options name an
   * executor. It fails with an {@link IOException} if the peer is not a usable member, and
   * otherwise with the call's status, which is {@code UNIMPLEMENTED} if the peer's release lacks
   * the method.
   */
  public <Q, R> CompletableFuture<R> call(
      NodeId peer, MethodDescriptor<Q, R> method, Q request, CallOptions options) {
    Channel channel = channels.apply(peer);
    if (channel == null) {
      return CompletableFuture.failedFuture(
          new IOException("node " + peer.shortName() + " is not a usable member"));
    }
    RelayRule rule = relayRules.apply(peer);
    CallOptions restricted =
        rule == null ? options : options.withOption(MeshChannels.RELAY_RULE, rule);
    CompletableFuture<R> response = new CompletableFuture<>();
    Context.ROOT.run(() -> {
      ClientCall<Q, R> call = channel.newCall(method, restricted);
      ClientCalls.asyncUnaryCall(call, request, new Completing<>(response));
      var _ =
          response.whenComplete((value, error) -> {
            if (response.isCancelled()) {
              call.cancel("cancelled by the caller", null);
            }
          });
    });
    return response;
  }

  /**
   * Converts the outcome of a call for a port with its own types. Unlike a dependent stage, the
   * result does not wrap failures, and cancels the call if it ends first.
   */
  public static <R, T> CompletableFuture<T> convert(
      CompletableFuture<R> call, Decoder<R, T> decoder, UnaryOperator<Throwable> failure) {
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ =
        call.whenComplete((response, error) -> {
          if (error != null) {
            result.completeExceptionally(failure.apply(error));
            return;
          }
          try {
            result.complete(decoder.decode(response));
          } catch (Exception e) {
            result.completeExceptionally(e);
          }
        });
    var unusedToo = result.whenComplete((value, error) -> call.cancel(false));
    return result;
  }

  private record Completing<R>(CompletableFuture<R> response) implements StreamObserver<R> {
    @Override
    public void onNext(R value) {
      response.complete(value);
    }

    @Override
    public void onError(Throwable error) {
      response.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {
      if (!response.isDone()) {
        onError(
            Status.INTERNAL
                .withDescription("the peer closed the call without a response")
                .asRuntimeException());
      }
    }
  }
}
