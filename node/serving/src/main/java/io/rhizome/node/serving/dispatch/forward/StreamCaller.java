// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rhizome.mesh.v1.HttpHead;
import io.rhizome.mesh.v1.HttpRequest;
import io.rhizome.mesh.v1.StreamRequest;
import io.rhizome.mesh.v1.StreamResponse;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.serving.dispatch.Forwarder.StreamResult;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.StreamHandle;

/**
 * The caller's side of a stream between two nodes. Thread-safe.
 *
 * <p>Flow control credit is sent once the unsent credit reaches the peer's remaining credit. That
 * keeps the peer sending, with few messages.
 */
final class StreamCaller extends ClientCall.Listener<StreamResponse> implements StreamHandle {
  private final ClientCall<StreamRequest, StreamResponse> call;
  private final StreamResult result;
  private final PeerFailures failures;

  /** The number of chunks that the peer may still send. */
  private int granted;

  /** The number of chunks requested by the client but not yet granted to the peer. */
  private int pendingCredit;

  private boolean ended;

  StreamCaller(
      ClientCall<StreamRequest, StreamResponse> call, StreamResult result, PeerFailures failures) {
    this.call = call;
    this.result = result;
    this.failures = failures;
  }

  void start(Metadata headers, EngineRequest request) {
    call.start(this, headers);
    call.request(Integer.MAX_VALUE);
    call.sendMessage(
        StreamRequest.newBuilder()
            .setPrompt(PromptMessages.toMessage(result.prompt()))
            .setRequest(
                HttpRequest.newBuilder()
                    .setMethod(request.method())
                    .setPath(request.path())
                    .putAllHeaders(request.headers())
                    .setBody(UnsafeByteOperations.unsafeWrap(request.body())))
            .build());
  }

  @Override
  public synchronized void request(int chunks) {
    pendingCredit += chunks;
    grantCredit();
  }

  private void grantCredit() {
    if (!ended && pendingCredit > 0 && pendingCredit >= granted) {
      call.sendMessage(StreamRequest.newBuilder().setChunks(pendingCredit).build());
      granted += pendingCredit;
      pendingCredit = 0;
    }
  }

  private synchronized boolean consumeCredit() {
    granted--;
    grantCredit();
    return granted >= 0;
  }

  @Override
  public void cancel() {
    cancel("cancelled by the caller");
  }

  private void cancel(String why) {
    synchronized (this) {
      ended = true;
    }
    call.cancel(why, null);
  }

  @Override
  public void onMessage(StreamResponse message) {
    if (message.hasHead()) {
      HttpHead head = message.getHead();
      result.onHead(head.getStatus(), head.getHeadersMap());
    } else if (message.hasError()) {
      HttpHead head = message.getError().getHead();
      byte[] body = message.getError().getBody().toByteArray();
      failures.onEngineError(new ErrorResponse(head.getStatus(), head.getHeadersMap(), body));
    } else if (consumeCredit()) {
      result.onChunk(message.getChunk().toByteArray());
    } else {
      cancel("more chunks than asked for");
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    synchronized (this) {
      ended = true;
    }
    if (status.isOk()) {
      result.onCompleted(PeerFailures.report(trailers));
    } else {
      failures.reportFailure(status, trailers, result);
    }
  }
}
