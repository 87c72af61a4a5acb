// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.runtime;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.mesh.v1.SiteServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.JobServiceGrpc;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps calls that touch files, or wait, off the event loops: they run on threads of their own,
 * everything else stays where its bytes arrived. One that waits there for the other end waits for
 * itself, as it is that thread that sends.
 *
 * <p>Jobs have threads apart, since one slow site or client may hold theirs for minutes. Calls
 * between nodes of a site have others again: a submission holds a job's thread while it waits for
 * them, and two nodes would wait for each other.
 */
public final class BlockingCalls implements ServerCallExecutorSupplier {
  private final SortedMap<String, Executor> byService = new TreeMap<>();

  /** All blocking calls run on these threads. */
  public BlockingCalls(Executor threads) {
    this(threads, threads, threads);
  }

  /**
   * Blocking calls run on these threads.
   *
   * @param threads for calls about models and nodes
   * @param jobThreads for calls of clients and other sites about jobs
   * @param siteThreads for those between nodes of a site; none of them waits for a call
   */
  public BlockingCalls(Executor threads, Executor jobThreads, Executor siteThreads) {
    byService.put(AdminServiceGrpc.SERVICE_NAME, threads);
    byService.put(EngineServiceGrpc.SERVICE_NAME, threads);
    byService.put(ModelServiceGrpc.SERVICE_NAME, threads);
    byService.put(JobExchangeGrpc.SERVICE_NAME, jobThreads);
    byService.put(JobServiceGrpc.SERVICE_NAME, jobThreads);
    byService.put(SiteServiceGrpc.SERVICE_NAME, siteThreads);
  }

  @Override
  public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata metadata) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    // By its part a node is known to be there: that is told at once, whatever the disk does.
    return isGetPart(method) ? null : byService.get(String.valueOf(method.getServiceName()));
  }

  private static boolean isGetPart(MethodDescriptor<?, ?> method) {
    return method
        .getFullMethodName()
        .equals(SiteServiceGrpc.getGetPartMethod().getFullMethodName());
  }
}
