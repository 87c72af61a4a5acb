// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.v1.CommandRelayServiceGrpc;
import io.rhizome.v1.RelayCommandRequest;
import io.rhizome.v1.RelayCommandResponse;
import io.rhizome.v1.RelayedCall;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A channel to the operators' services of one node, whose calls an entry node relays through the
 * mesh. The entry node never runs them itself.
 */
final class RelayedChannel extends Channel {
  private final NodeId target;
  private final Supplier<Channel> entry;

  /** Creates a channel. {@code entry} authenticates one call to the entry node, and may block. */
  RelayedChannel(NodeId target, Supplier<Channel> entry) {
    this.target = target;
    this.entry = entry;
  }

  @Override
  public String authority() {
    return target.shortName();
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return new WrappedCall<>(
        method, entry.get().newCall(CommandRelayServiceGrpc.getRelayCommandMethod(), options));
  }

  /** Sends a call's proof and messages as the messages of {@code RelayCommand}. */
  private final class WrappedCall<Q, R> extends ClientCall<Q, R> {
    private final MethodDescriptor<Q, R> method;
    private final ClientCall<RelayCommandRequest, RelayCommandResponse> relay;

    WrappedCall(
        MethodDescriptor<Q, R> method,
        ClientCall<RelayCommandRequest, RelayCommandResponse> relay) {
      this.method = method;
      this.relay = relay;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      relay.start(
          new Listener<>() {
            @Override
            public void onMessage(RelayCommandResponse message) {
              listener.onMessage(method.parseResponse(message.getResponse().newInput()));
            }

            @Override
            public void onReady() {
              listener.onReady();
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              listener.onClose(status, trailers);
            }
          },
          new Metadata());
      RelayedCall.Builder call =
          RelayedCall.newBuilder()
              .setNodeId(ByteString.copyFrom(target.bytes()))
              .setMethod(method.getFullMethodName())
              .setOperator(bytes(headers.get(ProofFormat.OPERATOR)))
              .setNonce(bytes(headers.get(ProofFormat.NONCE)))
              .setSignature(bytes(headers.get(ProofFormat.SIGNATURE)));
      relay.sendMessage(RelayCommandRequest.newBuilder().setCall(call).build());
    }

    private static ByteString bytes(byte @Nullable [] header) {
      return header == null ? ByteString.EMPTY : ByteString.copyFrom(header);
    }

    @Override
    public void sendMessage(Q message) {
      try (InputStream encoded = method.streamRequest(message)) {
        relay.sendMessage(
            RelayCommandRequest.newBuilder().setRequest(ByteString.readFrom(encoded)).build());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void request(int messages) {
      relay.request(messages);
    }

    @Override
    public boolean isReady() {
      return relay.isReady();
    }

    @Override
    public void halfClose() {
      relay.halfClose();
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      relay.cancel(message, cause);
    }
  }
}
