// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.Patience;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which calls and events keep a store open, and which open a closed one. */
final class ClosedStoreTest {
  private static final JobId ID = new JobId("night");
  private static final JobSpec SPEC = new JobSpec(ID, "lab", "digits", 0, 0, Duration.ofHours(1));

  @TempDir Path directory;
  private final MemoryJobStore store = new MemoryJobStore("a");
  private TestNode node;

  @BeforeEach
  void startANode() throws IOException {
    node =
        new TestNode(
            "a",
            directory,
            store,
            new TestNode.Nodes(),
            (job, item, tries) -> new CompletableFuture<>());
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private Job submit() throws JobException {
    try (Jobs.Upload upload = node.jobs.upload(SPEC, 0)) {
      upload.add(new byte[] {1});
      Job job = upload.accept().job();
      node.awaitStored(ID);
      return job;
    }
  }

  private void finish(Job job) throws JobException {
    SliceState mine =
        store.change(job.slice(0), SliceChange.claim("a", SliceState.NEW)).orElseThrow();
    store.storeResults(job.slice(0), List.of(ItemResult.error(0, "no")));
    assertThat(store.change(job.slice(0), SliceChange.finish(mine, 1))).isPresent();
  }

  @Test
  void aWaitingJobIsWorkAndPollingAFinishedOneIsNot() throws Exception {
    Job job = submit();
    node.upkeep.once();
    assertThat(node.idle).isFalse();

    finish(job);
    node.upkeep.once();
    assertThat(node.jobs.list()).containsExactly(node.jobs.status(ID));

    assertThat(node.idle).isTrue();
  }

  @Test
  void aCancelledJobIsWorkWhileItsItemsRun() throws Exception {
    Job job = submit();
    node.runner.start();
    Patience.await().until(() -> store.slices(job).get(0).beat() > 0);
    node.jobs.cancel(ID);

    node.upkeep.once();

    assertThat(node.idle).isFalse();
  }

  @Test
  void answersFromTheSummaryWithoutOpening() throws Exception {
    finish(submit());
    JobStatus status = node.jobs.status(ID);
    node.closeStore();

    assertThat(node.jobs.list()).containsExactly(status);
    assertThat(node.jobs.status(ID)).isEqualTo(status);
    assertThat(node.jobs.cancel(ID)).isEqualTo(status);
    assertThat(node.jobs.uploaded(new JobId("other"), "lab")).isZero();
    assertThatThrownBy(() -> node.jobs.status(new JobId("other")))
        .hasMessageContaining("no job has the id");
    node.upkeep.once();

    assertThat(node.closedJobs).isPresent();

    node.jobs.expectUpload();
    assertThat(node.closedJobs).as("before a submission").isEmpty();
  }

  @Test
  void opensForResultsRetriesAndSubmissions() throws Exception {
    finish(submit());

    node.closeStore();
    assertThat(node.jobs.results(ID, 0, 1)).hasSize(1);
    node.closeStore();
    assertThat(submit().id()).isEqualTo(ID);
    node.closeStore();
    assertThat(node.jobs.retry(ID).state()).isEqualTo(JobStatus.State.RUNNING);
  }

  @Test
  void opensToRemoveAnExpiredJobAndThenNeedsNoTimer() throws Exception {
    finish(submit());
    node.closeStore();
    node.upkeep.once();
    assertThat(node.timers).hasSize(1);
    node.timers.remove(0).run();

    node.pass(SPEC.expires());
    node.upkeep.once();
    assertThat(node.journal.entries()).isEmpty();
    node.upkeep.once();
    assertThat(store.jobs()).isEmpty();

    node.closeStore();
    node.timers.remove(0).run();
    node.upkeep.once();
    assertThat(node.timers).isEmpty();
  }

  @Test
  void opensAtTheStartForAJobThatOnlyTheJournalHas() throws Exception {
    submit();
    node.closedJobs = Optional.of(new TreeMap<>());

    node.upkeep.once();

    assertThat(node.closedJobs).isEmpty();
  }
}
