// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.ClientCredentials;

/**
 * A streaming call that checks its client's credentials before each message, in both directions.
 * Such a call has no time limit, so it can outlive its key. A failed check ends the call, and the
 * handler sees a cancellation.
 */
final class ReauthorizedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final ClientCredentials credentials;
  private final Permission permission;
  private boolean closed;
  private volatile boolean refused;

  private ReauthorizedCall(
      ServerCall<Q, R> call, ClientCredentials credentials, Permission permission) {
    super(call);
    this.credentials = credentials;
    this.permission = permission;
  }

  /** Wraps the calls of a handler. */
  static <Q, R> ServerCallHandler<Q, R> around(
      ServerCallHandler<Q, R> handler, ClientCredentials credentials, Permission permission) {
    return (call, headers) -> {
      ReauthorizedCall<Q, R> checked = new ReauthorizedCall<>(call, credentials, permission);
      return checked.new Messages(handler.startCall(checked, headers));
    };
  }

  private synchronized boolean isAllowed() {
    if (!closed) {
      try {
        credentials.require(permission);
      } catch (AccessException e) {
        refused = true;
        closed = true;
        AccessGuard.refuse(delegate(), e);
      }
    }
    return !closed;
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!closed) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (isAllowed()) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      super.close(status, trailers);
    }
  }

  private final class Messages extends SimpleForwardingServerCallListener<Q> {
    Messages(ServerCall.Listener<Q> handler) {
      super(handler);
    }

    @Override
    public void onMessage(Q message) {
      if (isAllowed()) {
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      // The end of an upload commits it.
      if (isAllowed()) {
        super.onHalfClose();
      }
    }

    @Override
    public void onComplete() {
      if (refused) {
        super.onCancel();
      } else {
        super.onComplete();
      }
    }
  }
}
