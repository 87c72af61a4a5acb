// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.node.policy.raft.disk.LogForce;
import io.rhizome.node.policy.raft.disk.LogSpace;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a voter running. A full or failing disk stops the voter, because its state may not be
 * durable. Once the disk works again, the voter is reopened from its directory, as after a restart.
 * Thread-safe.
 */
final class VoterSupervisor implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(VoterSupervisor.class);
  private static final long RETRY_MILLIS = 2_000;

  private final LogSpace room;
  private final Opening opening;
  private final ScheduledExecutorService scheduler;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private volatile Voter voter;
  private volatile boolean closed;

  /** Opens a voter; blocks on disk. */
  @FunctionalInterface
  interface Opening {
    Voter open() throws IOException;
  }

  /**
   * Opens the first voter.
   *
   * @param room the voter's directory and its reserve
   * @param scheduler closes and reopens a stopped voter
   */
  VoterSupervisor(LogSpace room, Opening opening, ScheduledExecutorService scheduler)
      throws IOException {
    this.room = room;
    this.opening = opening;
    this.scheduler = scheduler;
    this.voter = opening.open();
    supervise(voter);
  }

  /** The newest voter, which may have stopped. */
  Voter voter() {
    return voter;
  }

  /** Completes when a voter is ready, or fails when none will ever be. */
  CompletableFuture<Void> ready() {
    return ready.copy();
  }

  private void supervise(Voter opened) {
    opened.failure().onFailure(() -> scheduler.execute(() -> onStopped(opened)));
    var _ =
        opened
            .ready()
            .whenComplete((done, error) -> {
              if (error == null) {
                ready.complete(null);
              } else if (closed || !mayReopen(opened)) {
                ready.completeExceptionally(error);
              }
            });
  }

  /** Returns whether the node is an established voter that stopped because of its disk. */
  private boolean mayReopen(Voter stopped) {
    boolean hasVote =
        !stopped.beganAfresh() || (ready.isDone() && !ready.isCompletedExceptionally());
    return hasVote && stopped.failure().isOfDisk();
  }

  private void onStopped(Voter stopped) {
    stopped.close();
    if (!closed && mayReopen(stopped)) {
      reopenLater();
    }
  }

  private void reopenLater() {
    var _ = scheduler.schedule(this::reopen, RETRY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void reopen() {
    if (closed) {
      return;
    }
    try {
      room.requireForEntry();
      LogForce.rewriteNewest(room.directory());
      Voter opened = opening.open();
      if (replace(opened)) {
        log.warn("the disk of this node's policy works again: its vote counts again");
        supervise(opened);
      } else {
        opened.close();
      }
    } catch (IOException | RuntimeException e) {
      log.debug("policy's disk does not work yet: {}", e.getMessage());
      reopenLater();
    }
  }

  private synchronized boolean replace(Voter opened) {
    if (closed) {
      return false;
    }
    voter = opened;
    return true;
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    voter.close();
  }
}
