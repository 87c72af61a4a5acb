// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.executor.NativeExit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Drains and closes the node of this process once, at a signal or for another release. */
final class NodeStop {
  private static final Logger log = LoggerFactory.getLogger(NodeStop.class);

  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(10);
  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /** The wait for another thread to write a line of the log. A stalled disk may never take it. */
  private static final Duration LAST_LINE_TIME = Duration.ofMillis(200);

  /** A signal waits this long for a start, which may be loading large models. */
  private static final Duration OPEN_LIMIT = Duration.ofSeconds(10);

  private final CompletableFuture<Node> opened = new CompletableFuture<>();
  private final FutureTask<Integer> stop = new FutureTask<>(() -> stop(opened.get()));
  private final Thread hook = new Thread(this::stopAndHalt, "rhizome-stop");

  /** Stops the node when the process gets a signal or exits. */
  void addHook() {
    Runtime.getRuntime().addShutdownHook(hook);
  }

  void onOpened(Node node) {
    opened.complete(node);
  }

  /** Stops the node now, and waits for a limited time. */
  void stopForRestart() throws InterruptedException, ExecutionException {
    new Thread(stop, "rhizome-switch").start();
    try {
      var _ = stop.get(DRAIN_LIMIT.plus(STOP_GRACE).toSeconds(), TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      log.error("shutdown timed out; starting the other release anyway");
    }
  }

  /** Undoes {@link #addHook}. Returns false if a signal has arrived already. */
  boolean removeHook() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
      return true;
    } catch (IllegalStateException signalled) {
      return false;
    }
  }

  /** Halts the process if shutdown hangs, for example in a model call that never returns. */
  private static void haltLater() {
    Thread watchdog =
        new Thread(
            () -> {
              LockSupport.parkNanos(DRAIN_LIMIT.plus(STOP_GRACE).toNanos());
              log.error("shutdown timed out; halting the process");
              LockSupport.parkNanos(LAST_LINE_TIME.toNanos());
              halt(ExitStatus.FAILED);
            },
            "rhizome-watchdog");
    watchdog.setDaemon(true);
    watchdog.start();
  }

  /** Runs as the shutdown hook; a signal would otherwise end the process with 128 + its number. */
  private void stopAndHalt() {
    try {
      var _ = opened.get(OPEN_LIMIT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      log.warn("stopping without a drain, because the start has not ended");
      NativeExit.skipDestructors();
      return;
    }
    haltLater();
    stop.run();
    int status;
    try {
      status = stop.get();
    } catch (InterruptedException | ExecutionException e) {
      status = ExitStatus.FAILED;
    }
    // The kernel releases the directory's lock with the process.
    halt(status);
  }

  /** Ends the process, even while a runtime still loads or compiles a model. */
  static void halt(int status) {
    NativeExit.skipDestructors();
    Runtime.getRuntime().halt(status);
  }

  /** Stops the node, and returns the exit status. */
  private static int stop(Node node) {
    int status = node.gpuLoss().toCompletableFuture().isDone() ? ExitStatus.FAILED : 0;
    try {
      log.info("draining, for at most {} s", DRAIN_LIMIT.toSeconds());
      node.drain(DRAIN_LIMIT);
      node.close();
      log.info("stopped");
    } catch (Exception e) {
      log.error("did not stop cleanly", e);
      status = ExitStatus.FAILED;
    }
    return status;
  }
}
