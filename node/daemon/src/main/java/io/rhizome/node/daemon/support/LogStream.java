// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.v1.LogPosition;
import io.rhizome.v1.ReadLogRequest;
import io.rhizome.v1.ReadLogResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * One call of {@code ReadLog}. Sends only while the caller takes messages, so a slow caller misses
 * lines instead of filling the memory. Sends nothing while nothing is logged. Thread-safe.
 */
final class LogStream {
  /** A message ends with the line that passes this size, so that a thin link shows progress. */
  static final int MESSAGE_CHARS = 16 << 10;

  private final NodeLog log;
  private final boolean follow;
  private final ServerCallStreamObserver<ReadLogResponse> call;
  private final CompletableFuture<Status> end = new CompletableFuture<>();
  private final Deque<String> unsent = new ArrayDeque<>();

  /** The number of this run's lines that were sent, skipped, or put into {@link #unsent}. */
  private long taken;

  private boolean answered;

  LogStream(NodeLog log, ReadLogRequest request, ServerCallStreamObserver<ReadLogResponse> call) {
    this.log = log;
    this.follow = request.getFollow();
    this.call = call;
    LogPosition after = request.getAfter();
    boolean sameRun = request.hasAfter() && after.getRun() == log.run();
    NodeLog.Page page = log.after(sameRun ? Math.max(0, after.getLines()) : 0);
    taken = page.end();
    if (!request.hasAfter()) {
      unsent.addAll(log.earlier());
    } else if (!sameRun) {
      unsent.addAll(log.abruptEnd());
    }
    unsent.addAll(request.getPrevious() ? List.of() : page.lines());
    while (!request.hasAfter() && unsent.size() > Integer.toUnsignedLong(request.getLines())) {
      unsent.remove();
    }
  }

  /** Completes when the call ends. Whoever completes it ends the call with that status. */
  CompletableFuture<Status> end() {
    return end;
  }

  /** Begins to send. Call it in the call's handler. */
  void start(Executor threads) {
    call.setOnCancelHandler(() -> end.complete(Status.CANCELLED));
    call.setOnReadyHandler(this::send);
    NodeLog.Subscription subscription = log.subscribe(threads, this::send);
    var _ =
        end.thenAccept(status -> {
          subscription.cancel();
          close(status);
        });
    send();
  }

  private synchronized void send() {
    while (!end.isDone() && call.isReady()) {
      if (unsent.isEmpty() && follow) {
        NodeLog.Page page = log.after(taken);
        unsent.addAll(page.lines());
        taken = page.end();
      }
      if (unsent.isEmpty() && answered) {
        return;
      }
      answered = true;
      call.onNext(nextMessage());
      if (unsent.isEmpty() && !follow) {
        end.complete(Status.OK);
      }
    }
  }

  private ReadLogResponse nextMessage() {
    ReadLogResponse.Builder message = ReadLogResponse.newBuilder();
    for (int chars = 0; chars < MESSAGE_CHARS && !unsent.isEmpty(); ) {
      chars += unsent.element().length();
      message.addLines(unsent.remove());
    }
    if (unsent.isEmpty()) {
      message.getPositionBuilder().setRun(log.run()).setLines(taken);
    }
    return message.build();
  }

  private synchronized void close(Status status) {
    if (status.isOk()) {
      call.onCompleted();
    } else if (!call.isCancelled()) {
      call.onError(status.asException());
    }
  }
}
