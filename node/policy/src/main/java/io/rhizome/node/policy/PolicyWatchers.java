// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies the watchers of one store. Each watcher continues from its last version, record by
 * record, or with a snapshot if the next record was evicted.
 *
 * <p>No lock is held during a callback, so a watcher may cancel itself, add another or change the
 * store. One thread at a time notifies a watcher; other threads leave their changes to it and do
 * not wait. A watcher that throws gets a snapshot in place of the record. Other watchers are not
 * affected. Thread-safe.
 */
final class PolicyWatchers {
  private static final Logger log = LoggerFactory.getLogger(PolicyWatchers.class);

  private final Supplier<PolicyImage> newest;
  private final List<Reader> readers = new CopyOnWriteArrayList<>();

  private final List<Waiter> waiters = new CopyOnWriteArrayList<>();

  private record Waiter(long version, CompletableFuture<Void> delivered) {}

  PolicyWatchers(Supplier<PolicyImage> newest) {
    this.newest = newest;
  }

  /** As {@link PolicyStore#watch}. */
  Runnable add(long after, PolicyWatcher watcher) {
    Reader reader = new Reader(watcher, after);
    readers.add(reader);
    reader.drainChanges();
    completeWaiters();
    return () -> {
      reader.stopped = true;
      readers.remove(reader);
      completeWaiters();
    };
  }

  /** The newest state has changed. */
  void onChange() {
    readers.forEach(Reader::onChange);
    completeWaiters();
  }

  /** Completes once every watcher has processed a version. Complete it to end the wait. */
  CompletableFuture<Void> delivered(long version) {
    Waiter waiter = new Waiter(version, new CompletableFuture<>());
    waiters.add(waiter);
    var _ = waiter.delivered().whenComplete((done, failure) -> waiters.remove(waiter));
    completeWaiters();
    return waiter.delivered();
  }

  private void completeWaiters() {
    for (Waiter waiter : waiters) {
      if (newest.get().snapshot().version() >= waiter.version()
          && readers.stream().allMatch(reader -> reader.deliveredVersion >= waiter.version())) {
        waiter.delivered().complete(null);
      }
    }
  }

  /** A registration. Compared by identity, because a watcher may register twice. */
  private final class Reader {
    private final PolicyWatcher watcher;

    /** Changes that the reading thread may not have seen; 0 while no thread reads. */
    private final AtomicInteger changes = new AtomicInteger(1);

    private volatile boolean stopped;
    private volatile long deliveredVersion;

    /** The mark of the excerpt that was delivered. No record tells of a new cut of enrollments. */
    private @Nullable Resource deliveredMark = markOf(newest.get());

    Reader(PolicyWatcher watcher, long deliveredVersion) {
      this.watcher = watcher;
      this.deliveredVersion = deliveredVersion;
    }

    void onChange() {
      if (changes.getAndIncrement() == 0) {
        drainChanges();
      }
    }

    /** Runs only on the thread that made {@link #changes} positive. */
    private void drainChanges() {
      int seen;
      do {
        seen = changes.get();
        while (!stopped && readNext(newest.get())) {}
      } while (!changes.compareAndSet(seen, 0));
    }

    /** Returns false if the watcher is up to date. */
    private boolean readNext(PolicyImage image) {
      if (image.snapshot().version() <= deliveredVersion) {
        return image.snapshot().version() == deliveredVersion && deliverNewCut(image);
      }
      Optional<PolicyRecord> next = image.recordAfter(deliveredVersion);
      if (next.isPresent() && notifyWatcher(() -> watcher.onRecord(next.get()))) {
        deliveredVersion = next.get().version();
      } else {
        deliveredMark = markOf(image);
        notifyWatcher(() -> watcher.onSnapshot(image.snapshot()));
        deliveredVersion = image.snapshot().version();
      }
      return true;
    }

    @SuppressWarnings("ReferenceEquality") // Each image brings its own instance of the mark.
    private boolean deliverNewCut(PolicyImage image) {
      if (markOf(image) == deliveredMark) {
        return false;
      }
      deliveredMark = markOf(image);
      notifyWatcher(() -> watcher.onSnapshot(image.snapshot()));
      return true;
    }

    private static @Nullable Resource markOf(PolicyImage image) {
      return image.snapshot().resources().get(PolicySnapshot.FLEET);
    }

    /** Returns false if the watcher threw. */
    private boolean notifyWatcher(Runnable callback) {
      try {
        callback.run();
        return true;
      } catch (Throwable e) {
        log.error("{} failed at the change after policy version {}", watcher, deliveredVersion, e);
        return false;
      }
    }
  }
}
