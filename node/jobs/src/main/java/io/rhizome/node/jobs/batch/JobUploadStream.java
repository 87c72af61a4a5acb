// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobItems;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.SubmitJobRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Receives a job: the spec, then the items. Items are requested in batches, because each request
 * costs two thread hand-offs; the next batch is requested once the last is stored. Received items
 * are always kept for a resumed upload. An idle client is disconnected after one to two minutes.
 * Thread-safe; may block.
 */
final class JobUploadStream implements StreamObserver<byte[]> {
  private static final long SILENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The target size of a batch, estimated from the size of the last message. */
  private static final int AHEAD_BYTES = 256 * 1024;

  private static final int MAX_AHEAD = 32;
  private static final int MAX_SPEC_BYTES = 4 << 10;
  private static final int SPEC_TAG =
      SubmitJobRequest.SPEC_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int ITEM_TAG =
      SubmitJobRequest.ITEM_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private static final int ITEMS_TAG =
      SubmitJobRequest.ITEMS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int LISTED_ITEM_TAG =
      JobItems.ITEMS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private final TenantJobs jobs;
  private final Caller caller;
  private final ServerCallStreamObserver<JobInfo> observer;
  private TenantJobs.@Nullable Submission submission;
  private boolean ended;
  private boolean receivedSinceCheck;
  private int ahead;
  private volatile Cancellable idleTimer = () -> {};

  JobUploadStream(TenantJobs jobs, Caller caller, ServerCallStreamObserver<JobInfo> observer) {
    this.jobs = jobs;
    this.caller = caller;
    this.observer = observer;
    observer.setOnCancelHandler(this::end);
    observer.setOnCloseHandler(this::end);
    observer.disableAutoRequest();
    requestBatch(AHEAD_BYTES);
  }

  /** Requests the next batch once the previous one has arrived. */
  private void requestBatch(int lastBytes) {
    if (ahead == 0) {
      ahead = Math.max(1, Math.min(MAX_AHEAD, AHEAD_BYTES / Math.max(1, lastBytes)));
      observer.request(ahead);
    }
  }

  @Override
  public synchronized void onNext(byte[] message) {
    if (ended) {
      return;
    }
    receivedSinceCheck = true;
    ahead--;
    boolean first = submission == null;
    try {
      read(message);
    } catch (IOException e) {
      refuse(invalid("SubmitJobRequest: " + e.getMessage()));
      return;
    } catch (JobException | AccessException | RuntimeException e) {
      refuse(e);
      return;
    }
    requestBatch(first ? AHEAD_BYTES : message.length);
  }

  /**
   * Reads a {@code SubmitJobRequest}. An item stays encoded, because it could take a hundred times
   * its size as objects. It is parsed within bounds when it runs.
   */
  private void read(byte[] message) throws IOException, JobException, AccessException {
    CodedInputStream in = CodedInputStream.newInstance(message);
    byte[] part = {};
    int partTag = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag != SPEC_TAG && tag != ITEM_TAG && tag != ITEMS_TAG) {
        in.skipField(tag);
      } else if (partTag == 0) {
        partTag = tag;
        part = in.readByteArray();
      } else {
        throw invalid("a message must have one spec, one item or one list of items, not several");
      }
    }
    switch (partTag) {
      case SPEC_TAG -> begin(parseSpec(part));
      case ITEM_TAG -> begun().add(part);
      case ITEMS_TAG -> addAll(begun(), part);
      default -> throw invalid("a message must have a spec or an item");
    }
    begun().flush();
  }

  private static void addAll(TenantJobs.Submission submission, byte[] items)
      throws IOException, JobException {
    CodedInputStream in = CodedInputStream.newInstance(items);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == LISTED_ITEM_TAG) {
        submission.add(in.readByteArray());
      } else {
        in.skipField(tag);
      }
    }
  }

  private static JobSpec parseSpec(byte[] spec) throws IOException, JobException {
    if (spec.length > MAX_SPEC_BYTES) {
      throw invalid("spec has %d bytes; the limit is %d".formatted(spec.length, MAX_SPEC_BYTES));
    }
    return JobSpec.parseFrom(spec);
  }

  /** Schedules the idle check on the blocking executor; reschedules it if the executor is full. */
  void scheduleIdleCheck(Timers timers, Executor blocking) {
    idleTimer =
        timers.schedule(
            () -> {
              try {
                blocking.execute(() -> checkIdle(timers, blocking));
              } catch (RejectedExecutionException e) {
                scheduleIdleCheck(timers, blocking);
              }
            },
            SILENCE_NANOS);
  }

  private synchronized void checkIdle(Timers timers, Executor blocking) {
    if (ended) {
      return;
    }
    if (receivedSinceCheck) {
      receivedSinceCheck = false;
      scheduleIdleCheck(timers, blocking);
    } else {
      refuse(
          new JobException(
              JobException.Code.UNAVAILABLE,
              "the upload was idle for a minute; resume with first_item set to the count from GetUpload"));
    }
  }

  private void begin(JobSpec spec) throws JobException, AccessException {
    if (submission != null) {
      throw invalid("a submission has one spec, as its first message");
    }
    Duration expires = Duration.ofSeconds(spec.getExpiresSeconds());
    submission =
        jobs.submit(
            caller,
            TenantJobs.spec(
                caller,
                TenantJobs.submittedId(spec.getId(), spec.getDryRun()),
                spec.getModel(),
                spec.getVersion(),
                spec.getPriority(),
                expires,
                jobs.placement(
                    spec.getObjective(), spec.getWindow(), spec.getOnMains(), spec.getFinishBy())),
            spec.getFirstItem(),
            spec.getDryRun());
  }

  private TenantJobs.Submission begun() throws JobException {
    TenantJobs.Submission begun = submission;
    if (begun == null) {
      throw invalid("the first message of a submission is its spec");
    }
    return begun;
  }

  private static JobException invalid(String message) {
    return new JobException(JobException.Code.INVALID, message);
  }

  @Override
  public synchronized void onError(Throwable error) {
    end();
  }

  @Override
  public synchronized void onCompleted() {
    if (ended) {
      return;
    }
    JobInfo accepted;
    try {
      accepted = JobMessages.info(begun().accept());
    } catch (JobException | RuntimeException e) {
      refuse(e);
      return;
    }
    end();
    observer.onNext(accepted);
    observer.onCompleted();
  }

  private void refuse(Exception failure) {
    end();
    observer.onError(JobErrors.toStatus(failure));
  }

  private synchronized void end() {
    ended = true;
    idleTimer.cancel();
    TenantJobs.Submission begun = submission;
    if (begun != null) {
      begun.close();
    }
  }
}
