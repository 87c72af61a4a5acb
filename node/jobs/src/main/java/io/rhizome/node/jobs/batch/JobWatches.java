// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.grpc.stub.ServerCallStreamObserver;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.v1.JobInfo;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Up to {@value #MAX} job watches. Each checks its key and polls its job twice a second, and sends
 * changes. A slow client misses intermediate states.
 */
final class JobWatches {
  /** The maximum number of concurrent watches. */
  static final int MAX = 256;

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final TenantJobs jobs;
  private final Supplier<Timers> timers;
  private final Executor blocking;
  private final AtomicInteger open = new AtomicInteger();
  private volatile boolean leaving;

  JobWatches(TenantJobs jobs, Supplier<Timers> timers, Executor blocking) {
    this.jobs = jobs;
    this.timers = timers;
    this.blocking = blocking;
  }

  /** Watches until the job has ended. May block; called within the client's call. */
  void begin(ClientCredentials credentials, JobId id, ServerCallStreamObserver<JobInfo> observer) {
    if (open.incrementAndGet() > MAX) {
      open.decrementAndGet();
      observer.onError(
          JobErrors.toStatus(
              new ServingError(
                  ErrorCode.OVERLOADED, "this node has " + MAX + " watches, as many as it may")));
      return;
    }
    Watch watch = new Watch(credentials, id, observer);
    observer.setOnCancelHandler(watch::end);
    watch.poll();
  }

  /** Ends each watch at its next poll. */
  void endAll() {
    leaving = true;
  }

  /** A single watch. Polls are sequential, so only one thread polls at a time. */
  private final class Watch {
    private final ClientCredentials credentials;
    private final JobId id;
    private final ServerCallStreamObserver<JobInfo> observer;
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile Cancellable timer = () -> {};
    private @Nullable JobInfo lastSent;

    Watch(ClientCredentials credentials, JobId id, ServerCallStreamObserver<JobInfo> observer) {
      this.credentials = credentials;
      this.id = id;
      this.observer = observer;
    }

    void poll() {
      if (ended.get()) {
        return;
      }
      try {
        if (leaving) {
          throw new JobException(
              JobException.Code.UNAVAILABLE, "the node is draining; ask another");
        }
        JobStatus status = jobs.status(credentials.require(Permission.INFER), id);
        boolean upToDate = sendIfChanged(JobMessages.info(status));
        if (upToDate && status.state() != JobStatus.State.RUNNING) {
          end();
          observer.onCompleted();
          return;
        }
      } catch (JobException | AccessException | RuntimeException e) {
        end();
        observer.onError(JobErrors.toStatus(e));
        return;
      }
      schedulePoll();
    }

    /** Sends a changed state if possible. Returns whether the client is up to date. */
    private boolean sendIfChanged(JobInfo now) {
      if (!now.equals(lastSent) && observer.isReady()) {
        observer.onNext(now);
        lastSent = now;
      }
      return now.equals(lastSent);
    }

    private void schedulePoll() {
      timer = timers.get().schedule(this::submitPoll, PERIOD_NANOS);
      if (ended.get()) {
        timer.cancel();
      }
    }

    private void submitPoll() {
      try {
        blocking.execute(this::poll);
      } catch (RejectedExecutionException e) {
        schedulePoll();
      }
    }

    void end() {
      if (ended.compareAndSet(false, true)) {
        open.decrementAndGet();
        timer.cancel();
      }
    }
  }
}
