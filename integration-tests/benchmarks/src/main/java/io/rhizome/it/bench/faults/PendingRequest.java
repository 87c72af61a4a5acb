// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import com.google.protobuf.CodedInputStream;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rhizome.it.InferResponses;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A request in flight. Confined to its connection's event loop. */
final class PendingRequest extends ClientCall.Listener<InputStream> {
  private static final String CANCEL_MESSAGE = "cancelled by the client";
  private static final long ABANDON_NANOS =
      TimeUnit.MILLISECONDS.toNanos(TimerRequest.DEADLINE_MILLIS + 1_000);

  private final ClientCall<byte[], InputStream> call;
  private final long startNanos;
  private final Consumer<PendingRequest> onEnd;
  private boolean wanted = true;
  private RequestOutcome outcome = RequestOutcome.FAILED;
  private String servedBy = "";
  private String error = "";
  private long hintMillis;

  private PendingRequest(
      ClientCall<byte[], InputStream> call, long startNanos, Consumer<PendingRequest> onEnd) {
    this.call = call;
    this.startNanos = startNanos;
    this.onEnd = onEnd;
  }

  /**
   * Sends a request.
   *
   * @param request the encoded request
   * @param priority the priority class
   * @param startNanos the time from which latency is measured
   * @param onEnd called once, when the request completes
   */
  static PendingRequest start(
      Connection connection,
      byte[] request,
      String priority,
      long startNanos,
      Consumer<PendingRequest> onEnd) {
    ClientCall<byte[], InputStream> call =
        connection.channel().newCall(RawMessages.MODEL_INFER, CallOptions.DEFAULT);
    PendingRequest started = new PendingRequest(call, startNanos, onEnd);
    call.start(started, TimerRequest.headers(priority));
    call.request(2);
    call.sendMessage(request);
    call.halfClose();
    return started;
  }

  /** Cancels the request without counting it as failed. */
  void cancel() {
    wanted = false;
    call.cancel(CANCEL_MESSAGE, null);
  }

  /** Fails the request and returns true if its deadline passed more than a second ago. */
  boolean abandonIfLate(long nowNanos) {
    boolean late = nowNanos - startNanos > ABANDON_NANOS;
    if (late) {
      call.cancel(CANCEL_MESSAGE, null);
    }
    return late;
  }

  @Override
  public void onMessage(InputStream message) {
    try (message) {
      servedBy = InferResponses.servedBy(parse(message));
    } catch (IOException e) {
      error = "cannot parse the response: " + e.getMessage();
    }
  }

  private static ModelInferResponse parse(InputStream message) throws IOException {
    return ModelInferResponse.parseFrom(CodedInputStream.newInstance(message));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    String hint = trailers.get(InferResponses.RETRY_HINT);
    if (status.isOk() && error.isEmpty()) {
      outcome = RequestOutcome.ANSWERED;
    } else if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED && hint != null) {
      outcome = RequestOutcome.REJECTED;
      hintMillis = Long.parseLong(hint);
    } else if (status.getCode() == Status.Code.CANCELLED && !wanted) {
      outcome = RequestOutcome.CANCELLED;
    }
    if (!status.isOk()) {
      error = status.getCode() + ": " + describe(status);
    }
    onEnd.accept(this);
  }

  private static @Nullable String describe(Status status) {
    Throwable cause = status.getCause();
    return cause == null ? status.getDescription() : status.getDescription() + " (" + cause + ")";
  }

  long startNanos() {
    return startNanos;
  }

  RequestOutcome outcome() {
    return outcome;
  }

  /** The name of the node that answered; empty for none. */
  String servedBy() {
    return servedBy;
  }

  /** Returns the error message, which is empty after a success. */
  String error() {
    return error;
  }

  /** Returns the retry hint of a rejection, otherwise 0. */
  long hintMillis() {
    return hintMillis;
  }
}
