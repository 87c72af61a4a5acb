// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.util.Map;

/** The call of a part. Collects its whole answer, of either protocol, in accounted memory. */
public final class PartCall implements ResponseListener {
  /** The memory for each byte of an answer: the part's, and the joined answer's. */
  private static final int COPIES = 2;

  private static final int EARLY_CHUNKS = 4;

  private final DeferredCall call = new DeferredCall();
  private final InFlightBytes.Hold hold;
  private final Listener listener;
  private ByteString body = ByteString.EMPTY;
  private Map<String, String> headers = Map.of();

  /** Receives the outcome, on any thread. Only the first call for a part counts. */
  interface Listener {
    void onAnswer(PartCall call, RowsResponse answer);

    void onFailure(PartCall call, ServingError error);
  }

  PartCall(InFlightBytes.Hold hold, Listener listener) {
    this.hold = hold;
    this.listener = listener;
    call.request(EARLY_CHUNKS);
  }

  /** The handle, in which the sender sets the real call. */
  public DeferredCall handle() {
    return call;
  }

  @Override
  public void onResponse(Response response) {
    try (response) {
      if (reserve(response.size())) {
        listener.onAnswer(this, new RowsResponse(response.bytes(), headers, response.timing()));
      }
    } catch (IOException e) {
      onFailed(Response.unreadable(e));
    }
  }

  @Override
  public void onHead(int status, Map<String, String> engineHeaders) {
    headers = engineHeaders;
    if (status == 429 || status == 503) {
      onFailed(new ServingError(ErrorCode.OVERLOADED, "the engine answered " + status));
    } else if (status != 200) {
      onFailed(
          new ServingError(
              status < 500 ? ErrorCode.INVALID : ErrorCode.UNAVAILABLE,
              "the engine answered " + status));
    }
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (reserve(bytes.length)) {
      body = body.concat(ByteString.copyFrom(bytes));
      call.request(1);
    }
  }

  @Override
  public void onCompleted() {
    listener.onAnswer(
        this, new RowsResponse(body.toByteArray(), headers, RequestTiming.in(headers)));
  }

  @Override
  public void onFailed(ServingError error) {
    listener.onFailure(this, error);
  }

  private boolean reserve(long bytes) {
    boolean fits = hold.grow(COPIES * bytes);
    if (!fits) {
      onFailed(new ServingError(ErrorCode.TOO_LARGE, hold.refusal()));
    }
    return fits;
  }
}
