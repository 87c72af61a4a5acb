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
import io.rhizome.node.jobs.JobStatus.State;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.block.BlockLimit;
import io.rhizome.node.jobs.block.BlockSize;
import io.rhizome.node.jobs.block.ResultBuffer;
import io.rhizome.node.jobs.block.RowModel;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.share.InferRows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs jobs in blocks of 16 rows on two nodes. */
@Tag("slow")
final class BlockJobTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("rows"), "lab", "rows", 0, 0, Duration.ofHours(1));
  private static final int ITEMS = 9_603;
  private static final int SLICE_ITEMS = 96;

  private final TestNode.Nodes site = new TestNode.Nodes();
  private final JobStore store = new MemoryJobStore("a", "b");
  private final AtomicInteger requests = new AtomicInteger();
  private volatile int width = 1;
  private volatile UnaryOperator<Outcome> holder = outcome -> outcome;
  private IntPredicate isBad = item -> false;
  @AutoClose private TestNode one;
  @AutoClose private TestNode two;

  @BeforeEach
  void createTheNodes(@TempDir Path directory) throws IOException {
    one = new TestNode("a", directory.resolve("a"), store, site, this::run);
    two = new TestNode("b", directory.resolve("b"), store, site, this::run);
    one.blocks = new BlockLimit(16, 4_096);
  }

  private CompletableFuture<Outcome> run(Job job, byte[] request, int tries) {
    requests.incrementAndGet();
    try {
      Outcome outcome =
          RowModel.answer(request, width)
              .<Outcome>map(answer -> new Answered(answer.toByteArray()))
              .orElse(new Failed("a row is negative"));
      return CompletableFuture.completedFuture(holder.apply(outcome));
    } catch (MalformedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private byte[] item(int number) {
    return RowModel.item(isBad.test(number) ? -1 - number : number).build().toByteArray();
  }

  private Job submit() throws JobException {
    try (Jobs.Upload upload = one.jobs.upload(SPEC, 0)) {
      for (int i = 0; i < ITEMS; i++) {
        upload.add(item(i));
      }
      Job job = upload.accept().job();
      one.awaitStored(SPEC.id());
      return job;
    }
  }

  private JobStatus runToItsEnd() {
    one.runner.start();
    two.runner.start();
    return await().until(() -> two.jobs.status(SPEC.id()), status -> status.state() == State.DONE);
  }

  /** Compares each result with what the model gives its item alone. */
  private void assertEachItemHasItsOwnResult() throws Exception {
    ResultPages pages = new ResultPages(two.jobs, SPEC.id(), 0, ITEMS, false);
    int next = 0;
    while (!pages.ended()) {
      for (ItemResult result : pages.next()) {
        assertThat(result.item()).isEqualTo(next);
        assertThat(result.failed()).isEqualTo(isBad.test(next));
        if (result.failed()) {
          assertThat(pages.itemStart(result, 100)).isEqualTo(item(next));
        } else {
          assertThat(ModelInferResponse.parseFrom(result.value()))
              .isEqualTo(RowModel.answer(item(next), width).orElseThrow());
        }
        next++;
      }
    }
    assertThat(next).isEqualTo(ITEMS);
  }

  @Test
  void aBlockIsOneRequest() throws Exception {
    Job job = submit();

    assertThat(runToItsEnd().done()).isEqualTo(ITEMS);

    assertThat(job.sliceItems()).isEqualTo(SLICE_ITEMS);
    assertThat(requests.get()).isBetween(job.blocks(), job.blocks() + SLICE_ITEMS);
    assertEachItemHasItsOwnResult();
  }

  @Test
  void aBadRowFailsAloneAndOnlyItRunsAgain() throws Exception {
    isBad = item -> item % 1_000 == 17 || (item > 5_000 && item < 5_200) || item == ITEMS - 1;
    int bad = (int) IntStream.range(0, ITEMS).filter(isBad).count();
    submit();

    assertThat(runToItsEnd().failed()).isEqualTo(bad);
    assertEachItemHasItsOwnResult();

    AtomicInteger answers = new AtomicInteger();
    holder =
        outcome -> {
          answers.addAndGet(outcome instanceof Answered ? 1 : 0);
          return outcome;
        };
    var _ = one.jobs.retry(SPEC.id());
    assertThat(runToItsEnd().failed()).isEqualTo(bad);
    assertThat(answers).hasValue(0);
    assertEachItemHasItsOwnResult();
  }

  @Test
  void rowsRunAloneAtAHolderThatDoesNotConfirmTheirIndependence() throws Exception {
    holder = outcome -> new Answered(withoutConfirmation(((Answered) outcome).answer()));
    submit();

    assertThat(runToItsEnd().failed()).isZero();

    assertThat(requests.get()).isBetween(ITEMS + 1, ITEMS + SLICE_ITEMS);
    assertEachItemHasItsOwnResult();
  }

  private static byte[] withoutConfirmation(byte[] answer) {
    try {
      return ModelInferResponse.parseFrom(answer).toBuilder()
          .removeParameters(InferRows.INDEPENDENT)
          .build()
          .toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void theResultsOfALostClaimStayAndBlocksThatMustWaitRunLater() throws Exception {
    Slice slice = submit().slice(1);
    assertThat(store.change(slice, SliceChange.claim("gone", SliceState.NEW))).isPresent();
    ItemResult kept = ItemResult.error(slice.first() + 5, "from the lost node");
    store.storeResults(slice, List.of(kept));
    holder = outcome -> requests.get() % 50 == 0 ? new Later("busy") : outcome;

    assertThat(runToItsEnd().failed()).isOne();

    assertThat(store.results(slice)).hasSize(SLICE_ITEMS).contains(kept);
  }

  @Test
  void manyAnswersLieInPacksAndLeaveTheirSliceSmall() throws Exception {
    Job job = submit();
    for (int number = 2; number < job.slices(); number++) {
      Slice other = job.slice(number);
      SliceState claimed =
          store.change(other, SliceChange.claim("a", SliceState.NEW)).orElseThrow();
      assertThat(store.change(other, SliceChange.finish(claimed, 0))).isPresent();
    }
    width = 4_000;

    assertThat(runToItsEnd().failed()).isZero();

    assertThat(SliceResults.encode(store.results(job.slice(0))))
        .hasSizeLessThan(ResultBuffer.PACK_BYTES);
    ResultPages pages = new ResultPages(two.jobs, SPEC.id(), 0, ITEMS, false);
    int next = 0;
    while (!pages.ended()) {
      long mostBytes = pages.mostBytes();
      List<ItemResult> page = pages.next();
      assertThat(page.stream().mapToLong(result -> result.value().length).sum())
          .isLessThanOrEqualTo(mostBytes);
      for (ItemResult result : page) {
        assertThat(ModelInferResponse.parseFrom(result.value()))
            .isEqualTo(RowModel.answer(item(next++), width).orElseThrow());
      }
    }
    assertThat(next).isEqualTo(2 * SLICE_ITEMS);
  }

  @Test
  void aJobWithoutBlocksIsCutAsRelease06CutsIt() throws Exception {
    one.blocks = BlockLimit.SINGLE;

    Job job = submit();

    assertThat(job).isEqualTo(new Job(SPEC, ITEMS, job.submittedMillis()));
  }

  @Test
  void onlyAJobInBlocksHasMoreThanAMillionItems() throws Exception {
    SiteJobs.Limits limits = new SiteJobs.Limits(100, 1L << 30, spec -> one.blocks);
    BlockSize single = new BlockSize(() -> BlockLimit.SINGLE);

    assertThat(limits.require(50, 1_599_999, 80_000_000, limits.blockSizeOf(SPEC)))
        .isEqualTo(100_000);
    assertThat(limits.require(50, 999_999, 50_000_000, single)).isEqualTo(1_000_000);
    assertThatThrownBy(() -> limits.require(50, 1_000_000, 50_000_000, single))
        .hasMessage("a job has at most 1000000 such items; split it");
  }
}
