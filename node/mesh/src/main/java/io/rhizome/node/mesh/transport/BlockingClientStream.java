// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** A blocking client-streaming call to a peer, with one response. Used by one sending thread. */
public final class BlockingClientStream<M, R> implements ClientResponseObserver<M, R> {
  /** Status codes that leave open whether the peer processed the call. */
  private static final Set<Status.Code> UNCLEAR =
      EnumSet.of(
          Status.Code.CANCELLED,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.INTERNAL,
          Status.Code.UNAVAILABLE,
          Status.Code.UNKNOWN);

  private final CompletableFuture<R> done = new CompletableFuture<>();
  private final CompletableFuture<ClientCallStreamObserver<M>> call = new CompletableFuture<>();
  private final LongSupplier nanoClock;
  private boolean mayBeDone;

  public BlockingClientStream(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Produces the messages of a call. */
  public interface Messages<M> {
    /** Passes each message to the sink, in order. */
    void forEach(MessageSink<M> sink) throws IOException;
  }

  /** Consumes the messages of a call. */
  public interface MessageSink<M> {
    /** Sends the next message. */
    void accept(M message) throws IOException;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<M> started) {
    call.complete(started);
  }

  /**
   * Sends the messages and returns the response. Stops sending if the peer responds early. The
   * call's options set its time-out, with {@link PeerCalls#within}.
   *
   * @throws IOException if the call fails or times out
   */
  public R run(Messages<M> messages) throws IOException {
    ClientCallStreamObserver<M> to = call.join();
    try {
      messages.forEach(message -> {
        BlockingFlowControl.await(to, done::isDone, nanoClock);
        if (!done.isDone()) {
          to.onNext(message);
        }
      });
      if (!done.isDone()) {
        mayBeDone = true;
        to.onCompleted();
      }
    } catch (IOException e) {
      to.cancel("cancelled by the caller", e);
      throw e;
    }
    try {
      return done.get(BlockingFlowControl.LIMIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      mayBeDone &= UNCLEAR.contains(status.getCode());
      throw new IOException(status.getDescription(), e);
    } catch (TimeoutException e) {
      throw new IOException("the peer did not respond in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Returns whether the peer may have processed the call although {@link #run} failed. */
  public boolean mayBeDone() {
    return mayBeDone;
  }

  @Override
  public void onNext(R response) {
    done.complete(response);
  }

  @Override
  public void onError(Throwable error) {
    done.completeExceptionally(error);
  }

  @Override
  public void onCompleted() {
    done.completeExceptionally(new IOException("the peer closed the call without a response"));
  }
}
