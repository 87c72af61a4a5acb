// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reason for which a voter stopped. {@code VoterSupervisor} opens the next one. Thread-safe.
 */
public final class VoterFailure {
  private static final Logger log = LoggerFactory.getLogger(VoterFailure.class);

  private final CompletableFuture<Throwable> first = new CompletableFuture<>();

  /** A new voter was not given its vote, as when the leader has chosen another node meanwhile. */
  public static final class NoVoteException extends TimeoutException {
    private static final long serialVersionUID = 1L;

    public NoVoteException(long seconds) {
      super("no vote within " + seconds + " s");
    }

    /** True if this is the failure, or its cause. The node then goes on as a follower. */
    public static boolean explains(Throwable failure) {
      return failure instanceof NoVoteException || failure.getCause() instanceof NoVoteException;
    }
  }

  /** Records the first failure. The voter acknowledges nothing afterwards. */
  public void fail(Throwable cause) {
    if (first.complete(cause) && !NoVoteException.explains(cause)) {
      log.error("this node's policy stops: {}", cause.getMessage(), cause);
    }
  }

  /** Stops acknowledgements without logging an error. */
  public void close() {
    first.complete(new IllegalStateException("the voter is closed"));
  }

  /** Runs the action when the voter stops. */
  public void onFailure(Runnable action) {
    var _ = first.thenRun(action);
  }

  /** True if a disk or file system is the cause, which may work again later. */
  public boolean isOfDisk() {
    return isOfDisk(cause());
  }

  /** True if the exception is that of a disk or file system. */
  public static boolean isOfDisk(@Nullable Throwable cause) {
    return cause instanceof UncheckedIOException
        || (cause instanceof IOException && !(cause instanceof ConnectException));
  }

  public @Nullable Throwable cause() {
    return first.getNow(null);
  }

  /** Throws if the voter has stopped. */
  public void check() {
    Throwable cause = cause();
    if (cause != null) {
      throw new IllegalStateException("policy has stopped: " + cause.getMessage(), cause);
    }
  }
}
