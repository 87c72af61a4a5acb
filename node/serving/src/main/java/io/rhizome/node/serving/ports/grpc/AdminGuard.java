// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.identity.OperatorProofs;
import org.jspecify.annotations.Nullable;

/**
 * Requires an operator's proof for the methods that {@link MethodPermissions} gives to nobody else.
 * The handler starts only after the first message is verified. A proof sent with another call is
 * still verified if its service is for operators.
 */
public final class AdminGuard implements ServerInterceptor {
  private final OperatorProofs proofs;
  private final MethodPermissions permissions;

  /** Creates a guard. {@code proofs} must be the instance that answers {@code Challenge}. */
  public AdminGuard(OperatorProofs proofs, MethodPermissions permissions) {
    this.permissions = permissions;
    this.proofs = proofs;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    var method = call.getMethodDescriptor();
    if (!permissions.needsProof(method.getFullMethodName()) && !wouldCheck(method, headers)) {
      return next.startCall(call, headers);
    }
    byte[] operator = headers.get(ProofFormat.OPERATOR);
    byte[] nonce = headers.get(ProofFormat.NONCE);
    // Reject what the headers already rule out, before reading any message.
    Status status =
        operator == null || nonce == null || !headers.containsKey(ProofFormat.SIGNATURE)
            ? Status.UNAUTHENTICATED.withDescription(
                "this call needs an operator's proof; pass --operator-key FILE")
            : proofs.precheck(method.getFullMethodName(), nonce, operator);
    if (!status.isOk()) {
      call.close(status, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    call.request(1);
    return new VerifyingListener<>(call, headers, next);
  }

  /** Returns whether the call carries a proof, valid or not, that this guard would verify. */
  public boolean wouldCheck(MethodDescriptor<?, ?> method, Metadata headers) {
    return permissions.takesProof(method.getFullMethodName())
        && headers.containsKey(ProofFormat.OPERATOR);
  }

  /** Returns whether the call names an operator's key. Does not verify the proof. */
  public boolean isByOperator(MethodDescriptor<?, ?> method, Metadata headers) {
    byte[] operator = headers.get(ProofFormat.OPERATOR);
    return wouldCheck(method, headers) && operator != null && proofs.isOperator(operator);
  }

  private Status check(String method, Metadata headers, Object firstMessage) {
    byte[] operator = headers.get(ProofFormat.OPERATOR);
    byte[] nonce = headers.get(ProofFormat.NONCE);
    byte[] signature = headers.get(ProofFormat.SIGNATURE);
    if (operator == null || nonce == null || signature == null) {
      return Status.UNAUTHENTICATED.withDescription("this call needs an operator's proof");
    }
    if (!(firstMessage instanceof MessageLite message)) {
      return Status.INTERNAL.withDescription("cannot check a message that is not protobuf");
    }
    return proofs.verify(method, nonce, operator, signature, message.toByteArray());
  }

  /** Delays the handler until the first message is verified. */
  private final class VerifyingListener<Q, R> extends ServerCall.Listener<Q> {
    private final ServerCall<Q, R> call;
    private final Metadata headers;
    private final ServerCallHandler<Q, R> next;
    private ServerCall.@Nullable Listener<Q> handler;
    private boolean closed;

    VerifyingListener(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      this.call = call;
      this.headers = headers;
      this.next = next;
    }

    @Override
    public void onMessage(Q message) {
      if (closed) {
        return;
      }
      ServerCall.Listener<Q> open = handler;
      if (open == null) {
        Status status = check(call.getMethodDescriptor().getFullMethodName(), headers, message);
        if (!status.isOk()) {
          close(status);
          return;
        }
        open = next.startCall(new OneAlreadyRequested<>(call), headers);
        handler = open;
        if (call.isReady()) {
          open.onReady();
        }
      }
      open.onMessage(message);
    }

    @Override
    public void onHalfClose() {
      if (handler != null) {
        handler.onHalfClose();
      } else if (!closed) {
        close(Status.INVALID_ARGUMENT.withDescription("the call ended before its first message"));
      }
    }

    @Override
    public void onReady() {
      if (handler != null) {
        handler.onReady();
      }
    }

    @Override
    public void onCancel() {
      if (handler != null) {
        handler.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (handler != null) {
        handler.onComplete();
      }
    }

    private void close(Status status) {
      closed = true;
      call.close(status, new Metadata());
    }
  }

  /** Subtracts the message that the guard requested from the handler's first request. */
  private static final class OneAlreadyRequested<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private boolean subtracted;

    OneAlreadyRequested(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void request(int messages) {
      int more = messages;
      if (!subtracted && more > 0) {
        subtracted = true;
        more--;
      }
      if (more > 0) {
        super.request(more);
      }
    }
  }
}
