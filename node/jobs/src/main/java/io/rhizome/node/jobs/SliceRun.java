// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.node.jobs.ItemRunner.Answered;
import io.rhizome.node.jobs.ItemRunner.Failed;
import io.rhizome.node.jobs.ItemRunner.Later;
import io.rhizome.node.jobs.ItemRunner.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One claimed slice: runs its items, keeps what comes of them, and says that it is done, or gives
 * it back. Its items run together, but a few at first, and each other when one has ended or a
 * moment later: an interactive request should not find all of them before it at every event loop.
 * Large ones run one after the other, as memory is short.
 *
 * <p>Where nodes ended again and again while they ran a slice, its items run one by one, and the
 * one that they ended at fails. One thread.
 */
final class SliceRun {
  private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int TRIES = 3;
  private static final int AT_ONCE = 2;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Claims that ended with their nodes until items run one by one, and until one fails. */
  static final int CAREFUL_CLAIMS = 3;

  static final int MOST_CLAIMS = 5;

  private final JobContext parts;
  private final ItemRunner runner;
  private final ItemMemory memory;
  private final JobStore store;
  private final JournalEntry entry;
  private final Slice slice;
  private final boolean careful;
  private final SortedMap<Integer, ItemResult> results = new TreeMap<>();
  private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();

  private SliceState state;
  private long renewedNanos = System.nanoTime();
  private int open;
  private int taken;
  private String later = "";

  private record Ended(int item, int share, @Nullable Outcome outcome, @Nullable Throwable broke) {}

  SliceRun(
      JobContext parts,
      ItemRunner runner,
      ItemMemory memory,
      JobStore store,
      ClaimQueue.Claim claim) {
    this.parts = parts;
    this.runner = runner;
    this.memory = memory;
    this.store = store;
    this.entry = claim.entry();
    this.slice = claim.slice();
    this.state = claim.state();
    this.careful = state.attempts() > CAREFUL_CLAIMS;
  }

  /** Returns why some of its items must wait; empty where each has a result. */
  Optional<String> run() throws JobException, IOException, InterruptedException {
    try {
      return runAll();
    } finally {
      memory.give(taken);
    }
  }

  private Optional<String> runAll() throws JobException, IOException, InterruptedException {
    if (state.attempts() > 1 || state.beat() > 1) {
      store.results(slice).forEach(result -> results.put(result.item(), result));
    }
    if (state.attempts() > MOST_CLAIMS) {
      failFirst();
    }
    for (int i = 0; i < TRIES && !isDone(); i++) {
      attempt(i);
    }
    if (!results.isEmpty()) {
      // What another began may not be on all copies.
      store.keep(slice, List.copyOf(results.values()));
    }
    if (!isDone()) {
      var unused = release();
      return Optional.of(later);
    }
    int failed = (int) results.values().stream().filter(ItemResult::failed).count();
    if (store.change(slice, SliceChange.finish(state, failed)).isEmpty()
        && store.job(slice.job()).isEmpty()) {
      // It expired meanwhile: what was kept is not for the next job of that id.
      store.remove(entry.job());
    }
    return Optional.empty();
  }

  private boolean isDone() {
    return results.size() == slice.count();
  }

  /** Gives it back; false where another has it. */
  boolean release() throws JobException {
    return store.change(slice, SliceChange.release(state)).isPresent();
  }

  private void failFirst() throws JobException {
    int item = slice.first();
    while (results.containsKey(item)) {
      item++;
    }
    if (item < slice.first() + slice.count()) {
      keepNow(
          ItemResult.error(
              item, "%d nodes ended while they ran it".formatted(state.attempts() - 1)));
    }
  }

  private void keepNow(ItemResult result) throws JobException {
    results.put(result.item(), result);
    store.keep(slice, List.of(result));
  }

  private void attempt(int tries) throws JobException, IOException, InterruptedException {
    try (SliceItems items = parts.journal().items(entry, slice.number())) {
      for (int item = slice.first(); item < slice.first() + slice.count(); item++) {
        byte[] request = items.next();
        if (!results.containsKey(item)) {
          begin(item, request, tries);
        }
      }
    }
    while (open > 0) {
      settle(Long.MAX_VALUE);
    }
  }

  private void begin(int item, byte[] request, int tries)
      throws JobException, IOException, InterruptedException {
    int share = memory.share(slice.job(), request.length);
    while ((careful && open > 0) || !memory.take(share, open > 0 ? 0 : untilRenewal())) {
      if (open > 0) {
        settle(Long.MAX_VALUE);
      }
    }
    taken += share;
    if (open >= AT_ONCE) {
      settle(PAUSE_NANOS);
    }
    open++;
    var unused =
        runner
            .run(entry.job(), request, tries)
            .whenComplete((outcome, broke) -> ended.add(new Ended(item, share, outcome, broke)));
  }

  /** Takes in what came of an item, if one ends within that time. */
  private void settle(long nanos) throws JobException, IOException, InterruptedException {
    long begun = System.nanoTime();
    Ended next = null;
    while (next == null && System.nanoTime() - begun < nanos) {
      next = ended.poll(Math.min(nanos, untilRenewal()), TimeUnit.NANOSECONDS);
    }
    if (next != null) {
      open--;
      take(next);
      taken -= next.share();
      memory.give(next.share());
    }
  }

  /** How long nothing has to be said of the claim; says that it goes on where it is time. */
  private long untilRenewal() throws JobException {
    long left = RENEW_NANOS - (System.nanoTime() - renewedNanos);
    if (left > 0) {
      return left;
    }
    renew();
    return RENEW_NANOS;
  }

  private void renew() throws JobException {
    state =
        store
            .change(slice, SliceChange.renew(state))
            .orElseThrow(
                () ->
                    new JobException(
                        JobException.Code.CONFLICT, "another node took " + slice + " over"));
    renewedNanos = System.nanoTime();
  }

  private void take(Ended end) throws JobException, IOException {
    Outcome outcome = end.outcome();
    if (outcome == null) {
      throw new IllegalStateException("an item's run broke", end.broke());
    }
    if (outcome instanceof Later wait) {
      later = wait.why();
      return;
    }
    ItemResult result;
    if (outcome instanceof Answered answered) {
      memory.onAnswer(slice.job(), answered.answer().length);
      result = parts.answers().kept(store, entry.job(), end.item(), answered.answer());
    } else {
      memory.onAnswer(slice.job(), 0);
      result = ItemResult.error(end.item(), ((Failed) outcome).why());
    }
    if (careful) {
      keepNow(result);
    } else {
      results.put(end.item(), result);
    }
  }
}
