// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.reply.Reply;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.engine.DeferredCall;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;

/** The call of a part. Collects its whole answer, of either protocol, in accounted memory. */
public final class PartCall implements Reply, StreamReply {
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
    void onAnswer(PartCall call, RowsAnswer answer);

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
  public void answer(InputStream response, RequestTiming timing) {
    try (response) {
      if (reserve(response.available())) {
        listener.onAnswer(this, new RowsAnswer(RawMessages.bytes(response), headers, timing));
      }
    } catch (IOException e) {
      fail(new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
    }
  }

  @Override
  public void onHead(int status, Map<String, String> engineHeaders) {
    headers = engineHeaders;
    if (status == 429 || status == 503) {
      fail(new ServingError(ErrorCode.OVERLOADED, "the engine answered " + status));
    } else if (status != 200) {
      fail(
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
    listener.onAnswer(this, new RowsAnswer(body.toByteArray(), headers, RequestTiming.in(headers)));
  }

  @Override
  public void fail(ServingError error) {
    listener.onFailure(this, error);
  }

  private boolean reserve(long bytes) {
    boolean fits = hold.grow(COPIES * bytes);
    if (!fits) {
      fail(new ServingError(ErrorCode.TOO_LARGE, hold.refusal()));
    }
    return fits;
  }
}
