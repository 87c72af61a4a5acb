// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.node.base.runtime.SerialContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call that moves to the next path if its path fails, or to a better one if its connection
 * stalls. A call is committed to its path once it was sent; a {@linkplain MeshChannels#REPEATABLE
 * repeatable} one only once its caller gets a message. Until then, it keeps what the caller sent.
 * The only message of a repeatable call waits for the trailers, which the path may still lose.
 *
 * <p>A GOAWAY ends a connection, and not its path. So a call that one refuses unsent first tries
 * the same path again, once.
 */
final class FailoverCall<Q, R> extends ClientCall<Q, R> {
  /** The codes with which gRPC reports a connection that broke or could not be made. */
  private static final Set<Status.Code> BROKEN =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.UNKNOWN, Status.Code.INTERNAL);

  private static final Status STALLED =
      Status.UNAVAILABLE.withDescription("the connection to the node has stalled");

  /** The paths of one call. Each report concerns the latest path. */
  interface Paths {
    /**
     * Returns the next path; null if none is left.
     *
     * @param onBetterPath runs, on any thread, if the call may do better on another connection
     */
    @Nullable Channel next(Runnable onBetterPath);

    /**
     * Checks that a NAT has not forgotten the connection. Returns null if there is no doubt. After
     * a result of false, {@link #next} replaces the connection.
     */
    default @Nullable CompletableFuture<Boolean> confirm() {
      return null;
    }

    /** Returns whether a better connection can be had. If so, {@link #next} returns it. */
    boolean offerBetterPath();

    /** Reports that the peer has begun to answer. */
    void onAnswered();

    /** Reports that the call was cancelled or has timed out before the peer answered. */
    void onGivenUp();

    /** Reports that the connection failed. */
    void onFailed(Status status);

    /** Says why there was no path at all. */
    Status whyNone();
  }

  /** The states of an attempt. It leaves {@code WAITING} once. */
  private enum Progress {
    WAITING,
    ANSWERED,
    GIVEN_UP,
    /** The attempt was cancelled so that the call can move. Its answer is dropped. */
    LEFT
  }

  private final MethodDescriptor<Q, R> method;
  private final CallOptions options;
  private final Paths paths;
  private final Context context = Context.current();
  private final SerialContext serial = new SerialContext(this::abort);

  /** What the caller did so far, for the next path. Guarded by {@link #serial}. */
  private final List<Consumer<ClientCall<Q, R>>> history = new ArrayList<>();

  private volatile @Nullable Attempt current;
  private volatile boolean committed;
  private volatile boolean cancelled;
  private volatile boolean reconnected;

  FailoverCall(MethodDescriptor<Q, R> method, CallOptions options, Paths paths) {
    this.method = method;
    this.options = options;
    this.paths = paths;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    Channel first = paths.next(this::onBetterPath);
    CompletableFuture<Boolean> confirmed = first == null ? null : paths.confirm();
    if (confirmed == null) {
      startOn(first, listener, headers);
    } else {
      var _ =
          confirmed.thenAccept(open -> {
            if (cancelled) {
              // The history would send the whole request before it cancels it.
              paths.onGivenUp();
              listener.onClose(Status.CANCELLED, new Metadata());
            } else {
              startOn(open ? first : paths.next(this::onBetterPath), listener, headers);
            }
          });
    }
  }

  private void startOn(@Nullable Channel first, Listener<R> listener, Metadata headers) {
    if (first == null) {
      listener.onClose(paths.whyNone(), new Metadata());
    } else {
      serial.execute(() -> new Attempt(first, listener, headers).start());
    }
  }

  @Override
  public void request(int messages) {
    apply(call -> call.request(messages));
  }

  @Override
  public void sendMessage(Q message) {
    apply(call -> call.sendMessage(message));
  }

  @Override
  public void halfClose() {
    apply(ClientCall::halfClose);
  }

  /** Reports at once, so that the retry which may follow avoids the link of this call. */
  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    cancelled = true;
    Attempt attempt = current;
    if (attempt != null) {
      attempt.giveUp();
    }
    apply(call -> call.cancel(message, cause));
  }

  @Override
  public boolean isReady() {
    Attempt attempt = current;
    return attempt != null && attempt.call.isReady();
  }

  @Override
  public Attributes getAttributes() {
    Attempt attempt = current;
    return attempt == null ? Attributes.EMPTY : attempt.call.getAttributes();
  }

  private void apply(Consumer<ClientCall<Q, R>> action) {
    serial.execute(() -> {
      if (!committed) {
        history.add(action);
      }
      Attempt attempt = current;
      if (attempt != null) {
        action.accept(attempt.call);
      }
    });
  }

  private void commit() {
    committed = true;
    serial.execute(history::clear);
  }

  private void abort(Throwable error) {
    Attempt attempt = current;
    if (attempt != null) {
      attempt.call.cancel("cannot send", error);
    }
  }

  private void onBetterPath() {
    serial.execute(this::leaveForBetterPath);
  }

  /** The next attempt starts when this one has closed, which shows whether it was sent. */
  private void leaveForBetterPath() {
    Attempt attempt = current;
    if (attempt != null
        && !committed
        && attempt.progress.get() == Progress.WAITING
        && paths.offerBetterPath()
        && attempt.progress.compareAndSet(Progress.WAITING, Progress.LEFT)) {
      current = null;
      attempt.call.cancel("the call moves to another connection", null);
    }
  }

  /** The call on one path. */
  private final class Attempt extends Listener<R> {
    final ClientCall<Q, R> call;
    final AtomicReference<Progress> progress = new AtomicReference<>(Progress.WAITING);
    private final Channel path;
    private final Listener<R> listener;
    private final Metadata headers;
    private volatile boolean sent;
    private volatile boolean closedByPeer;

    // The start of an answer that the caller has not got yet. gRPC runs a call's callbacks in turn.
    private @Nullable Metadata heldHeaders;
    private @Nullable R heldMessage;

    Attempt(Channel path, Listener<R> listener, Metadata headers) {
      this.path = path;
      this.listener = listener;
      this.headers = headers;
      Context previous = context.attach();
      try {
        call = path.newCall(method, options.withStreamTracerFactory(new Tracer()));
      } finally {
        context.detach(previous);
      }
    }

    void start() {
      Metadata copy = new Metadata();
      copy.merge(headers);
      current = this;
      context.run(() -> {
        call.start(this, copy);
        history.forEach(action -> action.accept(call));
      });
    }

    void giveUp() {
      if (progress.compareAndSet(Progress.WAITING, Progress.GIVEN_UP)) {
        paths.onGivenUp();
      }
    }

    /** Returns false if the call has left this attempt. */
    private boolean noteAnswer() {
      if (progress.compareAndSet(Progress.WAITING, Progress.ANSWERED)) {
        paths.onAnswered();
      }
      return progress.get() != Progress.LEFT;
    }

    @Override
    public void onHeaders(Metadata answer) {
      if (noteAnswer()) {
        heldHeaders = answer;
        if (committed) {
          passOnHeld();
        }
      }
    }

    @Override
    public void onMessage(R message) {
      if (progress.get() == Progress.LEFT) {
        drop(message);
      } else if (!committed && heldMessage == null && method.getType().serverSendsOneMessage()) {
        heldMessage = message;
      } else {
        passOnHeld();
        listener.onMessage(message);
      }
    }

    private void passOnHeld() {
      if (!committed) {
        commit();
      }
      Metadata answer = heldHeaders;
      R message = heldMessage;
      heldHeaders = null;
      heldMessage = null;
      if (answer != null) {
        listener.onHeaders(answer);
      }
      if (message != null) {
        listener.onMessage(message);
      }
    }

    private void drop(@Nullable R message) {
      if (message instanceof InputStream buffers) {
        try {
          buffers.close();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }

    @Override
    public void onReady() {
      listener.onReady();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean broken = !closedByPeer && BROKEN.contains(status.getCode());
      if (closedByPeer) {
        var _ = noteAnswer();
      } else if (!broken) {
        giveUp();
      }
      // An attempt that has closed can no longer be left.
      Progress last =
          progress.getAndUpdate(now -> now == Progress.WAITING ? Progress.GIVEN_UP : now);
      Channel next = null;
      if (last == Progress.LEFT) {
        next = nextPath();
      } else if (broken) {
        next = pathAfter(status);
      }
      if (next == null) {
        passOnHeld();
        listener.onClose(last == Progress.LEFT ? STALLED : status, trailers);
      } else {
        drop(heldMessage);
        Channel chosen = next;
        serial.execute(() -> new Attempt(chosen, listener, headers).start());
      }
    }

    private @Nullable Channel nextPath() {
      if (committed) {
        paths.onGivenUp();
        return null;
      }
      return paths.next(FailoverCall.this::onBetterPath);
    }

    /** Returns the path to try after the connection failed; null if the call must fail. */
    private @Nullable Channel pathAfter(Status failure) {
      // gRPC names a GOAWAY only in the description.
      if (!sent
          && !committed
          && !reconnected
          && String.valueOf(failure.getDescription()).contains("GOAWAY")) {
        reconnected = true;
        return path;
      }
      paths.onFailed(failure);
      return committed ? null : paths.next(FailoverCall.this::onBetterPath);
    }

    private final class Tracer extends ClientStreamTracer.Factory {
      @Override
      public ClientStreamTracer newClientStreamTracer(
          ClientStreamTracer.StreamInfo info, Metadata outbound) {
        return new ClientStreamTracer() {
          @Override
          public void outboundHeaders() {
            sent = true;
            if (!options.getOption(MeshChannels.REPEATABLE)) {
              commit();
            }
          }

          @Override
          public void inboundTrailers(Metadata trailers) {
            closedByPeer = true;
          }
        };
      }
    }
  }
}
