// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Ends calls whose request does not arrive in time, and calls that {@link CallMemory} evicts. */
public final class CallLimits implements ServerInterceptor {
  private static final Context.Key<RenewableLimit> LIMIT = Context.key("rhizome-arrival-limit");

  private final Supplier<Timers> timers;
  private final ToLongFunction<MethodDescriptor<?, ?>> arrivalNanos;

  /**
   * Creates the interceptor.
   *
   * @param arrivalNanos the time limit for receiving a whole request, by method; 0 for no limit;
   *     evaluated in the call's context
   */
  public CallLimits(Supplier<Timers> timers, ToLongFunction<MethodDescriptor<?, ?>> arrivalNanos) {
    this.timers = timers;
    this.arrivalNanos = arrivalNanos;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    CallMemory.Call memory = CallMemory.current();
    if (memory == null) {
      return next.startCall(call, headers);
    }
    EndableCall<Q, R> endable = new EndableCall<>(call);
    boolean stream = !call.getMethodDescriptor().getType().clientSendsOneMessage();
    if (!memory.begin(stream, endable)) {
      return new ServerCall.Listener<>() {};
    }
    long nanos = arrivalNanos.applyAsLong(call.getMethodDescriptor());
    if (stream && nanos != 0) {
      RenewableLimit limit = new RenewableLimit(endable);
      limit.renew(nanos);
      return new ArrivalListener<>(
          Contexts.interceptCall(Context.current().withValue(LIMIT, limit), endable, headers, next),
          memory,
          limit);
    }
    Cancellable timer =
        nanos == 0 ? () -> {} : timers.get().schedule(() -> endable.end(tooLate(nanos)), nanos);
    return new ArrivalListener<>(next.startCall(endable, headers), memory, timer);
  }

  /**
   * Gives the stream that this thread serves a new limit from now, for a caller that is trusted.
   */
  public static void renew(Duration limit) {
    RenewableLimit current = LIMIT.get();
    if (current != null) {
      current.renew(limit.toNanos());
    }
  }

  private final class RenewableLimit implements Cancellable {
    private final EndableCall<?, ?> call;
    private Cancellable timer = () -> {};

    RenewableLimit(EndableCall<?, ?> call) {
      this.call = call;
    }

    synchronized void renew(long nanos) {
      timer.cancel();
      timer = timers.get().schedule(() -> call.end(tooLate(nanos)), nanos);
    }

    @Override
    public synchronized void cancel() {
      timer.cancel();
    }
  }

  private static Status tooLate(long nanos) {
    return Status.DEADLINE_EXCEEDED.withDescription(
        "the request was not fully received after %d s"
            .formatted(TimeUnit.NANOSECONDS.toSeconds(nanos)));
  }

  /** A call that can be closed from outside its handler. Later output of the handler is ignored. */
  static final class EndableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private boolean answering;
    private boolean closed;

    EndableCall(ServerCall<Q, R> call) {
      super(call);
    }

    void end(Status status) {
      close(status, new Metadata());
    }

    /**
     * Lets gRPC end the call with the status, and ignores the handler from now on: a second
     * response would close the whole connection.
     *
     * <p>If this class responded itself, gRPC would reset the stream and answer each further client
     * frame with another reset. Too many resets make gRPC close the connection.
     */
    synchronized void leaveToGrpc(Status status) {
      if (answering) {
        // Once the response headers are sent, gRPC does not send a status of its own.
        end(status);
      }
      closed = true;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        answering = true;
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!closed) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }

  /** Tracks the arrival of the request's messages. */
  private static final class ArrivalListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final CallMemory.Call memory;
    private final Cancellable timer;

    ArrivalListener(ServerCall.Listener<Q> handler, CallMemory.Call memory, Cancellable timer) {
      super(handler);
      this.memory = memory;
      this.timer = timer;
    }

    @Override
    public void onMessage(Q message) {
      super.onMessage(message);
      memory.onMessageConsumed();
    }

    @Override
    public void onHalfClose() {
      timer.cancel();
      memory.memory().arrived();
      super.onHalfClose();
    }

    @Override
    public void onCancel() {
      timer.cancel();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      timer.cancel();
      super.onComplete();
    }
  }
}
