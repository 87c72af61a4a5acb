// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.mesh.v1.SiteServiceGrpc;
import io.rhizome.node.jobs.batch.SiteJobService;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.JobServiceGrpc;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BlockingCallsTest {
  private final Executor threads = Runnable::run;
  private final Executor jobThreads = task -> task.run();
  private final Executor siteThreads = task -> new Thread(task).start();
  private final BlockingCalls calls =
      BlockingCalls.of(AdminServiceGrpc.getServiceDescriptor(), threads)
          .and(BlockingCalls.of(JobServiceGrpc.getServiceDescriptor(), jobThreads))
          .and(BlockingCalls.of(JobExchangeGrpc.getServiceDescriptor(), jobThreads))
          .and(SiteJobService.blockingOn(siteThreads));

  /** A stub call that only has a method descriptor. */
  private record Call<Q, R>(MethodDescriptor<Q, R> method) {
    @Nullable Executor by(BlockingCalls calls) {
      return calls.getExecutor(
          new ServerCall<Q, R>() {
            @Override
            public void request(int messages) {}

            @Override
            public void sendHeaders(Metadata headers) {}

            @Override
            public void sendMessage(R message) {}

            @Override
            public void close(Status status, Metadata trailers) {}

            @Override
            public boolean isCancelled() {
              return false;
            }

            @Override
            public MethodDescriptor<Q, R> getMethodDescriptor() {
              return method;
            }
          },
          new Metadata());
    }
  }

  @Test
  void slowJobsHoldNoThreadOfOtherCalls() {
    assertThat(new Call<>(AdminServiceGrpc.getListNodesMethod()).by(calls)).isSameAs(threads);
    assertThat(new Call<>(JobServiceGrpc.getListJobsMethod()).by(calls)).isSameAs(jobThreads);
    assertThat(new Call<>(JobExchangeGrpc.getGetProgressMethod()).by(calls)).isSameAs(jobThreads);
  }

  @Test
  void theLivenessCheckBypassesTheBlockingPools() {
    assertThat(new Call<>(SiteServiceGrpc.getGetPartMethod()).by(calls)).isNull();
  }
}
