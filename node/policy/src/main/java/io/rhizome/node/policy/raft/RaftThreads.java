// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.utils.LoadMonitor;
import io.atomix.utils.concurrent.ThreadContext;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Replaces the three threads that Atomix keeps for good, and the timers on them. Atomix creates
 * them in its constructor, so that takes reflection. Thread-safe.
 *
 * <ul>
 *   <li>The Raft thread and the state machine's thread each become a {@link RaftThread}.
 *   <li>The third counts requests every second, only to put off compaction under load. It ends.
 *   <li>Atomix looks for segments to compact every 10 s. Here it looks 10 s after an entry was
 *       applied.
 * </ul>
 */
final class RaftThreads {
  private static final Duration COMPACTION_DELAY = Duration.ofSeconds(10);

  private final RaftContext raft;
  private final AtomicBoolean compactionDue = new AtomicBoolean();

  /**
   * Takes over a server that has had no task yet. Closing the server closes the new threads.
   *
   * @throws IllegalStateException if the Atomix version is not supported
   */
  RaftThreads(RaftContext raft, RaftThread main, VoterTransport transport, VoterFailure failure) {
    this.raft = raft;
    RaftThread state =
        new RaftThread(
            "raft-policy-state",
            transport,
            failure,
            (delay, interval, task) -> {
              throw new IllegalStateException("the state machine has no periodic task");
            });
    try {
      ThreadContext load = (ThreadContext) field(RaftContext.class, "loadContext").get(raft);
      field(RaftContext.class, "loadMonitor")
          .set(raft, new LoadMonitor(1, Integer.MAX_VALUE, load));
      load.close();
      replace("threadContext", main);
      replace("stateContext", state);
      field(RaftServiceManager.class, "stateContext").set(raft.getServiceManager(), state);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Atomix 3.1 is required: " + e, e);
    }
  }

  private void replace(String name, RaftThread next) throws ReflectiveOperationException {
    Field field = field(RaftContext.class, name);
    ((ThreadContext) field.get(raft)).close();
    field.set(raft, next);
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /** Call after each applied entry. */
  void onApplied() {
    if (compactionDue.compareAndSet(false, true)) {
      var _ = raft.getThreadContext().schedule(COMPACTION_DELAY, this::compact);
    }
  }

  private void compact() {
    compactionDue.set(false);
    var _ = raft.getServiceManager().compact();
  }
}
