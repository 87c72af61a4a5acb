// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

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

/** A call that streams messages to a peer, for one answer. One thread sends, and blocks. */
public final class BlockingClientStream<M, R> implements ClientResponseObserver<M, R> {
  /** What is said of a call that broke, whatever the other end made of it. */
  private static final Set<Status.Code> UNCLEAR =
      EnumSet.of(
          Status.Code.CANCELLED,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.INTERNAL,
          Status.Code.UNAVAILABLE,
          Status.Code.UNKNOWN);

  private final CompletableFuture<R> done = new CompletableFuture<>();
  private final CompletableFuture<ClientCallStreamObserver<M>> call = new CompletableFuture<>();
  private boolean mayBeDone;

  /** What sends the messages of a call. */
  public interface Messages<M> {
    /** Calls it with each message, in order. */
    void forEach(Taker<M> taker) throws IOException;
  }

  /** Takes messages. */
  public interface Taker<M> {
    /** The next. */
    void take(M message) throws IOException;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<M> started) {
    call.complete(started);
  }

  /**
   * Sends them and gives the answer; messages that follow an early answer are not sent.
   *
   * @param seconds that the other end may take for a message, and for the answer once all is sent
   * @throws IOException where there is none
   */
  public R run(Messages<M> messages, long seconds) throws IOException {
    ClientCallStreamObserver<M> to = call.join();
    try {
      messages.forEach(
          message -> {
            BlockingFlowControl.await(to, done::isDone, seconds);
            if (!done.isDone()) {
              to.onNext(message);
            }
          });
      if (!done.isDone()) {
        mayBeDone = true;
        to.onCompleted();
      }
    } catch (IOException e) {
      to.cancel("given up", e);
      throw e;
    }
    try {
      return done.get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      mayBeDone &= UNCLEAR.contains(status.getCode());
      throw new IOException(status.getDescription(), e);
    } catch (TimeoutException e) {
      throw new IOException("it does not answer", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** After {@link #run} failed: whether the other end may have done all the same what it was to. */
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
    done.completeExceptionally(new IOException("it answered nothing"));
  }
}
