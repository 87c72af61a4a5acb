// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.rhizome.node.base.runtime.BlockingCalls;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * A service that admitted peers may call on the mesh port.
 *
 * @param countedBytes the size limit of each method whose messages count against the memory budget,
 *     by full name; other methods are control traffic, and exempt
 */
public record PeerService(
    ServerServiceDefinition definition, BlockingCalls blocking, Map<String, Integer> countedBytes) {
  /** A service that finds its caller in {@link CallingPeer#KEY}, and does not block. */
  public static PeerService of(BindableService service) {
    return new PeerService(
        ServerInterceptors.intercept(service, new CallingPeer()), BlockingCalls.NONE, Map.of());
  }

  /** Returns this service with all its calls on threads that may block. */
  public PeerService blockingOn(Executor threads) {
    return with(BlockingCalls.of(definition.getServiceDescriptor(), threads));
  }

  /** Returns this service with some of its calls on threads that may block. */
  public PeerService with(BlockingCalls calls) {
    return new PeerService(definition, calls, countedBytes);
  }
}
