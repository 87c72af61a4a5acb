// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobServiceGrpc;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Watches a job until it ends, reconnecting if the connection breaks. */
public final class JobFollower {
  private final Channel channel;
  private final CallRetries retries;
  private final Consumer<JobInfo> listener;

  /** Passes each job state received to {@code listener}. */
  public JobFollower(Channel channel, CallRetries retries, Consumer<JobInfo> listener) {
    this.channel = channel;
    this.retries = retries;
    this.listener = listener;
  }

  /** Waits for the end of a job, and returns its last state. */
  public JobInfo awaitEnd(String id) throws IOException, StatusException, InterruptedException {
    while (true) {
      try {
        JobInfo last = watch(id);
        if (last == null || JobProtocol.running(last)) {
          throw new IOException("the node ended the watch before job " + id + " has ended");
        }
        return last;
      } catch (StatusException e) {
        if (!retries.awaitRetry(e)) {
          throw e;
        }
      }
    }
  }

  private @Nullable JobInfo watch(String id) throws StatusException, InterruptedException {
    BlockingClientCall<?, JobInfo> states =
        JobServiceGrpc.newBlockingV2Stub(channel).watchJob(JobProtocol.request(id));
    JobInfo last = null;
    try {
      for (JobInfo now = states.read(); now != null; now = states.read()) {
        retries.progressed();
        listener.accept(now);
        last = now;
      }
    } catch (InterruptedException | RuntimeException e) {
      states.cancel("the client stopped watching", e);
      throw e;
    }
    return last;
  }
}
