// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobVectors;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.journal.SliceItems;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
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
 * Runs the items of one claimed slice, stores their results, and finishes or releases the slice.
 * Items run concurrently but start gradually, so that they do not delay interactive requests on the
 * event loops. Large items run one at a time to bound memory.
 *
 * <p>If nodes crashed repeatedly while running the slice, its items run one by one, and the item
 * that causes the crashes fails. An item also fails after an engine has failed on it {@value
 * #MAX_FAULTS} times, unless the engine seems to fail on everything (see {@link ItemFaults}). Its
 * last attempt runs alone, so that an item that crashes the engine does not fail the items beside
 * it. Not thread-safe.
 */
final class SliceRun {
  private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int TRIES = 3;
  private static final int MAX_ITEMS_IN_FLIGHT = 2;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** The numbers of lost claims after which items run one by one, and after which one fails. */
  static final int ONE_BY_ONE_CLAIMS = 3;

  static final int MAX_CLAIMS = 5;

  static final int MAX_FAULTS = 3;

  /** The pause after an attempt with a fault, in which the engine may recover. */
  private static final long FAULT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final JobContext context;
  private final ItemRunner runner;
  private final ItemMemory memory;
  private final ItemFaults faults;
  private final JobStore store;
  private final JournalEntry entry;
  private final Slice slice;
  private final JobVectors vectors;
  private final boolean oneByOne;
  private final SortedMap<Integer, ItemResult> results = new TreeMap<>();
  private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();

  private SliceState state;
  private long renewedNanos = System.nanoTime();
  private int inFlight;
  private int reservedKib;
  private String retryReason = "";
  private long pauseNanos;
  private Bill bill = Bill.NONE;

  private record Ended(
      int item, int bytes, int share, @Nullable Outcome outcome, @Nullable Throwable failure) {}

  SliceRun(
      JobContext context,
      ItemRunner runner,
      ItemMemory memory,
      ItemFaults faults,
      JobStore store,
      ClaimQueue.Claim claim) {
    this.context = context;
    this.runner = runner;
    this.memory = memory;
    this.faults = faults;
    this.store = store;
    this.entry = claim.entry();
    this.slice = claim.slice();
    this.vectors = context.answers().vectorsOf(store, entry.job());
    this.state = claim.state();
    this.oneByOne = state.attempts() > ONE_BY_ONE_CLAIMS;
  }

  /** Runs the slice. Returns why some items must wait, or empty if all have a result. */
  Optional<String> run() throws JobException, IOException, InterruptedException {
    try {
      return runAll();
    } finally {
      memory.release(reservedKib);
    }
  }

  private Optional<String> runAll() throws JobException, IOException, InterruptedException {
    if (state.attempts() > 1 || state.beat() > 1) {
      store.results(slice).forEach(result -> results.put(result.item(), result));
    }
    if (state.attempts() > MAX_CLAIMS) {
      failFirst();
    }
    for (int i = 0; i < TRIES && !isDone(); i++) {
      awaitOutcome(pauseNanos);
      pauseNanos = 0;
      attempt(i);
    }
    context.billing().add(store, entry.job(), bill);
    if (!results.isEmpty()) {
      // Also rewrite the previous owner's results, which may be missing on some replicas.
      store.storeResults(slice, List.copyOf(results.values()));
    }
    if (!isDone()) {
      var unused = release();
      return Optional.of(retryReason);
    }
    int failed = (int) results.values().stream().filter(ItemResult::failed).count();
    if (store.change(slice, SliceChange.finish(state, failed)).isEmpty()
        && store.job(slice.job()).isEmpty()) {
      // The job expired meanwhile. A later job with the same id must not inherit these results.
      store.remove(entry.job());
    }
    return Optional.empty();
  }

  private boolean isDone() {
    return results.size() == slice.count();
  }

  /** Releases the claim. Returns false if another node has taken it. */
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
              item, "%d nodes stopped while running this item".formatted(state.attempts() - 1)));
    }
  }

  private void keepNow(ItemResult result) throws JobException {
    results.put(result.item(), result);
    store.storeResults(slice, List.of(result));
  }

  private void attempt(int tries) throws JobException, IOException, InterruptedException {
    try (SliceItems items = context.journal().items(entry, slice.number())) {
      for (int item = slice.first(); item < slice.first() + slice.count(); item++) {
        byte[] request = items.next();
        if (!results.containsKey(item)) {
          startItem(item, request, tries);
        }
      }
    }
    while (inFlight > 0) {
      awaitOutcome(Long.MAX_VALUE);
    }
  }

  private void startItem(int item, byte[] request, int tries)
      throws JobException, IOException, InterruptedException {
    boolean alone = faults.count(entry.job(), item) >= MAX_FAULTS - 1;
    int share = alone ? ItemMemory.MAX_KIB : memory.share(slice.job(), request.length);
    while ((oneByOne && inFlight > 0)
        || !memory.acquire(share, inFlight > 0 ? 0 : untilRenewal())) {
      if (inFlight > 0) {
        awaitOutcome(Long.MAX_VALUE);
      }
    }
    reservedKib += share;
    if (inFlight >= MAX_ITEMS_IN_FLIGHT) {
      awaitOutcome(PAUSE_NANOS);
    }
    inFlight++;
    var unused =
        runner
            .run(entry.job(), request, tries)
            .whenComplete(
                (outcome, failure) ->
                    ended.add(new Ended(item, request.length, share, outcome, failure)));
  }

  /** Waits up to the given time for an item to finish, and records its outcome. */
  private void awaitOutcome(long nanos) throws JobException, IOException, InterruptedException {
    long begun = System.nanoTime();
    Ended next = null;
    while (next == null && System.nanoTime() - begun < nanos) {
      next = ended.poll(Math.min(nanos, untilRenewal()), TimeUnit.NANOSECONDS);
    }
    if (next != null) {
      inFlight--;
      recordOutcome(next);
      reservedKib -= next.share();
      memory.release(next.share());
    }
  }

  /** Renews the claim if that is due, and returns the time until the next renewal. */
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

  private void recordOutcome(Ended end) throws JobException, IOException {
    Outcome outcome = end.outcome();
    if (outcome == null) {
      throw new IllegalStateException("the item runner failed unexpectedly", end.failure());
    }
    if (outcome instanceof Later wait) {
      retryReason = wait.why();
      return;
    }
    if (outcome instanceof Faulted fault) {
      long nowNanos = System.nanoTime();
      int count = faults.add(entry.job(), end.item(), nowNanos);
      if (count < MAX_FAULTS
          || (fault.mayPass() && !faults.blamesItem(entry.job(), end.item(), nowNanos))) {
        retryReason = fault.why();
        pauseNanos = FAULT_PAUSE_NANOS;
        return;
      }
      outcome = new Failed("an engine failed on this item " + count + " times: " + fault.why());
    }
    faults.forget(entry.job(), end.item());
    ItemResult result;
    if (outcome instanceof Answered answered) {
      faults.onAnswer(entry.job());
      if (context.market().meters(entry.job().spec())) {
        bill = bill.plus(context.billing().ofItem(answered, end.bytes()));
      }
      memory.onAnswer(slice.job(), answered.answer().length);
      result =
          context.answers().toResult(store, entry.job(), vectors, end.item(), answered.answer());
    } else {
      memory.onAnswer(slice.job(), 0);
      result = ItemResult.error(end.item(), ((Failed) outcome).why());
    }
    if (oneByOne) {
      keepNow(result);
    } else {
      results.put(end.item(), result);
    }
  }
}
