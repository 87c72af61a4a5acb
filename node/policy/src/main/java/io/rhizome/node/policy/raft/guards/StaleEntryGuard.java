// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import java.lang.reflect.Field;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps entries that a new leader replaced from being applied. Atomix reads ahead by 128 KiB and
 * discards that buffer only if the very next entry is replaced. Otherwise it applies and compares
 * entries that have left the log. The guard resets the readers after any append that may have
 * replaced entries, before any entry is applied.
 */
public final class StaleEntryGuard implements RaftInterceptor {
  private volatile @Nullable Log log;

  /**
   * Attaches the server, which is created after its interceptors.
   *
   * @throws IllegalStateException if the Atomix version is not supported
   */
  public void attach(RaftContext raft) {
    log = new Log(raft);
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    Log guarded = log;
    return guarded == null || request.entries().isEmpty()
        ? next.apply(request)
        : guarded.append(request, next);
  }

  /** Runs on the Raft thread, which orders the writing and applying of entries. */
  private static final class Log {
    private final RaftContext raft;
    private final RaftLogReader applied;
    private long written;

    Log(RaftContext raft) {
      this.raft = raft;
      this.applied = applied(raft.getServiceManager());
    }

    /** Uses reflection, because Atomix has no accessor for this reader. */
    private static RaftLogReader applied(RaftServiceManager manager) {
      try {
        Field reader = RaftServiceManager.class.getDeclaredField("reader");
        reader.setAccessible(true);
        return (RaftLogReader) reader.get(manager);
      } catch (ReflectiveOperationException | ClassCastException e) {
        throw new IllegalStateException("Atomix 3.1 is required: " + e, e);
      }
    }

    CompletableFuture<AppendResponse> append(
        AppendRequest request, Next<AppendRequest, AppendResponse> next) {
      CompletableFuture<AppendResponse> response = new CompletableFuture<>();
      raft.getThreadContext()
          .execute(() -> {
            written = Math.max(written, raft.getLogWriter().getLastIndex());
            boolean mayReplace = request.prevLogIndex() < written;
            written = Math.max(written, request.prevLogIndex() + request.entries().size());
            var _ = next.apply(request).whenComplete((r, e) -> pass(r, e, response));
            if (mayReplace) {
              raft.getThreadContext().execute(this::resetReaders);
            }
          });
      return response;
    }

    private static void pass(
        AppendResponse answer, Throwable error, CompletableFuture<AppendResponse> response) {
      if (error == null) {
        response.complete(answer);
      } else {
        response.completeExceptionally(error);
      }
    }

    /** Runs after the write, and before the entries that it committed are applied. */
    private void resetReaders() {
      applied.reset(applied.getNextIndex());
      raft.getLogReader().reset();
    }
  }
}
