// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static io.rhizome.node.jobs.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.journal.ItemsFile;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JournalReconcilerTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("night-1"), "lab", "digits", 0, 0, Duration.ofHours(1));
  private static final Duration WEEK = Duration.ofDays(7);
  private static final Duration SINCE_1970 = Duration.ofMillis(-TestNode.NOW);
  private static final byte[] LARGE = new byte[ItemResult.MAX_INLINE_BYTES + 1];
  private static final Digest DIGEST = Digest.sha256(LARGE);

  private final List<TestNode> nodes = new ArrayList<>();
  private final TestNode.Nodes site = new TestNode.Nodes();
  @TempDir Path directory;

  @AfterEach
  void end() {
    nodes.forEach(TestNode::close);
  }

  /** A node whose model has a large answer to everything. */
  private TestNode node(String name, JobStore store) throws IOException {
    ItemRunner items = (job, item, tries) -> CompletableFuture.completedFuture(new Answered(LARGE));
    TestNode node = new TestNode(name, directory.resolve(name), store, site, items);
    nodes.add(node);
    return node;
  }

  /** A job of one item that is in that node's journal only. */
  private static Job sealed(TestNode node, long submittedMillis) throws IOException {
    try (ItemsFile items = node.journal.uploads().open(SPEC.id(), "lab")) {
      items.add(new byte[1]);
      JournalEntry entry =
          node.journal.uploads().complete(new Job(SPEC, 1, submittedMillis), items);
      node.journal.seal(entry);
      return entry.job();
    }
  }

  private static void run(TestNode node) {
    node.runner.start();
    await().until(() -> node.jobs.status(SPEC.id()).state() == JobStatus.State.DONE);
  }

  @Test
  void aJoiningNodeFetchesEarlierLargeResults() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    TestNode one = node("a", store);
    store.add(sealed(one, TestNode.NOW));
    run(one);
    TestNode two = node("b", store);
    store.present("a", "b");
    two.upkeep.once();
    site.cut.add("a");
    assertThat(two.jobs.results(SPEC.id(), 0, 1))
        .containsExactly(new ItemResult(0, ItemResult.Kind.ANSWER, LARGE));
  }

  @Test
  void retriesAFailedFetch() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode two = node("b", store);
    store.add(sealed(one, TestNode.NOW));
    sealed(two, TestNode.NOW);
    one.journal.answers().keep(SPEC.id(), DIGEST, LARGE);
    site.cut.add("a");
    two.upkeep.once();
    assertThat(two.journal.answers().has(SPEC.id(), DIGEST)).isFalse();
    site.cut.clear();
    two.upkeep.once();
    assertThat(two.journal.answers().has(SPEC.id(), DIGEST)).isTrue();
  }

  @Test
  void aNodeStoresLargeResultsBeforeItHasTheirJob() throws Exception {
    JobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode two = node("b", store);
    store.add(sealed(one, TestNode.NOW));
    run(one);
    assertThat(two.journal.entry(SPEC.id())).isEmpty();
    site.cut.add("a");
    assertThat(two.jobs.results(SPEC.id(), 0, 1)).hasSize(1);
  }

  @Test
  void mergesLargeResultsFromBothSidesOfAPartition() throws Exception {
    JobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode two = node("b", store);
    Job known = sealed(one, TestNode.NOW);
    store.add(known);
    sealed(two, TestNode.NOW - 1);
    two.journal.answers().keep(SPEC.id(), DIGEST, LARGE);
    two.upkeep.once();
    assertThat(two.journal.entry(SPEC.id()).orElseThrow().job()).isEqualTo(known);
    assertThat(two.journal.answers().has(SPEC.id(), DIGEST)).isTrue();
    one.upkeep.once();
    assertThat(one.journal.answers().has(SPEC.id(), DIGEST)).isTrue();
  }

  @Test
  void aWrongOrJumpingClockDoesNotExpireAJobEarly() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    TestNode alone = node("a", store);
    store.add(sealed(alone, TestNode.NOW));
    alone.jobs.cancel(SPEC.id());
    for (Duration ahead : List.of(Duration.ofMinutes(59), WEEK, WEEK.negated(), SINCE_1970)) {
      alone.setClockAhead(ahead);
      alone.upkeep.once();
      alone = node("a", store);
      alone.setClockAhead(ahead);
      alone.upkeep.once();
      alone.pass(Duration.ofMinutes(10));
      alone.upkeep.once();
      assertThat(store.jobs()).as("%s ahead", ahead).hasSize(1);
      assertThat(alone.journal.entries()).hasSize(1);
    }
    alone.pass(Duration.ofMinutes(21));
    alone.upkeep.once();
    assertThat(store.jobs()).as("it had its hour").isEmpty();
    assertThat(alone.journal.entries()).isEmpty();
  }

  @Test
  void aSiteWhoseClocksAreAheadKeepsAJobWhoseOnlyHolderIsAway() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    store.add(new Job(SPEC, 1, TestNode.NOW));
    TestNode one = node("a", store);
    one.setClockAhead(WEEK);
    one.upkeep.once();
    one.pass(Duration.ofMinutes(59));
    one.upkeep.once();
    assertThat(store.jobs()).hasSize(1);

    one.pass(Duration.ofMinutes(2));
    one.upkeep.once();
    assertThat(store.jobs()).as("it had its hour").isEmpty();
  }

  @Test
  void aJobAcceptedIn1970SurvivesTheClockCorrection() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode two = node("b", store);
    Job job = sealed(one, 60_000);
    store.add(job);
    two.upkeep.once();
    one.upkeep.once();
    assertThat(store.jobs()).hasSize(1);
    assertThat(two.journal.entries()).extracting(JournalEntry::job).containsExactly(job);
  }

  @Test
  void aReturningNodeDoesNotReviveAnExpiredJob() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode away = node("b", store);
    store.add(sealed(one, TestNode.NOW));
    away.upkeep.once();
    one.jobs.cancel(SPEC.id());
    one.upkeep.once();
    one.pass(Duration.ofMinutes(61));
    one.upkeep.once();
    assertThat(store.jobs()).isEmpty();
    away.setClockAhead(Duration.ofMinutes(61));
    away.upkeep.once();
    away.pass(Duration.ofNanos(JournalReconciler.REGISTRATION_GRACE_NANOS));
    away.upkeep.once();
    assertThat(store.jobs()).isEmpty();
    assertThat(away.jobs.list()).isEmpty();
    away.pass(SPEC.expires());
    away.upkeep.once();
    assertThat(away.journal.entries()).isEmpty();
  }

  @Test
  void aJobExpiresOnlyItsWholeLifetimeAfterItsEnd() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    TestNode one = node("a", store);
    store.add(sealed(one, TestNode.NOW));
    one.pass(WEEK);
    one.upkeep.once();
    assertThat(one.jobs.status(SPEC.id()).expiresMillis()).isZero();

    one = node("a", store);
    one.pass(WEEK);
    one.upkeep.once();
    run(one);
    one.runner.close();
    one.pass(Duration.ofMinutes(1));
    one.upkeep.once();
    one.pass(Duration.ofMinutes(59));
    one.upkeep.once();
    assertThat(one.jobs.results(SPEC.id(), 0, 1)).hasSize(1);
    assertThat(one.jobs.status(SPEC.id()).expiresMillis()).isPositive();

    one = node("a", store);
    one.upkeep.once();
    one.pass(Duration.ofMinutes(2));
    one.upkeep.once();
    assertThat(store.jobs()).isEmpty();
  }

  @Test
  void aNodeThatMissedARetryDoesNotDeleteTheJob() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode two = node("b", store);
    store.add(sealed(one, TestNode.NOW));
    two.upkeep.once();
    one.jobs.cancel(SPEC.id());
    one.upkeep.once();
    two.upkeep.once();

    one.jobs.retry(SPEC.id());
    for (TestNode node : List.of(one, two)) {
      node.pass(WEEK);
      node.upkeep.once();
      assertThat(store.jobs()).hasSize(1);
      assertThat(node.journal.entries()).hasSize(1);
    }
  }

  @Test
  void aRunningJobOutlastsTheStampOfAnEarlierRelease() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    TestNode one = node("a", store);
    store.add(sealed(one, TestNode.NOW));
    one.pass(WEEK);
    one.upkeep.once();
    Files.setLastModifiedTime(directory.resolve("a/jobs/night-1"), FileTime.fromMillis(0));

    TestNode upgraded = node("a", store);
    upgraded.upkeep.once();
    upgraded.upkeep.once();

    assertThat(upgraded.journal.entries()).hasSize(1);
  }

  @Test
  void aJobOfAnEarlierReleaseIsKeptWhileTheStoreIsAway() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    TestNode one = node("a", store);
    store.add(sealed(one, TestNode.NOW));
    one.pass(WEEK);
    one.journal.saveTime();
    Files.setLastModifiedTime(directory.resolve("a/jobs/night-1"), FileTime.fromMillis(0));

    assertThat(restartWithoutStore(store).journal.entries()).hasSize(1);
    assertThat(restartWithoutStore(store).journal.entries()).hasSize(1);
  }

  @Test
  void anEndedJobExpiresAfterARestartWhileTheStoreIsAway() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a");
    TestNode one = node("a", store);
    store.add(sealed(one, TestNode.NOW));
    one.jobs.cancel(SPEC.id());
    one.upkeep.once();
    one.pass(Duration.ofMinutes(2));
    one.upkeep.once();

    assertThat(restartWithoutStore(store).journal.entries()).isEmpty();
  }

  private TestNode restartWithoutStore(JobStore store) throws IOException {
    TestNode node = node("a", store);
    node.open = false;
    node.pass(Duration.ofHours(2));
    assertThatThrownBy(node.upkeep::once).isInstanceOf(JobException.class);
    return node;
  }

  @Test
  void aJobThatRunsBeyondItsLifetimeReturnsToALostStore() throws Exception {
    MemoryJobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    node("b", store);
    Job job = sealed(one, TestNode.NOW - WEEK.toMillis());
    store.add(job);
    one.upkeep.once();
    store.remove(job);

    one.upkeep.once();
    one.pass(Duration.ofNanos(JournalReconciler.REGISTRATION_GRACE_NANOS));
    one.upkeep.once();

    assertThat(store.jobs()).hasSize(1);
  }

  @Test
  void cleansUpWhileTheStoreIsClosed() throws Exception {
    TestNode one = node("a", new MemoryJobStore("a"));
    one.jobs.cancel(sealed(one, TestNode.NOW).id());
    one.upkeep.once();
    JobId broken = new JobId("broken");
    try (ItemsFile items = one.journal.uploads().open(broken, "lab")) {
      items.add(new byte[1]);
    }
    one.open = false;
    assertThatThrownBy(one.upkeep::once).isInstanceOf(JobException.class);
    one.pass(Duration.ofHours(2));
    assertThatThrownBy(one.upkeep::once).isInstanceOf(JobException.class);
    assertThat(one.journal.entries()).isEmpty();
    assertThat(one.journal.uploads().itemCount(broken, "lab")).isZero();
  }

  /** Restarts a node over an empty store, and returns that store once the journal has filled it. */
  private JobStore rebuildFrom(String name) throws Exception {
    JobStore empty = new MemoryJobStore(name);
    TestNode node = node(name, empty);
    node.upkeep.once();
    node.pass(Duration.ofNanos(JournalReconciler.REGISTRATION_GRACE_NANOS));
    node.upkeep.once();
    return empty;
  }

  @Test
  void aCancellationAndARetryOutlastTheStoreAtEveryNode() throws Exception {
    JobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store);
    TestNode two = node("b", store);
    Job job = sealed(one, TestNode.NOW);
    one.jobs.cancel(job.id());
    two.upkeep.once();
    for (String name : List.of("a", "b")) {
      assertThat(rebuildFrom(name).jobs()).containsExactly(new JobStore.Entry(job, true, 0));
    }

    one.jobs.retry(job.id());
    JobStore rebuilt = rebuildFrom("a");
    node("b", rebuilt).upkeep.once();
    assertThat(rebuilt.jobs())
        .as("b missed the retry")
        .containsExactly(new JobStore.Entry(job, false, 1));
  }

  @Test
  void cancelsAJobAgainThatAnEarlierReleaseAddedToANewStore() throws Exception {
    TestNode one = node("a", new MemoryJobStore("a"));
    Job job = sealed(one, TestNode.NOW);
    one.jobs.cancel(job.id());
    JobStore rebuilt = new MemoryJobStore("a");
    rebuilt.add(job);

    node("a", rebuilt).upkeep.once();

    assertThat(rebuilt.jobs()).containsExactly(new JobStore.Entry(job, true, 0));
  }

  @Test
  void journalsACancellationFromAClosedStoreOnceTheDiskTakesIt() throws Exception {
    TestNode one = node("a", new MemoryJobStore("a"));
    Job job = sealed(one, TestNode.NOW);
    Path obstacle = Files.createFile(directory.resolve("a/cancelled"));
    assertThat(one.jobs.cancel(job.id()).state()).isEqualTo(JobStatus.State.CANCELLED);
    one.closeStore();

    Files.delete(obstacle);
    one.upkeep.once();

    assertThat(rebuildFrom("a").jobs()).containsExactly(new JobStore.Entry(job, true, 0));
  }

  @Test
  void aCancellationExpiresWithItsJob() throws Exception {
    TestNode one = node("a", new MemoryJobStore("a"));
    one.jobs.cancel(sealed(one, TestNode.NOW).id());
    one.upkeep.once();
    one.pass(WEEK);
    one.upkeep.once();
    assertThat(directory.resolve("a/cancelled")).isEmptyDirectory();
  }
}
