// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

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
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call that moves to the next path if its path fails. A call is committed to its path once it was
 * sent; a {@linkplain MeshChannels#REPEATABLE repeatable} one only once the peer answers. Until
 * then, it keeps its messages.
 *
 * <p>A GOAWAY ends a connection, and not its path. So a call that one refuses unsent first tries
 * the same path again, once.
 */
final class FailoverCall<Q, R> extends ClientCall<Q, R> {
  /** The codes with which gRPC reports a connection that broke or could not be made. */
  private static final Set<Status.Code> BROKEN =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.UNKNOWN, Status.Code.INTERNAL);

  /** The paths of one call, each offered once. Never called concurrently. */
  interface Paths {
    /** Returns the next path; null if none is left. */
    @Nullable Channel next();

    /** Reports that the latest path failed. */
    void onFailed(Status status);

    /** Says why there was no path at all. */
    Status whyNone();
  }

  private final MethodDescriptor<Q, R> method;
  private final CallOptions options;
  private final Paths paths;
  private final Context context = Context.current();
  private final SerialContext serial = new SerialContext(this::abort);

  /** What the caller did so far, for the next path. Guarded by {@link #serial}. */
  private final List<Consumer<ClientCall<Q, R>>> history = new ArrayList<>();

  private volatile @Nullable ClientCall<Q, R> current;
  private volatile boolean committed;
  private volatile boolean reconnected;

  FailoverCall(MethodDescriptor<Q, R> method, CallOptions options, Paths paths) {
    this.method = method;
    this.options = options;
    this.paths = paths;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    Channel first = paths.next();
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

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    apply(call -> call.cancel(message, cause));
  }

  @Override
  public boolean isReady() {
    ClientCall<Q, R> call = current;
    return call != null && call.isReady();
  }

  @Override
  public Attributes getAttributes() {
    ClientCall<Q, R> call = current;
    return call == null ? Attributes.EMPTY : call.getAttributes();
  }

  private void apply(Consumer<ClientCall<Q, R>> action) {
    serial.execute(
        () -> {
          if (!committed) {
            history.add(action);
          }
          ClientCall<Q, R> call = current;
          if (call != null) {
            action.accept(call);
          }
        });
  }

  private void commit() {
    committed = true;
    serial.execute(history::clear);
  }

  private void abort(Throwable error) {
    ClientCall<Q, R> call = current;
    if (call != null) {
      call.cancel("cannot send", error);
    }
  }

  /** The call on one path. */
  private final class Attempt extends Listener<R> {
    private final Channel path;
    private final Listener<R> listener;
    private final Metadata headers;
    private volatile boolean sent;
    private volatile boolean closedByPeer;

    Attempt(Channel path, Listener<R> listener, Metadata headers) {
      this.path = path;
      this.listener = listener;
      this.headers = headers;
    }

    void start() {
      Metadata copy = new Metadata();
      copy.merge(headers);
      context.run(
          () -> {
            ClientCall<Q, R> call =
                path.newCall(method, options.withStreamTracerFactory(new Progress()));
            current = call;
            call.start(this, copy);
            history.forEach(action -> action.accept(call));
          });
    }

    @Override
    public void onHeaders(Metadata answer) {
      commit();
      listener.onHeaders(answer);
    }

    @Override
    public void onMessage(R message) {
      listener.onMessage(message);
    }

    @Override
    public void onReady() {
      listener.onReady();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      Channel next = !closedByPeer && BROKEN.contains(status.getCode()) ? pathAfter(status) : null;
      if (next == null) {
        commit();
        listener.onClose(status, trailers);
      } else {
        serial.execute(() -> new Attempt(next, listener, headers).start());
      }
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
      return committed ? null : paths.next();
    }

    private final class Progress extends ClientStreamTracer.Factory {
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
