// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.rhizome.gossip.NodeId;
import io.rhizome.v1.ChallengeResponse;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Signs a single admin call with an operator's key, in response to a {@code Challenge}. Attach it
 * to the stub with {@code withInterceptors}.
 */
public final class OperatorProof implements ClientInterceptor {
  private final Identity operator;
  private final NodeId node;
  private final byte[] nonce;

  public OperatorProof(Identity operator, ChallengeResponse challenge) {
    this.operator = operator;
    this.node = NodeId.of(challenge.getNodeId().toByteArray());
    this.nonce = challenge.getNonce().toByteArray();
  }

  /** The node that the proof is for. */
  public NodeId node() {
    return node;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SigningCall<>(next.newCall(method, options), method.getFullMethodName());
  }

  private void addTo(Metadata headers, String method, Object firstMessage) {
    byte[] encoded = ((MessageLite) firstMessage).toByteArray();
    byte[] message = ProofFormat.message(method, node, nonce, encoded);
    headers.put(ProofFormat.OPERATOR, operator.nodeId().bytes());
    headers.put(ProofFormat.NONCE, nonce);
    headers.put(ProofFormat.SIGNATURE, operator.sign(message));
  }

  /**
   * Delays the start of a call until its first message, which the proof in the headers covers. Only
   * one thread may use the call before it starts.
   */
  private final class SigningCall<Q, R> extends ClientCall<Q, R> {
    private final ClientCall<Q, R> call;
    private final String method;
    private @Nullable Listener<R> listener;
    private @Nullable Metadata headers;
    private boolean started;
    private int requested;

    SigningCall(ClientCall<Q, R> call, String method) {
      this.call = call;
      this.method = method;
    }

    @Override
    public void start(Listener<R> startListener, Metadata startHeaders) {
      listener = startListener;
      headers = startHeaders;
    }

    @Override
    public void sendMessage(Q message) {
      if (!started) {
        addTo(Objects.requireNonNull(headers, "start comes first"), method, message);
        startNow();
      }
      call.sendMessage(message);
    }

    private void startNow() {
      started = true;
      call.start(
          Objects.requireNonNull(listener, "start comes first"),
          Objects.requireNonNull(headers, "start comes first"));
      if (requested > 0) {
        call.request(requested);
      }
    }

    @Override
    public void request(int messages) {
      if (started) {
        call.request(messages);
      } else {
        requested += messages;
      }
    }

    @Override
    public void halfClose() {
      if (!started) {
        startNow();
      }
      call.halfClose();
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      if (!started) {
        startNow();
      }
      call.cancel(message, cause);
    }

    @Override
    public boolean isReady() {
      // Always accept the first message, because the start waits for it.
      return !started || call.isReady();
    }
  }
}
