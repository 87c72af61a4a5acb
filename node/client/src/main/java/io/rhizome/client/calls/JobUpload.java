// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.client.previous.PreviousUploads;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobItems;
import io.rhizome.v1.JobRequest;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.SubmitJobRequest;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * Streams a job to a node with flow control. After a broken connection, resumes from the last item
 * that the node received.
 */
public final class JobUpload {
  /** A message has items up to this size, because each message costs both sides microseconds. */
  private static final int MESSAGE_BYTES = 64 << 10;

  /**
   * The items of a slow source do not wait for a full message, or the node would end the upload.
   */
  private static final long MAX_WAIT_NANOS = 1_000_000_000L;

  private final NodeClient client;
  private final UploadProgress progress;
  private final CallRetries retries;
  private boolean resuming;
  private int arrived;

  /**
   * True from an announcement to the first attempt. An opening store may not tell the count again.
   */
  private boolean isArrivedCurrent;

  private int messageBytes = MESSAGE_BYTES;
  private boolean sentSeveral;

  public JobUpload(NodeClient client, UploadProgress progress, CallRetries retries) {
    this.client = client;
    this.progress = progress;
    this.retries = retries;
  }

  /** Returns a random job id. */
  public static String newId() {
    byte[] suffix = new byte[8];
    new SecureRandom().nextBytes(suffix);
    return "job-" + HexFormat.of().formatHex(suffix);
  }

  /** Lets the node open its job store while the caller checks a large input. */
  public void announce(JobSpec spec) {
    if (spec.getDryRun()) {
      return;
    }
    try {
      JobRequest request = JobRequest.newBuilder().setId(spec.getId()).setSubmitting(true).build();
      arrived = client.jobs().getUpload(request).getItems();
      isArrivedCurrent = true;
    } catch (StatusRuntimeException reportedByTheSubmission) {
      // The store then opens with the submission.
    }
  }

  /**
   * Uploads the whole job.
   *
   * @param fresh true if the id is new, so that no partial upload can exist
   * @return the accepted job
   */
  public JobInfo send(JobSpec spec, JobInput input, boolean fresh)
      throws IOException, StatusException, InterruptedException {
    resuming = !fresh;
    while (true) {
      try {
        JobSpec now =
            spec.toBuilder()
                .setFirstItem(resuming && !spec.getDryRun() ? arrived(spec.getId()) : 0)
                .build();
        return sendToAnyRelease(now, input);
      } catch (StatusException | StatusRuntimeException e) {
        if (!retries.awaitRetry(e)) {
          throw e;
        }
      }
      resuming = true;
      isArrivedCurrent = false;
    }
  }

  private int arrived(String id) {
    if (isArrivedCurrent) {
      return arrived;
    }
    int items;
    try {
      items = client.jobs().getUpload(JobProtocol.request(id)).getItems();
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
        throw e;
      }
      items = 0;
    }
    if (items > arrived) {
      retries.progressed();
    }
    arrived = items;
    return items;
  }

  private JobInfo sendToAnyRelease(JobSpec spec, JobInput input)
      throws IOException, StatusException, InterruptedException {
    try {
      return sendOnce(spec, input);
    } catch (StatusException e) {
      if (!sentSeveral || messageBytes == 0 || !PreviousUploads.needsSingleItems(e)) {
        throw e;
      }
      messageBytes = 0;
      return sendOnce(spec, input);
    }
  }

  private JobInfo sendOnce(JobSpec spec, JobInput input)
      throws IOException, StatusException, InterruptedException {
    BlockingClientCall<SubmitJobRequest, JobInfo> call = client.jobStreams().submitJob();
    try (JobInput.Items items = input.from(spec.getFirstItem())) {
      long bytes = input.bytes();
      // write() returns false if the node closed the call; read() then throws the status.
      boolean open = call.write(SubmitJobRequest.newBuilder().setSpec(spec).build());
      if (open && sendItems(call, items, bytes)) {
        call.halfClose();
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      call.cancel("the client stopped sending", e);
      throw e;
    }
    JobInfo accepted = call.read();
    if (accepted == null) {
      throw new IOException("the node ended the call without an answer");
    }
    return accepted;
  }

  /** Returns false if the node has closed the call. */
  private boolean sendItems(
      BlockingClientCall<SubmitJobRequest, JobInfo> call, JobInput.Items items, long bytes)
      throws IOException, StatusException, InterruptedException {
    JobItems.Builder waiting = JobItems.newBuilder();
    long waitingBytes = 0;
    long sentNanos = System.nanoTime();
    for (ModelInferRequest item = items.next(); item != null; item = items.next()) {
      // An empty item takes some bytes too.
      long itemBytes = Integer.BYTES + (long) item.getSerializedSize();
      if (itemBytes > messageBytes && !write(call, waiting)) {
        return false;
      }
      waiting.addItems(item);
      waitingBytes += itemBytes;
      if (waitingBytes > messageBytes || System.nanoTime() - sentNanos > MAX_WAIT_NANOS) {
        if (!write(call, waiting)) {
          return false;
        }
        waitingBytes = 0;
        sentNanos = System.nanoTime();
        progress.sent(items.bytesRead(), bytes);
      }
    }
    if (waitingBytes > 0) {
      progress.sent(bytes, bytes);
    }
    return write(call, waiting);
  }

  /** Sends the waiting items, if there are any. Returns false if the node has closed the call. */
  private boolean write(
      BlockingClientCall<SubmitJobRequest, JobInfo> call, JobItems.Builder waiting)
      throws StatusException, InterruptedException {
    JobItems items = waiting.build();
    waiting.clear();
    sentSeveral |= items.getItemsCount() > 1;
    return switch (items.getItemsCount()) {
      case 0 -> true;
      case 1 -> call.write(SubmitJobRequest.newBuilder().setItem(items.getItems(0)).build());
      default -> call.write(SubmitJobRequest.newBuilder().setItems(items).build());
    };
  }
}
