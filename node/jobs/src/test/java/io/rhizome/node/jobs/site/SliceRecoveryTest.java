// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.block.BlockLimit;
import io.rhizome.node.jobs.block.BlockPace;
import io.rhizome.node.jobs.block.RowModel;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs one slice claim by claim, on a node that some items crash. */
final class SliceRecoveryTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("rows"), "lab", "rows", 0, 0, Duration.ofHours(1));

  /** Such a job has blocks of 100 items, and slices of 600. */
  private static final int ITEMS_IN_BLOCKS = 60_000;

  private final JobStore store = new MemoryJobStore("a");
  private Set<Integer> killers = Set.of();
  private Set<Integer> waiting = Set.of();
  private int width = 1;
  private int writes;
  private int crashes;
  private Job job = new Job(SPEC, 1, 0);
  private Slice slice = job.slice(0);
  @AutoClose private TestNode node;

  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  @BeforeEach
  void createTheNode(@TempDir Path directory) throws IOException {
    node = new TestNode("a", directory, store, new TestNode.Nodes(), this::run);
  }

  private CompletableFuture<Outcome> run(Job of, byte[] request, int tries) {
    try {
      IntBuffer rows =
          InferenceCodec.parse(request)
              .getRawInputContents(0)
              .asReadOnlyByteBuffer()
              .order(ByteOrder.LITTLE_ENDIAN)
              .asIntBuffer();
      while (rows.hasRemaining()) {
        int row = rows.get();
        if (waiting.contains(row)) {
          return CompletableFuture.completedFuture(new Later("busy"));
        }
        if (killers.contains(row)) {
          throw new Crash();
        }
      }
      return CompletableFuture.completedFuture(
          new Answered(RowModel.answer(request, width).orElseThrow().toByteArray()));
    } catch (MalformedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static byte[] item(int number) {
    return RowModel.item(number).build().toByteArray();
  }

  private void submit(int items) throws Exception {
    var limits = new SiteJobs.Limits(100_000, 8 << 20, spec -> new BlockLimit(1_024, 1 << 18));
    var jobs =
        new SiteJobs(
            node.context, limits, spec -> Optional.empty(), node.runner::waiting, () -> {});
    try (Jobs.Upload upload = jobs.upload(SPEC, 0)) {
      for (int i = 0; i < items; i++) {
        upload.add(item(i));
      }
      job = upload.accept().job();
    }
    node.awaitStored(SPEC.id());
    slice = job.slice(0);
  }

  private SliceState state() throws Exception {
    return store.slices(job).get(slice.number());
  }

  private void loseClaims(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      assertThat(store.change(slice, SliceChange.claim("gone", state()))).isPresent();
    }
  }

  /** Claims the slice and runs it, as a node does that has just started. */
  private void runOnce() throws Exception {
    SliceState seen = state();
    var claim =
        new ClaimQueue.Claim(
            node.journal.entry(SPEC.id()).orElseThrow(),
            slice,
            store.change(slice, SliceChange.claim("a", seen)).orElseThrow(),
            Set.of(),
            seen.phase() == SliceState.Phase.CLAIMED);
    JobStore counting =
        Reflection.newProxy(
            JobStore.class,
            (proxy, method, arguments) -> {
              writes += method.getName().equals("storeResults") ? 1 : 0;
              return method.invoke(store, arguments);
            });
    try {
      var _ =
          new SliceRun(
                  node.context,
                  this::run,
                  new ItemMemory(),
                  new ItemFaults(),
                  new BlockPace(),
                  counting,
                  claim)
              .run();
    } catch (Crash e) {
      crashes++;
    }
  }

  private void runUntilDone() throws Exception {
    for (int i = 0; i < 30 && state().phase() != SliceState.Phase.DONE; i++) {
      runOnce();
    }
    assertThat(state().phase()).isEqualTo(SliceState.Phase.DONE);
  }

  private void assertOnlyTheKillersFailed() throws Exception {
    List<ItemResult> results = store.results(slice);
    assertThat(results.stream().map(ItemResult::item).toList())
        .isEqualTo(IntStream.range(slice.first(), slice.first() + slice.count()).boxed().toList());
    assertThat(results.stream().filter(ItemResult::failed).map(ItemResult::item))
        .containsExactlyInAnyOrderElementsOf(killers);
    for (ItemResult result : results) {
      if (result.kind() == ItemResult.Kind.ANSWER) {
        assertThat(ModelInferResponse.parseFrom(result.value()))
            .isEqualTo(RowModel.answer(item(result.item()), width).orElseThrow());
      }
    }
  }

  @Test
  void restartsCostOneWriteAndAtMostOneFileForEachBlock() throws Exception {
    submit(ITEMS_IN_BLOCKS);
    width = 1_000;
    loseClaims(SliceRun.MAX_CLAIMS + 2);

    runUntilDone();

    assertOnlyTheKillersFailed();
    assertThat(writes).isEqualTo(job.sliceBlocks() + 1);
    assertThat(
            store.results(slice).stream()
                .filter(result -> result.kind() == ItemResult.Kind.PACKED)
                .map(result -> ByteBuffer.wrap(result.value()))
                .distinct())
        .hasSizeBetween(1, job.sliceBlocks());
  }

  @Test
  void findsAnItemThatCrashesNodesAtAnyPlaceInSixCrashes() throws Exception {
    submit(ITEMS_IN_BLOCKS);
    int number = 0;
    for (int offset : List.of(0, 1, 3, 4, 99, 100, 357, 598, 599)) {
      slice = job.slice(number++);
      killers = Set.of(slice.first() + offset);
      crashes = 0;
      writes = 0;

      runUntilDone();

      assertOnlyTheKillersFailed();
      assertThat(crashes).isEqualTo(6);
      assertThat(writes).isLessThan(80);
    }
  }

  @Test
  void findsSeveralSuchItemsAndCountsNoFailureBeforeTheEnd() throws Exception {
    submit(ITEMS_IN_BLOCKS);
    killers = Set.of(17, 18, 60, 450, 599);
    loseClaims(SliceRun.SEARCH_CLAIMS);

    runOnce();
    assertThat(store.statuses(store.jobs()).get(0).failed()).isZero();
    runUntilDone();

    assertOnlyTheKillersFailed();
  }

  @Test
  void anItemThatWaitsIsNotBlamedInAJobInBlocks() throws Exception {
    submit(ITEMS_IN_BLOCKS);
    assertThatAWaitingItemIsNotBlamed();
  }

  @Test
  void anItemThatWaitsIsNotBlamedInAJobWithoutBlocks() throws Exception {
    submit(16);
    assertThatAWaitingItemIsNotBlamed();
  }

  private void assertThatAWaitingItemIsNotBlamed() throws Exception {
    killers = Set.of(2, 9);
    waiting = Set.of(5);
    for (int i = 0; i < 12; i++) {
      runOnce();
    }
    assertThat(state().phase()).isEqualTo(SliceState.Phase.OPEN);

    waiting = Set.of();
    runUntilDone();

    assertOnlyTheKillersFailed();
  }

  @Test
  void aJobWithoutBlocksKeepsTheStatesOfRelease06() throws Exception {
    submit(16);
    killers = Set.of(7);

    for (int claims = 1; claims <= SliceRun.MAX_CLAIMS; claims++) {
      runOnce();
      assertThat(state().attempts()).isEqualTo(claims);
      assertThat(state().failed()).isZero();
    }
    runUntilDone();

    assertOnlyTheKillersFailed();
    assertThat(crashes).isEqualTo(SliceRun.MAX_CLAIMS);
  }
}
