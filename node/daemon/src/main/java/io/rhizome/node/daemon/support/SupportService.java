// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.v1.ReadLogRequest;
import io.rhizome.v1.ReadLogResponse;
import io.rhizome.v1.RestartRequest;
import io.rhizome.v1.RestartResponse;
import io.rhizome.v1.RunChecksRequest;
import io.rhizome.v1.RunChecksResponse;
import io.rhizome.v1.SupportServiceGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Implements {@code rhizome.v1.SupportService}. Its handlers block. */
final class SupportService extends SupportServiceGrpc.SupportServiceImplBase {
  static final int MAX_READERS = 8;

  /** A follower then needs a new proof, so neither a revoked operator nor a lost one stays. */
  private static final Duration CALL_LIMIT = Duration.ofMinutes(10);

  private static final Status CUT_SHORT =
      Status.DEADLINE_EXCEEDED.withDescription(
          "the log did not arrive in ten minutes; ask for fewer lines with --lines");

  private final OwnProcess process;
  private final NodeRuntime runtime;
  private final Executor blocking;
  private final Restartable node;
  private final Semaphore checking = new Semaphore(1);
  private final Semaphore reading = new Semaphore(MAX_READERS);
  private final Set<LogStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean draining;

  /** The node's parts that a restart needs. {@code restart} must not block. */
  record Restartable(String id, BooleanSupplier isPaused, Runnable restart) {}

  SupportService(OwnProcess process, NodeRuntime runtime, Executor blocking, Restartable node) {
    this.node = node;
    this.process = process;
    this.runtime = runtime;
    this.blocking = blocking;
  }

  @Override
  public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> observer) {
    NodeLog log = process.log();
    if (log == null) {
      refuse(
          observer,
          Status.FAILED_PRECONDITION,
          "this node keeps no log; start it with `rhizome up`, and without -Dlogback.configurationFile");
    } else if (request.getPrevious() && (request.getFollow() || request.hasAfter())) {
      refuse(
          observer,
          Status.INVALID_ARGUMENT,
          "'previous' is true, and earlier runs get no new lines; leave out 'follow' and 'after'");
    } else if (!reading.tryAcquire()) {
      refuse(
          observer,
          Status.RESOURCE_EXHAUSTED,
          MAX_READERS + " commands read this node's log already; end a `node logs --follow`");
    } else {
      start(
          new LogStream(log, request, (ServerCallStreamObserver<ReadLogResponse>) observer),
          request.getFollow() ? Status.OK : CUT_SHORT);
    }
  }

  private void start(LogStream stream, Status atLimit) {
    streams.add(stream);
    CompletableFuture<Status> end = runtime.completeOnTimeout(stream.end(), atLimit, CALL_LIMIT);
    var _ =
        end.thenRun(() -> {
          streams.remove(stream);
          reading.release();
        });
    stream.start(blocking);
    if (draining) {
      drain();
    }
  }

  /** Ends the streams, for which a stopping node would otherwise wait. */
  void drain() {
    draining = true;
    streams.forEach(stream ->
        stream.end().complete(Status.UNAVAILABLE.withDescription("the node is stopping")));
  }

  @Override
  public void runChecks(RunChecksRequest request, StreamObserver<RunChecksResponse> observer) {
    Supplier<RunChecksResponse> checks = process.checks();
    if (checks == null) {
      refuse(
          observer,
          Status.FAILED_PRECONDITION,
          "this node runs inside another program; run `rhizome doctor` on its machine");
    } else if (!checking.tryAcquire()) {
      refuse(
          observer,
          Status.RESOURCE_EXHAUSTED,
          "this node is being checked already; try again in a minute");
    } else {
      RunChecksResponse response;
      try {
        response = checks.get();
      } finally {
        checking.release();
      }
      observer.onNext(response);
      observer.onCompleted();
    }
  }

  @Override
  public void restart(RestartRequest request, StreamObserver<RestartResponse> observer) {
    if (!request.getNodeId().equals(node.id())) {
      refuse(observer, Status.INVALID_ARGUMENT, "'node_id' must be this node's id, " + node.id());
      return;
    }
    Optional<String> obstacle =
        node.isPaused().getAsBoolean()
            ? Optional.of(
                "the node is paused, and a restart would end that; run `rhizome node resume` first")
            : process.prepareRestart().get();
    if (obstacle.isPresent()) {
      refuse(observer, Status.FAILED_PRECONDITION, obstacle.get());
      return;
    }
    observer.onNext(RestartResponse.getDefaultInstance());
    observer.onCompleted();
    node.restart().run();
  }

  private static void refuse(StreamObserver<?> observer, Status status, String why) {
    observer.onError(status.withDescription(why).asException());
  }
}
