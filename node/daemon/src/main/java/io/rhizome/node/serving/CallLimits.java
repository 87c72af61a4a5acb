// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.runtime.Timers;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Ends calls whose client does not finish its request in time, and those that {@linkplain
 * CallMemory give way} to others.
 */
public final class CallLimits implements ServerInterceptor {
  private final Supplier<Timers> timers;
  private final ToLongFunction<MethodDescriptor<?, ?>> arrivalNanos;

  /**
   * Limits for calls.
   *
   * @param arrivalNanos the time in which a request must be here whole, by its method; asked within
   *     the call's context; 0 for no limit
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
    Cancellable timer =
        nanos == 0 ? () -> {} : timers.get().schedule(() -> endable.end(tooLate(nanos)), nanos);
    return new Arrivals<>(next.startCall(endable, headers), memory, timer);
  }

  private static Status tooLate(long nanos) {
    return Status.DEADLINE_EXCEEDED.withDescription(
        "the request was not here whole after %d s"
            .formatted(TimeUnit.NANOSECONDS.toSeconds(nanos)));
  }

  /** A call that may be ended beside its handler, whose later words then count for nothing. */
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
     * Leaves it to gRPC to end the call with that status, and ignores the handler from now on: a
     * second answer would end the whole connection.
     *
     * <p>After an answer from here gRPC would reset the stream, and then answer each frame that the
     * client still sends with another reset. It ends connections with too many of them.
     */
    synchronized void leaveToGrpc(Status status) {
      if (answering) {
        // After the head of an answer, gRPC does not send a status of its own.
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

  /** Sees how far a request has come. */
  private static final class Arrivals<Q> extends SimpleForwardingServerCallListener<Q> {
    private final CallMemory.Call memory;
    private final Cancellable timer;

    Arrivals(ServerCall.Listener<Q> handler, CallMemory.Call memory, Cancellable timer) {
      super(handler);
      this.memory = memory;
      this.timer = timer;
    }

    @Override
    public void onMessage(Q message) {
      super.onMessage(message);
      memory.taken();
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
