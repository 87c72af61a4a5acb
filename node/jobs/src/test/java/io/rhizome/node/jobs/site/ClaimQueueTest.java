// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.ItemsFile;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the choice of slices, in virtual time. */
final class ClaimQueueTest {
  private static final String WHY = "its window is shut";
  private static final int LARGE = 100_000;

  @TempDir Path directory;
  private final MemoryJobStore store = new MemoryJobStore("a");
  private final Set<JobId> held = new TreeSet<>();
  private long nanos;
  private Journal journal;
  private ClaimQueue claims;

  @BeforeEach
  void open() throws Exception {
    journal = Journal.open(directory, 1 << 30, System::nanoTime, warning -> {});
    claims = claims();
  }

  private ClaimQueue claims() {
    return new ClaimQueue(
        "a",
        new OpenJobs(journal),
        job -> held.contains(job.id()) ? Optional.of(WHY) : Optional.empty(),
        Market.NONE,
        TimeUnit.SECONDS.toNanos(20));
  }

  private Job job(String name, int priority, int items) throws IOException, JobException {
    Job job = here(name, priority, items);
    var _ = store.add(job);
    return job;
  }

  /** A job that the store does not know. */
  private Job here(String name, int priority, int items) throws IOException {
    JobId id = new JobId(name);
    JobSpec spec = new JobSpec(id, "", "digits", 0, priority, Duration.ofDays(7));
    try (ItemsFile file = journal.uploads().open(id, "")) {
      for (int i = 0; i < items; i++) {
        file.add(new byte[] {1});
      }
      JournalEntry entry = journal.uploads().complete(new Job(spec, items, 7), file);
      journal.seal(entry);
      return entry.job();
    }
  }

  /** Returns the slice that is claimed one second later. */
  private Optional<Slice> next() throws JobException {
    nanos += TimeUnit.SECONDS.toNanos(1);
    return atOnce();
  }

  /** Claims the next slice and finishes it with the given number of failures. */
  private ClaimQueue.Claim finished(int failed) throws JobException {
    ClaimQueue.Claim claim = claims.next(nanos, store).orElseThrow();
    assertThat(store.change(claim.slice(), SliceChange.finish(claim.state(), failed))).isPresent();
    claims.onEnd(claim.slice());
    return claim;
  }

  private Optional<Slice> atOnce() throws JobException {
    return claims.next(nanos, store).map(ClaimQueue.Claim::slice);
  }

  @Test
  void theMostUrgentJobIsClaimedFirst() throws Exception {
    Job later = job("a", 0, 1);
    Job first = job("b", 5, 1);

    assertThat(next()).contains(first.slice(0));
    assertThat(next()).contains(later.slice(0));
    assertThat(next()).isEmpty();
  }

  @Test
  void aJobQueuesBehindOneOnTheSameWorkersAndFollowsWithoutAPause() throws Exception {
    Job first = job("a", 5, 2 * 16);
    assertThat(next()).contains(first.slice(0));
    ClaimQueue.Claim second = claims.next(nanos, store).orElseThrow();
    Job later = job("b", 0, 1);

    assertThat(next()).isEmpty();
    assertThat(claims.waiting(later)).containsExactly("other jobs use the workers of its model");
    assertThat(store.change(second.slice(), SliceChange.finish(second.state(), 0))).isPresent();
    claims.onEnd(second.slice());
    assertThat(atOnce()).contains(later.slice(0));
  }

  @Test
  void claimsNothingUntilTheStartConditionsHold() throws Exception {
    Job urgent = job("a", 5, 1);
    Job other = job("b", 0, 1);
    held.add(urgent.id());

    assertThat(next()).contains(other.slice(0));
    assertThat(next()).isEmpty();
    assertThat(claims.waiting(urgent)).containsExactly(WHY);
    assertThat(claims.waiting(other)).isEmpty();

    held.clear();
    assertThat(claims.waiting(urgent)).isEmpty();
    assertThat(next()).contains(urgent.slice(0));
  }

  @Test
  void startConditionsAlsoApplyToQueuedCandidates() throws Exception {
    Job job = job("a", 0, 3 * 16);

    assertThat(next()).contains(job.slice(0));
    held.add(job.id());
    assertThat(atOnce()).isEmpty();
    assertThat(next()).isEmpty();
    assertThat(store.slices(job).get(0).phase()).isEqualTo(SliceState.Phase.CLAIMED);
    held.clear();
    assertThat(next()).contains(job.slice(1));
    claims.onEnd(job.slice(0));
    assertThat(atOnce()).contains(job.slice(2));
  }

  @Test
  void reclaimsOwnSlicesAtOnceAfterACrash() throws Exception {
    Job job = job("a", 0, 1);
    assertThat(next()).contains(job.slice(0));
    assertThat(next()).as("it works on that").isEmpty();

    claims = claims();
    assertThat(atOnce()).contains(job.slice(0));
    assertThat(store.slices(job).get(0).attempts()).isEqualTo(2);
  }

  @Test
  void reclaimsAnAbandonedSlice() throws Exception {
    Job job = job("a", 0, 1);
    assertThat(next()).contains(job.slice(0));
    claims.onEnd(job.slice(0));
    assertThat(next()).contains(job.slice(0));
  }

  @Test
  void reclaimsASliceAfterALostClaimResponse() throws Exception {
    Job job = job("a", 0, 1);
    store.breakAfterChange();
    assertThatThrownBy(this::next).isInstanceOf(JobException.class);
    assertThat(store.slices(job).get(0).phase()).isEqualTo(SliceState.Phase.CLAIMED);
    assertThat(next()).contains(job.slice(0));
  }

  @Test
  void reportsBothBackoffAndUnmetConditions() throws Exception {
    Job job = job("a", 0, 1);
    claims.onLater(job.id(), "nobody holds digits", nanos);
    assertThat(claims.waiting(job)).containsExactly("nobody holds digits");
    held.add(job.id());
    assertThat(claims.waiting(job)).containsExactly(WHY, "nobody holds digits");
    held.clear();
    claims.onDone(job.id());
    assertThat(claims.waiting(job)).isEmpty();
  }

  @Test
  void claimsANewJobBeforeTheNextListing() throws Exception {
    Job first = job("a", 0, 1);
    assertThat(next()).contains(first.slice(0));
    store.keepList();
    Job second = job("b", 0, 1);
    nanos += TimeUnit.MILLISECONDS.toNanos(60);

    assertThat(atOnce()).contains(second.slice(0));
  }

  @Test
  void claimsAJobStoredLateBeforeTheNextListing() throws Exception {
    Job job = here("a", 0, 1);
    store.keepList();
    assertThat(next()).isEmpty();
    nanos += TimeUnit.MILLISECONDS.toNanos(210);
    assertThat(atOnce()).isEmpty();
    assertThat(store.add(job)).isTrue();
    nanos += TimeUnit.MILLISECONDS.toNanos(210);

    assertThat(atOnce()).contains(job.slice(0));
  }

  @Test
  void skipsAJobRemovedFromTheJournal() throws Exception {
    Job first = job("a", 0, 1);
    Job second = job("b", 0, 1);
    assertThat(next()).contains(first.slice(0));
    store.keepList();
    journal.remove(second.id());
    claims.retain(Set.of(first.id()));
    nanos += TimeUnit.MILLISECONDS.toNanos(210);

    assertThat(atOnce()).isEmpty();
  }

  @Test
  void claimsAFinishedJobAgainAfterARetry() throws Exception {
    Job job = job("a", 0, 1);
    ClaimQueue.Claim claim = finished(1);
    assertThat(next()).isEmpty();
    SliceState done = store.slices(job).get(0);
    assertThat(store.change(claim.slice(), SliceChange.retry(done))).isPresent();
    assertThat(next()).isEmpty();

    store.cancel(job, false);
    assertThat(next()).contains(job.slice(0));
  }

  @Test
  void reclaimsFinishedSlicesThatARestartedStoreLost() throws Exception {
    Job job = job("a", 0, 1);
    var _ = finished(0);
    assertThat(next()).isEmpty();

    store.beginAnew();
    assertThat(next()).contains(job.slice(0));
  }

  @Test
  void aSlowReadOfALargeJobServesManyClaims() throws Exception {
    var _ = job("a", 0, LARGE);
    for (int number = 0; number < 10; number++) {
      assertThat(finished(0).slice().number()).isEqualTo(number);
      nanos += TimeUnit.SECONDS.toNanos(2);
    }
    assertThat(store.sliceReads()).isEqualTo(1);
  }

  @Test
  void aFastNodeTakesTheShareOfASlowOneWithFewReadsAndNoPause() throws Exception {
    store.setBaseline(new TreeSet<>(List.of("a", "b")));
    Job job = job("a", 0, LARGE);
    Set<Slice> done = new HashSet<>();
    for (int i = 0; i < job.slices(); i++) {
      done.add(finished(0).slice());
      nanos += TimeUnit.MILLISECONDS.toNanos(2);
    }
    assertThat(done).hasSize(job.slices());
    assertThat(store.sliceReads()).isLessThanOrEqualTo(4);
    assertThat(next()).isEmpty();
  }

  @Test
  void aLargeJobYieldsToAnUrgentOneAndToItsCancellationWithinASecond() throws Exception {
    Job large = job("a", 0, LARGE);
    assertThat(finished(0).slice()).isEqualTo(large.slice(0));
    Job urgent = job("b", 5, 1);
    assertThat(next()).contains(urgent.slice(0));
    store.cancel(large, true);
    assertThat(next()).isEmpty();
  }

  @Test
  void aLargeJobIsReadAgainWhenANodeLeaves() throws Exception {
    store.setBaseline(new TreeSet<>(List.of("a", "b")));
    Job job = job("a", 0, LARGE);
    assertThat(store.change(job.slice(0), SliceChange.claim("b", SliceState.NEW))).isPresent();
    assertThat(finished(0).slice().number()).isPositive();
    store.present("a");
    assertThat(next()).contains(job.slice(0));
  }

  @Test
  void slicesThatOthersTookSinceTheReadCauseNoPause() throws Exception {
    Job job = job("a", 0, LARGE);
    assertThat(finished(0).slice()).isEqualTo(job.slice(0));
    for (int number = 1; number < 2_000; number++) {
      assertThat(store.change(job.slice(number), SliceChange.claim("@cloud", SliceState.NEW)))
          .isPresent();
    }
    assertThat(atOnce()).contains(job.slice(2_000));
    assertThat(store.sliceReads()).isEqualTo(1);
  }

  @Test
  void anAbandonedSliceOfALargeJobIsReclaimedWithinAMinute() throws Exception {
    Job job = job("a", 0, LARGE);
    assertThat(next()).contains(job.slice(0));
    claims.onEnd(job.slice(0));
    nanos += TimeUnit.MINUTES.toNanos(1);
    assertThat(atOnce()).contains(job.slice(0));
  }

  @Test
  void aLargeJobThatWaitsForAnotherSiteIsNotReadAtEachScan() throws Exception {
    Job job = job("a", 0, LARGE);
    for (int number = 0; number < job.slices(); number++) {
      assertThat(store.change(job.slice(number), SliceChange.claim("@cloud", SliceState.NEW)))
          .isPresent();
    }
    for (int i = 0; i < 5; i++) {
      assertThat(next()).isEmpty();
    }
    assertThat(store.sliceReads()).isEqualTo(1);
    assertThat(store.change(job.slice(7), SliceChange.release(store.slices(job).get(7))))
        .isPresent();
    nanos += TimeUnit.SECONDS.toNanos(15);
    assertThat(atOnce()).contains(job.slice(7));
  }
}
