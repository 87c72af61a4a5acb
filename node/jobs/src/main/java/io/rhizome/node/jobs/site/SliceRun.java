// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobVectors;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.block.Block;
import io.rhizome.node.jobs.block.BlockPace;
import io.rhizome.node.jobs.block.CrashSearch;
import io.rhizome.node.jobs.block.ResultBuffer;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.journal.SliceItems;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the items of one claimed slice, stores their results, and finishes or releases the slice.
 * Each {@link Block} is one request. Those run concurrently but start gradually, so that they do
 * not delay interactive requests on the event loops. Large items run one at a time to bound memory.
 *
 * <p>A block that fails runs again in smaller parts, so only an item that runs alone can fail.
 *
 * <p>If nodes crashed repeatedly while running the slice, it runs in the steps of a {@link
 * CrashSearch}, and the item that causes the crashes fails. An item also fails after an engine has
 * failed on it {@value #MAX_FAULTS} times, unless the engine seems to fail on everything (see
 * {@link ItemFaults}). Its last attempt runs alone, so that an item that crashes the engine does
 * not fail the items beside it. Not thread-safe.
 */
final class SliceRun {
  private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int TRIES = 3;

  /** So many requests start without a pause. */
  private static final int MAX_UNPAUSED_REQUESTS = 2;

  /** An attempt has at most so many requests in flight, and ends once so many must wait. */
  private static final int MAX_REQUESTS = Job.MAX_SLICE_BLOCKS;

  /** Each further attempt has blocks of a sixteenth of the size, in case they timed out. */
  private static final int SHRINK_BITS = 4;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** The numbers of lost claims after which a slice runs in steps, and an item may fail. */
  static final int SEARCH_CLAIMS = 3;

  static final int MAX_CLAIMS = 5;

  static final int MAX_FAULTS = 3;

  /** The pause after an attempt with a fault, in which the engine may recover. */
  private static final long FAULT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final JobContext context;
  private final ItemRunner runner;
  private final ItemMemory memory;
  private final ItemFaults faults;
  private final BlockPace pace;
  private final JobStore store;
  private final JournalEntry entry;
  private final Slice slice;
  private final JobVectors vectors;
  private final boolean followsLoss;
  private final ResultBuffer results;

  /** The blocks that start next. */
  private final Deque<Block> ready = new ArrayDeque<>();

  private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();

  /** Null unless the slice runs in steps. */
  private @Nullable CrashSearch search;

  /** All items before this one have a result. */
  private int completeUntil;

  private SliceState state;
  private long renewedNanos = System.nanoTime();
  private int inFlight;

  /** The requests of this attempt that must be repeated later. */
  private int postponed;

  private int reservedKib;
  private String retryReason = "";
  private long pauseNanos;
  private Bill bill = Bill.NONE;

  private record Ended(
      Block block, int bytes, int share, @Nullable Outcome outcome, @Nullable Throwable failure) {}

  SliceRun(
      JobContext context,
      ItemRunner runner,
      ItemMemory memory,
      ItemFaults faults,
      BlockPace pace,
      JobStore store,
      ClaimQueue.Claim claim) {
    this.context = context;
    this.runner = runner;
    this.memory = memory;
    this.faults = faults;
    this.pace = pace;
    this.store = store;
    this.entry = claim.entry();
    this.slice = claim.slice();
    this.vectors = context.answers().vectorsOf(store, entry.job());
    this.results = context.answers().bufferOf(store, slice);
    this.state = claim.state();
    this.followsLoss = claim.followsLoss();
    this.completeUntil = slice.first();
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
      results.addStored(store.results(slice));
    }
    if (state.attempts() > SEARCH_CLAIMS) {
      int suspects = countSuspects();
      search = new CrashSearch(entry.job(), slice, suspects);
      if (state.attempts() > MAX_CLAIMS && followsLoss && suspects == 1) {
        failFirst();
      }
    }
    for (int i = 0; i < TRIES && !isDone(); i++) {
      awaitOutcome(pauseNanos);
      pauseNanos = 0;
      attempt(i);
    }
    context.billing().add(store, entry.job(), bill);
    List<ItemResult> all = results.toStore();
    if (!all.isEmpty()) {
      // Also rewrite the previous owner's results, which may be missing on some replicas.
      store.storeResults(slice, all);
    }
    if (!isDone()) {
      var _ = release();
      return Optional.of(retryReason);
    }
    int failed = (int) all.stream().filter(ItemResult::failed).count();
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

  /** Returns the first item without a result, or the slice's end. */
  private int firstMissing() {
    while (completeUntil < slice.first() + slice.count() && results.has(completeUntil)) {
      completeUntil++;
    }
    return completeUntil;
  }

  /** A job without blocks has steps of one item, and keeps the states that release 0.6 writes. */
  private boolean recordsSteps() {
    return entry.job().blockItems() > 1;
  }

  /** Returns the size of what earlier claims left of their last step. */
  private int countSuspects() {
    if (isDone()) {
      return 0;
    }
    return recordsSteps() ? Math.max(0, state.stepEnd() - firstMissing()) : 1;
  }

  private void failFirst() throws JobException, IOException {
    results.addError(
        firstMissing(), "%d nodes stopped while running this item".formatted(state.attempts() - 1));
    store.storeResults(slice, results.toStore());
  }

  private void attempt(int tries) throws JobException, IOException, InterruptedException {
    postponed = 0;
    try (SliceItems items = context.journal().items(entry, slice.number())) {
      Block open = null;
      int end = slice.first() + slice.count();
      int stepEnd = 0;
      for (int item = slice.first(); item < end && postponed < MAX_REQUESTS; item++) {
        byte[] request = items.next();
        if (results.has(item)) {
          continue;
        }
        if (search != null && item >= stepEnd) {
          start(open, tries);
          open = null;
          awaitAll(tries);
          if (firstMissing() < item) {
            // An item must wait. It would be blamed for a crash in a later step.
            return;
          }
          search.beginStep(item);
          stepEnd = search.stepEnd();
        }
        if (open == null || !open.tryAdd(item, request)) {
          start(open, tries);
          open = new Block(item, request);
        }
        if (open.isFull(pace.mostItems(entry.job()) >> (SHRINK_BITS * tries))) {
          start(open, tries);
          open = null;
        }
      }
      start(open, tries);
    }
    awaitAll(tries);
  }

  private void awaitAll(int tries) throws JobException, IOException, InterruptedException {
    while (inFlight > 0) {
      awaitOutcome(Long.MAX_VALUE);
      start(null, tries);
    }
  }

  /** Starts a block, if one is given, and the parts of those that have failed. */
  private void start(@Nullable Block block, int tries)
      throws JobException, IOException, InterruptedException {
    if (block != null) {
      ready.add(block);
    }
    while (!ready.isEmpty() && postponed < MAX_REQUESTS) {
      send(ready.remove(), tries);
    }
    ready.clear();
  }

  private void send(Block block, int tries) throws JobException, IOException, InterruptedException {
    byte[] request = block.request();
    CrashSearch recorded = recordsSteps() ? search : null;
    // A single suspect runs alone, so that it is not blamed for a crash that another slice causes.
    boolean alone =
        faults.count(entry.job(), block.item(0)) >= MAX_FAULTS - 1
            || (recorded != null && recorded.isStepOfOneItem());
    int share = alone ? ItemMemory.MAX_KIB : memory.share(slice.job(), request.length);
    while (inFlight >= MAX_REQUESTS || !memory.acquire(share, inFlight > 0 ? 0 : untilRenewal())) {
      if (inFlight > 0) {
        awaitOutcome(Long.MAX_VALUE);
      }
    }
    reservedKib += share;
    if (recorded != null && recorded.stepEnd() != state.stepEnd()) {
      renew(recorded.stepEnd());
    }
    if (inFlight >= MAX_UNPAUSED_REQUESTS) {
      awaitOutcome(PAUSE_NANOS);
    }
    inFlight++;
    int bytes = request.length;
    var _ =
        runner
            .run(entry.job(), request, tries)
            .whenComplete(
                (outcome, failure) -> ended.add(new Ended(block, bytes, share, outcome, failure)));
  }

  /** Waits up to the given time for a request to finish, and records its outcome. */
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
    renew(state.stepEnd());
    return RENEW_NANOS;
  }

  private void renew(int stepEnd) throws JobException {
    state =
        store
            .change(slice, SliceChange.renew(state, stepEnd))
            .orElseThrow(() ->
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
      postponed++;
      return;
    }
    if (outcome instanceof Answered answered) {
      recordAnswer(end, answered);
    } else if (end.block().size() > 1) {
      ready.addAll(end.block().parts());
    } else if (outcome instanceof Faulted fault) {
      recordFault(end.block().item(0), fault);
    } else {
      recordFailure(end.block().item(0), ((Failed) outcome).why());
    }
    if (search != null && firstMissing() >= search.stepEnd()) {
      store.storeResults(slice, results.toStore());
    }
  }

  private void recordFault(int item, Faulted fault) {
    long nowNanos = System.nanoTime();
    int count = faults.add(entry.job(), item, nowNanos);
    if (count < MAX_FAULTS
        || (fault.mayPass() && !faults.blamesItem(entry.job(), item, nowNanos))) {
      retryReason = fault.why();
      pauseNanos = FAULT_PAUSE_NANOS;
    } else {
      recordFailure(item, "an engine failed on this item " + count + " times: " + fault.why());
    }
  }

  private void recordFailure(int item, String why) {
    faults.forget(entry.job(), item);
    memory.onAnswer(slice.job(), 0);
    results.addError(item, why);
  }

  private void recordAnswer(Ended end, Answered answered) throws JobException, IOException {
    Job job = entry.job();
    Block block = end.block();
    Optional<List<byte[]>> answers = block.split(answered.answer());
    if (answers.isEmpty()) {
      pace.stopJoining(job);
      ready.addAll(block.singles());
      return;
    }
    faults.forget(job, block.item(0));
    faults.onAnswer(job);
    if (context.market().meters(job.spec())) {
      bill = bill.plus(context.billing().ofRequest(answered, block.size(), end.bytes()));
    }
    memory.onAnswer(job.id(), answered.answer().length);
    pace.onAnswer(job, block.size(), answered.answer());
    Optional<String> denialReason = vectors.checkResponse(answered.answer());
    for (int i = 0; i < block.size(); i++) {
      if (denialReason.isPresent()) {
        results.addError(block.item(i), denialReason.get());
      } else {
        results.addAnswer(block.item(i), answers.get().get(i));
      }
    }
  }
}
