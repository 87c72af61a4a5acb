// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.JobInfo;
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
  private final NodeClient client;
  private final UploadProgress progress;
  private final CallRetries retries;
  private boolean resuming;
  private int arrived;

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
        return sendOnce(now, input);
      } catch (StatusException | StatusRuntimeException e) {
        if (!retries.awaitRetry(e)) {
          throw e;
        }
      }
      resuming = true;
    }
  }

  private int arrived(String id) {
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

  private JobInfo sendOnce(JobSpec spec, JobInput input)
      throws IOException, StatusException, InterruptedException {
    BlockingClientCall<SubmitJobRequest, JobInfo> call = client.jobStreams().submitJob();
    try (JobInput.Items items = input.from(spec.getFirstItem())) {
      long bytes = input.bytes();
      // write() returns false if the node closed the call; read() then throws the status.
      boolean open = call.write(SubmitJobRequest.newBuilder().setSpec(spec).build());
      while (open) {
        ModelInferRequest item = items.next();
        if (item == null) {
          call.halfClose();
          break;
        }
        open = call.write(SubmitJobRequest.newBuilder().setItem(item).build());
        progress.sent(items.bytesRead(), bytes);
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
}
