// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.runtime;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.rhizome.mesh.v1.ActivityServiceGrpc;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.mesh.v1.SiteServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.PlacementServiceGrpc;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Moves blocking gRPC calls to worker threads. All other calls stay on their event loop. A handler
 * that blocks on an event loop until its peer reads would deadlock: that loop also sends.
 *
 * <p>Job calls have their own pool, because a slow site or client can hold a thread for minutes.
 * Calls within a site have a third pool: a submission holds a job thread while it waits for them,
 * so two nodes with a shared pool could deadlock.
 */
public final class BlockingCalls implements ServerCallExecutorSupplier {
  private final Map<String, Executor> byService = new HashMap<>();

  /** Runs all blocking calls on one pool. */
  public BlockingCalls(Executor threads) {
    this(threads, threads, threads);
  }

  /**
   * Runs blocking calls on separate pools.
   *
   * @param threads for model and node calls
   * @param jobThreads for job calls from clients and other sites
   * @param siteThreads for calls within a site, which never wait for another call
   */
  public BlockingCalls(Executor threads, Executor jobThreads, Executor siteThreads) {
    byService.put(ActivityServiceGrpc.SERVICE_NAME, threads);
    byService.put(AdminServiceGrpc.SERVICE_NAME, threads);
    byService.put(EngineServiceGrpc.SERVICE_NAME, threads);
    byService.put(PlacementServiceGrpc.SERVICE_NAME, threads);
    byService.put(ModelServiceGrpc.SERVICE_NAME, threads);
    byService.put(JobExchangeGrpc.SERVICE_NAME, jobThreads);
    byService.put(JobServiceGrpc.SERVICE_NAME, jobThreads);
    byService.put(SiteServiceGrpc.SERVICE_NAME, siteThreads);
  }

  @Override
  public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata metadata) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    // GetPart is the liveness check, so it must not queue behind a slow disk.
    return isGetPart(method) ? null : byService.get(String.valueOf(method.getServiceName()));
  }

  private static boolean isGetPart(MethodDescriptor<?, ?> method) {
    return method
        .getFullMethodName()
        .equals(SiteServiceGrpc.getGetPartMethod().getFullMethodName());
  }
}
