// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.client.entry.RoamingRequest.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import org.jspecify.annotations.Nullable;

/**
 * One gRPC call as a {@link RoamingRequest}. A call with one request message keeps it, and can be
 * sent again until its first response. A call that streams requests is sent once.
 *
 * <p>All state belongs to {@link EntryDriver#execute}. The listener runs on the call's executor.
 */
final class RoamingCall<Q, R> extends ClientCall<Q, R>
    implements RoamingRequest.Exchange<NodeClient> {
  private final EntryDriver<NodeClient> driver;
  private final MethodDescriptor<Q, R> method;
  private final CallOptions options;
  private final String path;
  private final Context context = Context.current();
  private final Executor executor;
  private final SynchronizationContext events =
      new SynchronizationContext((thread, e) -> cancel("the call's listener failed", e));
  private final List<Q> messages = new ArrayList<>();
  private final Metadata headers = new Metadata();
  private Listener<R> listener = new Listener<>() {};
  private Runnable endRequest = () -> {};
  private volatile @Nullable ClientCall<Q, R> sent;
  private int requested;
  private boolean halfClosed;
  private boolean closed;

  RoamingCall(EntryDriver<NodeClient> driver, MethodDescriptor<Q, R> method, CallOptions options) {
    this.driver = driver;
    this.method = method;
    this.options = options;
    this.path = "/" + method.getFullMethodName();
    this.executor = Objects.requireNonNullElse(options.getExecutor(), ForkJoinPool.commonPool());
  }

  @Override
  public void start(Listener<R> given, Metadata metadata) {
    listener = given;
    headers.merge(metadata);
    if (!isBuffered()) {
      driver.execute(this::begin);
    }
  }

  private void begin() {
    if (!closed) {
      endRequest = RoamingRequest.start(driver, this);
    }
  }

  @Override
  public void request(int count) {
    driver.execute(() -> {
      requested = (int) Math.min(Integer.MAX_VALUE, (long) requested + count);
      ClientCall<Q, R> call = sent;
      if (call != null) {
        call.request(count);
      }
    });
  }

  @Override
  public void sendMessage(Q message) {
    driver.execute(() -> {
      ClientCall<Q, R> call = sent;
      if (call == null) {
        messages.add(message);
      } else {
        call.sendMessage(message);
      }
    });
  }

  @Override
  public void halfClose() {
    driver.execute(() -> {
      halfClosed = true;
      ClientCall<Q, R> call = sent;
      if (call != null) {
        call.halfClose();
      } else if (isBuffered()) {
        begin();
      }
    });
  }

  @Override
  public boolean isReady() {
    ClientCall<Q, R> call = sent;
    return call == null ? isBuffered() : call.isReady();
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    driver.execute(
        () -> close(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata()));
  }

  @Override
  public void send(NodeClient connection, RoamingRequest<NodeClient>.Attempt attempt) {
    Context previous = context.attach();
    ClientCall<Q, R> call;
    try {
      call = connection.channel().newCall(method, options.withExecutor(driver::execute));
    } finally {
      context.detach(previous);
    }
    attempt.cancelWith(() -> {
      sent = null;
      call.cancel("the request has ended here", null);
    });
    Metadata copy = new Metadata();
    copy.merge(headers);
    call.start(new AttemptListener(call, attempt), copy);
    sent = call;
    if (requested > 0) {
      call.request(requested);
    }
    messages.forEach(call::sendMessage);
    if (halfClosed) {
      call.halfClose();
    }
  }

  @Override
  public boolean isBuffered() {
    return method.getType().clientSendsOneMessage();
  }

  @Override
  public boolean isRepeatable(List<String> unrepeatableModels) {
    return Repeatability.isHarmless(path)
        || (messages.size() == 1
            && messages.get(0) instanceof MessageLite message
            && Repeatability.isRepeatable(path, message.toByteArray(), unrepeatableModels));
  }

  @Override
  public void onWaiting() {
    Deadline deadline = options.getDeadline();
    if (context.isCancelled()) {
      close(Objects.requireNonNull(Contexts.statusFromCancelled(context)), new Metadata());
    } else if (deadline != null && deadline.isExpired()) {
      String why = "no entry node has answered in time: " + driver.lastFailure();
      close(Status.DEADLINE_EXCEEDED.withDescription(why), new Metadata());
    }
  }

  @Override
  public void fail(RoamingRequest.Failure failure, String message) {
    Status status =
        failure == RoamingRequest.Failure.MAY_HAVE_RUN ? Status.UNKNOWN : Status.UNAVAILABLE;
    close(status.withDescription(message), new Metadata());
  }

  private void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      endRequest.run();
      emit(() -> listener.onClose(status, trailers));
    }
  }

  private void emit(Runnable event) {
    events.executeLater(context.wrap(event));
    executor.execute(events::drain);
  }

  /** Holds back the response's headers, because the answer begins with its first message. */
  private final class AttemptListener extends Listener<R> {
    private final ClientCall<Q, R> call;
    private final RoamingRequest<NodeClient>.Attempt attempt;
    private @Nullable Metadata heldHeaders;
    private boolean answering;

    AttemptListener(ClientCall<Q, R> call, RoamingRequest<NodeClient>.Attempt attempt) {
      this.call = call;
      this.attempt = attempt;
    }

    @Override
    public void onHeaders(Metadata received) {
      heldHeaders = received;
    }

    @Override
    public void onReady() {
      if (!closed) {
        emit(listener::onReady);
      }
    }

    @Override
    public void onMessage(R message) {
      answering = true;
      deliver(Verdict.FINAL, () -> emit(() -> listener.onMessage(message)));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean fromNode = status.isOk() || heldHeaders != null || !trailers.keys().isEmpty();
      Status.Code code = status.getCode();
      if (answering || (fromNode && status.getCause() == null)) {
        deliver(answering ? Verdict.FINAL : verdict(code), () -> close(status, trailers));
      } else if (code == Status.Code.DEADLINE_EXCEEDED || context.isCancelled()) {
        // The caller's own deadline or cancellation, which says nothing about the entry.
        if (call.equals(sent)) {
          close(status, trailers);
        }
      } else if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) == null) {
        attempt.onUnsent(String.valueOf(status.getDescription()));
      } else {
        attempt.onBroken(String.valueOf(status.getDescription()));
      }
    }

    private Verdict verdict(Status.Code code) {
      if (code == Status.Code.NOT_FOUND && Repeatability.isAboutAJob(path)) {
        return Verdict.UNKNOWN_JOB;
      }
      return code == Status.Code.UNAVAILABLE ? Verdict.UNAVAILABLE : Verdict.FINAL;
    }

    private void deliver(Verdict verdict, Runnable event) {
      Metadata first = heldHeaders;
      heldHeaders = null;
      attempt.onAnswer(
          verdict,
          () -> {
            if (closed) {
              return;
            }
            if (first != null) {
              emit(() -> listener.onHeaders(first));
            }
            event.run();
          });
    }
  }
}
