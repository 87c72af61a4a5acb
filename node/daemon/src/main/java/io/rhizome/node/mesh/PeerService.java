// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.Map;

/**
 * A service that admitted peers may call on the mesh port.
 *
 * @param countedBytes the size limit of each method whose messages count against the memory budget,
 *     by full name; other methods are control traffic, and exempt
 */
public record PeerService(ServerServiceDefinition definition, Map<String, Integer> countedBytes) {
  /** A service that finds its caller in {@link CallingPeer#KEY}. */
  public static PeerService of(BindableService service) {
    return new PeerService(ServerInterceptors.intercept(service, new CallingPeer()), Map.of());
  }
}
