// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Delegates to a store that is replaced when the node becomes a voter or a follower. Watchers
 * survive a switch and still receive every version once.
 */
public final class SwitchingPolicyStore implements PolicyStore {
  private final PolicyWatchers watchers = new PolicyWatchers(this::image);
  private volatile Current current;
  private boolean closed;

  /** The active store and the action that cancels the watch on it. */
  private record Current(PolicyStore store, Runnable stop) {}

  /** Takes ownership of the initial store. */
  public SwitchingPolicyStore(PolicyStore first) {
    this.current = watched(first);
  }

  private Current watched(PolicyStore store) {
    return new Current(store, store.watch(store.snapshot().version(), watchers.relay()));
  }

  /** Switches to a store that is at least as recent, and closes the previous one. */
  public void switchTo(PolicyStore store) {
    Current next = watched(store);
    Current replaced = next;
    synchronized (this) {
      if (!closed) {
        replaced = current;
        current = next;
      }
    }
    replaced.stop().run();
    watchers.onChange();
    replaced.store().close();
  }

  /**
   * Calls {@link #switchTo} once {@code next} has caught up, so the visible version never
   * decreases.
   *
   * @param thread runs the check after each change of {@code next}
   * @param wanted evaluated in each check; false abandons the switch
   */
  public void switchOnceCaughtUp(PolicyStore next, Executor thread, BooleanSupplier wanted) {
    new PendingSwitch(next, thread, wanted).begin();
  }

  private final class PendingSwitch implements PolicyWatcher {
    private final PolicyStore next;
    private final Executor thread;
    private final BooleanSupplier wanted;
    private Runnable stop = () -> {};
    private boolean done;

    PendingSwitch(PolicyStore next, Executor thread, BooleanSupplier wanted) {
      this.next = next;
      this.thread = thread;
      this.wanted = wanted;
    }

    void begin() {
      Runnable registered = next.watch(next.snapshot().version(), this);
      thread.execute(
          () -> {
            stop = registered;
            switchIfCaughtUp();
          });
    }

    private void switchIfCaughtUp() {
      if (done) {
        return;
      }
      boolean still = wanted.getAsBoolean();
      if (still && next.snapshot().version() < current.store().snapshot().version()) {
        return;
      }
      done = true;
      stop.run();
      if (still) {
        switchTo(next);
      }
    }

    @Override
    public void onRecord(PolicyRecord record) {
      thread.execute(this::switchIfCaughtUp);
    }

    @Override
    public void onSnapshot(PolicySnapshot now) {
      thread.execute(this::switchIfCaughtUp);
    }
  }

  @Override
  public Runnable watch(long after, PolicyWatcher watcher) {
    return watchers.add(after, watcher);
  }

  @Override
  public CompletionStage<Long> propose(Proposal proposal) {
    return current.store().propose(proposal);
  }

  @Override
  public PolicyImage image() {
    return current.store().image();
  }

  @Override
  public CompletionStage<PolicyImage> whole() {
    return current.store().whole();
  }

  @Override
  public CompletionStage<PolicySnapshot> snapshotWith(ResourceKey key) {
    return current.store().snapshotWith(key);
  }

  @Override
  public PolicyStatus status() {
    return current.store().status();
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    current.store().close();
  }
}
