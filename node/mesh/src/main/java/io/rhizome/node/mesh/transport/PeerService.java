// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.rhizome.node.base.runtime.BlockingCalls;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * A service on the mesh port.
 *
 * @param countedBytes the size limit of each method whose messages count against the memory budget,
 *     by full name; other methods are control traffic, and exempt
 * @param open whether keys that are not enrolled may call too
 */
public record PeerService(
    ServerServiceDefinition definition,
    BlockingCalls blocking,
    Map<String, Integer> countedBytes,
    boolean open) {
  /** The message size limit for callers that are not enrolled yet. */
  private static final int STRANGER_BYTES = 16 << 10;

  /** A service for enrolled peers only. */
  public PeerService(
      ServerServiceDefinition definition,
      BlockingCalls blocking,
      Map<String, Integer> countedBytes) {
    this(definition, blocking, countedBytes, false);
  }

  /** Like {@link #of}, but any key may call, with small messages. */
  public static PeerService forStrangers(BindableService service) {
    ServerServiceDefinition definition = of(service).definition();
    return new PeerService(
        definition,
        BlockingCalls.NONE,
        definition.getServiceDescriptor().getMethods().stream()
            .collect(
                Collectors.toMap(MethodDescriptor::getFullMethodName, method -> STRANGER_BYTES)),
        true);
  }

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
    return new PeerService(definition, calls, countedBytes, open);
  }
}
