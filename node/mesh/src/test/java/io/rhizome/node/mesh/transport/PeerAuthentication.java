// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import java.util.concurrent.CompletableFuture;

/** The checks of the mesh port, for test servers in other packages. */
public final class PeerAuthentication {
  private PeerAuthentication() {}

  public static ServerTransportFilter transportFilter(EnrolledMembers enrolled) {
    return new PeerIdentity(
        new MeshConnections(
            enrolled,
            peer -> CompletableFuture.completedFuture(null),
            TestLinks.none(),
            System::nanoTime));
  }

  public static ServerInterceptor interceptor(EnrolledMembers enrolled) {
    return new EnrolledPeerInterceptor(enrolled);
  }
}
