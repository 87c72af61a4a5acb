// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServiceDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Moves blocking gRPC calls to worker threads. All other calls stay on their event loop. A handler
 * that blocks on an event loop until its peer reads would deadlock: that loop also sends.
 * Immutable.
 */
public final class BlockingCalls implements ServerCallExecutorSupplier {
  /** Leaves all calls on their event loop. */
  public static final BlockingCalls NONE = new BlockingCalls(Map.of());

  private final Map<String, Executor> byMethod;

  private BlockingCalls(Map<String, Executor> byMethod) {
    this.byMethod = byMethod;
  }

  /** Runs all methods of a service on {@code threads}. */
  public static BlockingCalls of(ServiceDescriptor service, Executor threads) {
    Map<String, Executor> all = new HashMap<>();
    service.getMethods().forEach(method -> all.put(method.getFullMethodName(), threads));
    return new BlockingCalls(all);
  }

  /** Leaves one method on its event loop. */
  public BlockingCalls except(MethodDescriptor<?, ?> method) {
    Map<String, Executor> rest = new HashMap<>(byMethod);
    rest.remove(method.getFullMethodName());
    return new BlockingCalls(rest);
  }

  /** Adds the blocking calls of another service. */
  public BlockingCalls and(BlockingCalls other) {
    Map<String, Executor> both = new HashMap<>(byMethod);
    both.putAll(other.byMethod);
    return new BlockingCalls(both);
  }

  @Override
  public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata metadata) {
    return byMethod.get(call.getMethodDescriptor().getFullMethodName());
  }
}
