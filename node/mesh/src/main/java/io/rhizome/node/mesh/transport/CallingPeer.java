// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.rhizome.gossip.NodeId;
import javax.net.ssl.SSLSession;

/** Puts the caller's TLS identity into the gRPC context, for generated services. */
public final class CallingPeer implements ServerInterceptor {
  public static final Context.Key<NodeId> KEY = Context.key("rhizome-caller");
  public static final Context.Key<SSLSession> SESSION = Context.key("rhizome-caller-session");

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Context caller =
        Context.current()
            .withValues(
                KEY,
                PeerIdentity.of(call),
                SESSION,
                call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    return Contexts.interceptCall(caller, call, headers, next);
  }
}
