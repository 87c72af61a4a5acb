// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static io.rhizome.node.jobs.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStatus.State;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Covers slices with large items and slices that nodes cannot run. */
@Tag("slow")
final class SliceRunTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("night-1"), "lab", "digits", 0, 0, Duration.ofHours(1));

  private final List<TestNode> nodes = new ArrayList<>();
  private final TestNode.Nodes site = new TestNode.Nodes();
  @TempDir Path directory;

  @AfterEach
  void end() {
    nodes.forEach(TestNode::close);
  }

  private TestNode node(String name, JobStore store, ItemRunner items) throws IOException {
    TestNode node = new TestNode(name, directory.resolve(name), store, site, items);
    nodes.add(node);
    return node;
  }

  private static CompletableFuture<Outcome> echo(Job job, byte[] item, int tries) {
    return CompletableFuture.completedFuture(new Answered(item));
  }

  private static Job submit(TestNode node, int items) throws JobException {
    return submit(node, SPEC, items);
  }

  private static Job submit(TestNode node, JobSpec spec, int items) throws JobException {
    try (Jobs.Upload upload = node.jobs.upload(spec, 0)) {
      for (int i = 0; i < items; i++) {
        upload.add(new byte[] {(byte) i});
      }
      Job job = upload.accept().job();
      node.awaitStored(spec.id());
      return job;
    }
  }

  private static JobStatus awaitDone(TestNode node) {
    return await().until(() -> node.jobs.status(SPEC.id()), status -> status.state() == State.DONE);
  }

  private static byte[] vectorsOf(String embedder) {
    return ("vectors of " + embedder).getBytes(StandardCharsets.UTF_8);
  }

  private static List<ItemResult> successes(TestNode node, int items) throws JobException {
    return node.jobs.results(SPEC.id(), 0, items).stream().filter(one -> !one.failed()).toList();
  }

  @Test
  void aJobHoldsTheVectorsOfOneEmbedderWhateverItsNodesAnswer() throws Exception {
    JobStore store = new MemoryJobStore("a", "b");
    AtomicInteger calls = new AtomicInteger();
    AtomicInteger settled = new AtomicInteger(-1);
    ItemRunner mixed =
        (job, item, tries) ->
            CompletableFuture.completedFuture(
                new Answered(
                    vectorsOf(
                        "" + (settled.get() < 0 ? calls.getAndIncrement() % 2 : settled.get()))));
    TestNode one = node("a", store, mixed);
    TestNode two = node("b", store, mixed);
    Job job = submit(one, 100);
    one.runner.start();
    two.runner.start();

    assertThat(awaitDone(one).failed()).isEqualTo(50);
    String first = store.embedder(job).orElseThrow().substring("vectors of ".length());
    assertThat(successes(one, 100)).map(ItemResult::value).containsOnly(vectorsOf(first));

    settled.set(Integer.parseInt(first));
    var _ = one.jobs.retry(SPEC.id());
    await().until(() -> successes(one, 100).size() == 100);
  }

  @Test
  void aJobKeepsTheVectorsWithWhichRelease06BeganIt() throws Exception {
    JobStore store = new MemoryJobStore("a");
    TestNode one =
        node(
            "a",
            store,
            (job, item, tries) ->
                CompletableFuture.completedFuture(new Answered(vectorsOf("new"))));
    Slice last = submit(one, 17).slice(1);
    SliceState claimed = store.change(last, SliceChange.claim("old", SliceState.NEW)).orElseThrow();
    ItemResult old = new ItemResult(16, ItemResult.Kind.ANSWER, vectorsOf("old"));
    store.storeResults(last, List.of(old));
    assertThat(store.change(last, SliceChange.finish(claimed, 0))).isPresent();

    one.runner.start();

    assertThat(awaitDone(one).failed()).isEqualTo(16);
    assertThat(successes(one, 17)).containsExactly(old);
  }

  @Test
  void largeResponsesLimitConcurrency() throws Exception {
    var open = new ConcurrentLinkedQueue<CompletableFuture<Outcome>>();
    TestNode one =
        node(
            "a",
            new MemoryJobStore("a"),
            (job, item, tries) -> {
              CompletableFuture<Outcome> answer = new CompletableFuture<>();
              open.add(answer);
              return answer;
            });
    submit(one, 4);
    one.runner.start();
    byte[] large = new byte[ItemMemory.MAX_KIB * 1024 * 3 / 4];
    for (int i = 0; i < 4; i++) {
      await().until(() -> !open.isEmpty());
      assertThat(open).as("under way when item %s is", i).hasSize(1);
      open.remove().complete(new Answered(large));
    }

    assertThat(awaitDone(one).done()).isEqualTo(4);
  }

  @Test
  void stuckEnginesKeepNeitherThreadsNorMemoryFromAnotherModel() throws Exception {
    TestNode one =
        node(
            "a",
            new MemoryJobStore("a"),
            (job, item, tries) ->
                job.spec().equals(SPEC) ? echo(job, item, tries) : new CompletableFuture<>());
    one.runner.start();
    for (String model : List.of("stuck-1", "stuck-2")) {
      JobSpec urgent = new JobSpec(new JobId(model), "lab", model, 0, 5, SPEC.expires());
      submit(one, urgent, 100);
      await().until(() -> one.jobs.status(urgent.id()).running() == 32);
    }

    submit(one, 100);

    assertThat(awaitDone(one).failed()).isZero();
  }

  @Test
  void aCorruptSliceRunsOnAPeerAndIsRepaired() throws Exception {
    JobStore store = new MemoryJobStore("a", "b");
    TestNode one = node("a", store, SliceRunTest::echo);
    TestNode two = node("b", store, SliceRunTest::echo);
    submit(one, 40);
    Path file = directory.resolve("a/jobs/night-1");
    byte[] bytes = Files.readAllBytes(file);
    bytes[4] ^= 1;
    Files.write(file, bytes);
    one.runner.start();
    await().until(() -> one.journal.needsFetch(SPEC.id()));

    two.runner.start();

    assertThat(awaitDone(two).reruns()).isZero();
    one.upkeep.once();
    assertThat(Files.readAllBytes(file))
        .isEqualTo(Files.readAllBytes(directory.resolve("b/jobs/night-1")));
  }

  @Test
  void failsAnItemThatRepeatedlyCrashesItsNode() throws Exception {
    JobStore store = new MemoryJobStore("a");
    TestNode one = node("a", store, SliceRunTest::echo);
    Slice slice = submit(one, 3).slice(0);
    SliceState state = SliceState.NEW;
    for (int i = 0; i < SliceRun.MAX_CLAIMS; i++) {
      state = store.change(slice, SliceChange.claim("gone", state)).orElseThrow();
    }
    store.storeResults(slice, List.of(new ItemResult(0, ItemResult.Kind.ANSWER, new byte[] {0})));
    one.runner.start();

    assertThat(awaitDone(one).failed()).isEqualTo(1);
    assertThat(one.jobs.results(SPEC.id(), 0, 3))
        .extracting(ItemResult::failed)
        .containsExactly(false, true, false);
    assertThat(one.jobs.results(SPEC.id(), 1, 1).get(0).error()).contains("5 nodes stopped");
  }

  @Test
  void failsAnItemAfterThreeFaultsAndDoesNotCountItsWaits() throws Exception {
    Outcome crash = new Faulted("the engine crashed", true);
    Outcome away = new Later("no engine");
    var script = new ConcurrentLinkedQueue<>(List.of(crash, away, away, away, crash, away, crash));
    TestNode one =
        node(
            "a",
            new MemoryJobStore("a"),
            (job, item, tries) ->
                item[0] == 1
                    ? CompletableFuture.completedFuture(script.remove())
                    : echo(job, item, tries));
    submit(one, 3);
    one.runner.start();

    assertThat(awaitDone(one).failed()).isEqualTo(1);
    assertThat(script).isEmpty();
    assertThat(one.jobs.results(SPEC.id(), 1, 1).get(0).error())
        .isEqualTo("an engine failed on this item 3 times: the engine crashed");
  }

  @Test
  void aJobOutlastsAnEngineThatFailsOnEverythingForAWhile() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    TestNode one =
        node(
            "a",
            new MemoryJobStore("a"),
            (job, item, tries) ->
                calls.incrementAndGet() <= 2 * SliceRun.MAX_FAULTS
                    ? CompletableFuture.completedFuture(new Faulted("502", true))
                    : echo(job, item, tries));
    submit(one, 2);
    one.runner.start();

    assertThat(awaitDone(one).failed()).isZero();
  }

  @Test
  void blamesTheLastItemOfAnAnsweredJobSoonButManyItemsOnlyAfterMinutes() throws Exception {
    Job job = submit(node("a", new MemoryJobStore("a"), SliceRunTest::echo), 1);
    ItemFaults faults = new ItemFaults();
    faults.onAnswer(job);
    faults.add(job, 0, 0);
    assertThat(faults.blamesItem(job, 0, ItemFaults.LEFTOVER_NANOS - 1)).isFalse();
    assertThat(faults.blamesItem(job, 0, ItemFaults.LEFTOVER_NANOS)).isTrue();

    for (int item = 1; item <= 10; item++) {
      faults.add(job, item, ItemFaults.OUTAGE_NANOS / 10 * item);
    }
    assertThat(faults.blamesItem(job, 0, ItemFaults.OUTAGE_NANOS - 1)).isFalse();
    assertThat(faults.blamesItem(job, 10, ItemFaults.OUTAGE_NANOS)).isTrue();
  }

  @Test
  void anItemThatCrashesItsEngineDoesNotFailTheItemsBesideIt() throws Exception {
    var running = new ConcurrentLinkedQueue<CompletableFuture<Outcome>>();
    TestNode one =
        node(
            "a",
            new MemoryJobStore("a"),
            (job, item, tries) -> {
              CompletableFuture<Outcome> outcome = new CompletableFuture<>();
              running.add(outcome);
              if (item[0] == 1) {
                running.forEach(each -> each.complete(new Faulted("the engine crashed", true)));
              }
              return outcome.completeOnTimeout(new Answered(item), 200, TimeUnit.MILLISECONDS);
            });
    submit(one, 2);
    one.runner.start();

    awaitDone(one);
    assertThat(one.jobs.results(SPEC.id(), 0, 2))
        .extracting(ItemResult::failed)
        .containsExactly(false, true);
  }

  @Test
  void discardsTheResultsOfAJobRemovedWhileItRan() throws Exception {
    JobStore store = new MemoryJobStore("a");
    TestNode one =
        node(
            "a",
            store,
            (job, item, tries) -> {
              try {
                store.remove(job);
              } catch (JobException e) {
                throw new IllegalStateException(e);
              }
              return echo(job, item, tries);
            });
    Slice slice = submit(one, 1).slice(0);
    one.runner.start();
    await().until(() -> store.job(SPEC.id()).isEmpty());
    one.runner.close();

    assertThat(store.results(slice)).isEmpty();
  }
}
