// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.site.MemoryJobStore;
import io.rhizome.node.jobs.site.TestNode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResultMigrationTest {
  private static final Job FIRST = job("night-1", "digits");
  private static final Job SECOND = job("night-2", "digits");

  private final JobStore from = new MemoryJobStore("a");
  private final JobStore to = new MemoryJobStore("a");
  @TempDir Path directory;

  private static Job job(String id, String model) {
    return new Job(new JobSpec(new JobId(id), "lab", model, 0, 0, Duration.ofHours(1)), 1, 7);
  }

  private static List<ItemResult> results(Job job) {
    byte[] answer = job.id().text().getBytes(StandardCharsets.UTF_8);
    return List.of(new ItemResult(0, ItemResult.Kind.ANSWER, answer));
  }

  /** Adds a job that has a result, and is still claimed. */
  private void done(Job job) throws JobException {
    from.add(job);
    Slice slice = job.slice(0);
    from.change(slice, SliceChange.claim("a", SliceState.NEW));
    from.storeResults(slice, results(job));
  }

  private ResultMigration.Added carry() throws Exception {
    Path file = directory.resolve("carried-1");
    ResultMigration.write(from, file);
    return ResultMigration.add(file, to, job -> false, TestNode.EMBEDDERS);
  }

  @Test
  void carriesVectorsOnlyToAJobWithoutAnotherEmbedder() throws Exception {
    done(FIRST);
    done(SECOND);
    from.keepEmbedder(FIRST, "m:1 ");
    from.keepEmbedder(SECOND, "m:1 ");
    to.add(FIRST);
    to.keepEmbedder(FIRST, "m:2 ");

    assertThat(carry().slices()).isEqualTo(1);

    assertThat(to.results(FIRST.slice(0))).isEmpty();
    assertThat(to.results(SECOND.slice(0))).isEqualTo(results(SECOND));
    assertThat(to.embedder(SECOND)).contains("m:1 ");
  }

  @Test
  void aCancelledJobKeepsTheVectorsOfAnotherEmbedderThatFits() throws Exception {
    done(FIRST);
    from.keepEmbedder(FIRST, "m in 8 bits");
    from.cancel(FIRST, true);
    to.add(FIRST);
    to.keepEmbedder(FIRST, "m");

    assertThat(carry().slices()).isOne();
    assertThat(to.results(FIRST.slice(0))).isEqualTo(results(FIRST));
  }

  @Test
  void aCancelledJobStaysCancelled() throws Exception {
    done(FIRST);
    done(SECOND);
    from.cancel(FIRST, true);
    assertThat(carry()).isEqualTo(new ResultMigration.Added(2, List.of()));
    assertThat(to.jobs())
        .containsExactly(new JobStore.Entry(FIRST, true, 0), JobStore.Entry.of(SECOND));
    assertThat(to.results(FIRST.slice(0))).isEqualTo(results(FIRST));
  }

  @Test
  void aJobResumedAfterItsCancellationStaysResumed() throws Exception {
    from.add(FIRST);
    from.cancel(FIRST, true);
    to.add(FIRST);
    to.cancel(FIRST, true);
    to.cancel(FIRST, false);
    var _ = carry();
    assertThat(to.jobs()).containsExactly(new JobStore.Entry(FIRST, false, 1));
  }

  @Test
  void skipsAJobWithAConflictingIdAndMigratesTheRest() throws Exception {
    done(FIRST);
    from.cancel(FIRST, true);
    done(SECOND);
    Job other = job("night-1", "letters");
    to.add(other);
    assertThat(carry()).isEqualTo(new ResultMigration.Added(1, List.of(FIRST.id())));
    assertThat(to.jobs()).containsExactly(JobStore.Entry.of(other), JobStore.Entry.of(SECOND));
    assertThat(to.results(other.slice(0))).isEmpty();
    assertThat(to.results(SECOND.slice(0))).isEqualTo(results(SECOND));
  }

  @Test
  void anInterruptedImportCanBeRepeatedAndKeepsTheRoundAndTheBill() throws Exception {
    done(FIRST);
    from.cancel(FIRST, false);
    from.addToBill(FIRST, Bill.NONE.plus("plant", Usage.ofRuns(1, 2, 3, 4, 5)));
    to.change(FIRST.slice(0), SliceChange.claim("carried", SliceState.NEW));

    assertThat(carry()).isEqualTo(carry());

    assertThat(to.jobs()).isEqualTo(from.jobs());
    assertThat(to.bills(List.of(FIRST))).isEqualTo(from.bills(List.of(FIRST)));
    assertThat(to.slices(FIRST).get(0).phase()).isEqualTo(SliceState.Phase.DONE);
  }

  @Test
  void bringsBackNoFailureThatARetryHasDeleted() throws Exception {
    from.add(FIRST);
    from.storeResults(
        FIRST.slice(0), List.of(new ItemResult(0, ItemResult.Kind.ERROR, new byte[1])));
    to.add(new JobStore.Entry(FIRST, false, 1));

    assertThat(carry().slices()).isOne();
    assertThat(to.results(FIRST.slice(0))).isEmpty();
  }
}
