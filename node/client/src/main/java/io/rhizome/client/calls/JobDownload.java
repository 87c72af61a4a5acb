// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.ReadResultsRequest;
import java.io.IOException;

/** Reads a job's results. After a broken connection, resumes behind the last result. */
public final class JobDownload {
  private final Channel channel;
  private final CallRetries retries;

  /** Receives results one at a time. */
  @FunctionalInterface
  public interface Sink {
    void accept(JobResult result) throws IOException;
  }

  public JobDownload(Channel channel, CallRetries retries) {
    this.channel = channel;
    this.retries = retries;
  }

  /**
   * Passes each result that is available so far to the sink, once and in the order of the items.
   */
  public void read(ReadResultsRequest request, Sink sink)
      throws IOException, StatusException, InterruptedException {
    int next = request.getFirstItem();
    while (true) {
      BlockingClientCall<?, JobResult> results =
          JobServiceGrpc.newBlockingV2Stub(channel)
              .readResults(request.toBuilder().setFirstItem(next).setInBlocks(true).build());
      try {
        for (JobResult result = results.read(); result != null; result = results.read()) {
          passOn(result, sink);
          next = result.getItem() + 1 + result.getFollowingCount();
          retries.progressed();
        }
        return;
      } catch (StatusException e) {
        if (!retries.awaitRetry(e)) {
          throw e;
        }
      } catch (IOException | InterruptedException | RuntimeException e) {
        results.cancel("the client stopped reading", e);
        throw e;
      }
    }
  }

  /** Passes on each result of a message by itself. */
  private static void passOn(JobResult block, Sink sink) throws IOException {
    sink.accept(block.toBuilder().clearFollowing().build());
    int item = block.getItem();
    ModelInferResponse common =
        block.getAnswer().toBuilder().clearId().clearRawOutputContents().build();
    for (ByteString own : block.getFollowingList()) {
      ModelInferResponse.Builder answer = common.toBuilder().mergeFrom(own);
      sink.accept(JobResult.newBuilder().setItem(++item).setAnswer(answer).build());
    }
  }
}
