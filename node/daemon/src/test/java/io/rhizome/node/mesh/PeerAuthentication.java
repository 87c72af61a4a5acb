// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.rhizome.node.identity.AdmittedMembers;

/** The checks of the mesh port, for test servers in other packages. */
public final class PeerAuthentication {
  private PeerAuthentication() {}

  public static ServerTransportFilter transportFilter(AdmittedMembers admitted) {
    return new PeerIdentity(new MeshConnections(admitted, new LinkTraffic("", any -> "")));
  }

  public static ServerInterceptor interceptor(AdmittedMembers admitted) {
    return new AdmittedPeerInterceptor(admitted);
  }
}
