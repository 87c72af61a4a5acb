// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.identity.MeshTls;
import java.net.SocketAddress;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** Reads the peer's id from the TLS session, once per connection. */
public final class PeerIdentity extends ServerTransportFilter {
  private static final Attributes.Key<NodeId> PEER = Attributes.Key.create("rhizome-peer");
  private static final Attributes.Key<NodeId> RELAY = Attributes.Key.create("rhizome-relay");

  private final MeshConnections connections;

  PeerIdentity(MeshConnections connections) {
    this.connections = connections;
  }

  /** Returns the caller's node id. */
  public static NodeId of(ServerCall<?, ?> call) {
    NodeId peer = call.getAttributes().get(PEER);
    if (peer == null) {
      throw new IllegalStateException("a call on the mesh port without a TLS peer");
    }
    return peer;
  }

  /** Returns the last relay that a call has passed, if it has passed any. */
  static Optional<NodeId> relayOf(ServerCall<?, ?> call) {
    return Optional.ofNullable(call.getAttributes().get(RELAY));
  }

  @Override
  public Attributes transportReady(Attributes transport) {
    SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      throw Status.UNAUTHENTICATED
          .withDescription("the mesh port requires TLS")
          .asRuntimeException();
    }
    try {
      NodeId peer = MeshTls.peer(session);
      SocketAddress from = transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      Attributes.Builder identified = transport.toBuilder().set(PEER, peer);
      if (from != null) {
        SocketAddress local = transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
        connections.identified(local, from, peer);
        identified.set(RELAY, connections.relayOf(local, from));
      }
      return identified.build();
    } catch (SSLPeerUnverifiedException e) {
      throw Status.UNAUTHENTICATED
          .withDescription("the peer showed no certificate")
          .withCause(e)
          .asRuntimeException();
    }
  }
}
