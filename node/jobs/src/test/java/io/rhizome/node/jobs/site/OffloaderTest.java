// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static io.rhizome.node.jobs.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStatus.State;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A site, {@code north}, whose one node gets help from {@code south}, which has one too. */
@Tag("slow")
final class OffloaderTest {
  private static final JobSpec SPEC =
      new JobSpec(new JobId("night-1"), "lab", "digits", 0, 0, Duration.ofHours(1));
  private static final int ITEMS = 100;
  private static final int LARGE = ItemResult.MAX_INLINE_BYTES + 1;

  @TempDir Path directory;
  private final MemoryJobStore northStore = new MemoryJobStore("n");
  private final MemoryJobStore southStore = new MemoryJobStore("s");
  private final TestNode.Nodes northNodes = new TestNode.Nodes();
  private final List<OtherSites.Offer> offers = new ArrayList<>();
  private final South others = new South();
  private Market northMarket = Market.NONE;
  private Market southMarket = Market.NONE;
  private TestNode north;
  private TestNode south;
  private Offloader offloader;

  /** The other site, over a link that may be cut. */
  private final class South implements OtherSites {
    boolean cut;
    boolean refuses;

    /** The page size, and the number of pages before the link fails. */
    int page = ITEMS;

    int pages = Integer.MAX_VALUE;

    private Jobs jobs() throws IOException {
      if (cut) {
        throw new IOException("no link");
      }
      return south.jobs;
    }

    @Override
    public List<Offer> offers(Job job) {
      return offers;
    }

    @Override
    public boolean reaches(String site) {
      return !cut;
    }

    @Override
    public void handOver(String site, Job job, Items items) throws IOException {
      if (refuses) {
        throw new IOException("jobs are off there");
      }
      try (Jobs.Upload upload = jobs().upload(job.spec(), 0)) {
        items.forEach(item -> {
          try {
            upload.add(item);
          } catch (JobException e) {
            throw new IOException(e);
          }
        });
        assertThat(upload.accept().job().items()).isEqualTo(job.items());
      } catch (JobException e) {
        throw new IOException(e);
      }
    }

    @Override
    public Optional<Progress> progress(String site, JobId job) throws IOException {
      try {
        JobStatus status = jobs().status(job);
        return Optional.of(
            new Progress(status.done(), status.state() == State.CANCELLED, status.bill().total()));
      } catch (JobException e) {
        return Optional.empty();
      }
    }

    @Override
    public List<ItemResult> results(String site, JobId job, JobSpec spec, int first, int count)
        throws IOException {
      if (pages-- == 0) {
        throw new IOException("the link broke");
      }
      try {
        return jobs().results(job, first, Math.min(count, page));
      } catch (JobException e) {
        throw new IOException(e);
      }
    }

    @Override
    public void giveUp(String site, JobId job) throws IOException {
      try {
        var _ = jobs().cancel(job);
      } catch (JobException e) {
        throw new IOException(e);
      }
    }
  }

  @BeforeEach
  void startTwoSites() throws IOException {
    north = node("n", northStore, northNodes, item -> new Answered(text("north " + read(item))));
    south = node("s", southStore, new TestNode.Nodes(), OffloaderTest::answeredInSouth);
    offloader = offloader();
    north.conditions = offloader;
    offers.add(new OtherSites.Offer("south", 1, 0, 1));
  }

  private Offloader offloader() {
    return north.offloader("north", others);
  }

  private TestNode node(
      String name, JobStore store, TestNode.Nodes nodes, Function<byte[], Outcome> model)
      throws IOException {
    ItemRunner items = (job, item, tries) -> CompletableFuture.completedFuture(model.apply(item));
    return new TestNode(
        name,
        directory.resolve(name),
        store,
        nodes,
        items,
        name.equals("n") ? northMarket : southMarket);
  }

  /** The first item's answer is large, and the last fails. */
  private static Outcome answeredInSouth(byte[] item) {
    return switch (read(item)) {
      case "0" -> new Answered(new byte[LARGE], "south", TimeUnit.SECONDS.toNanos(2));
      case "99" -> new ItemRunner.Failed("it is 99");
      default -> new Answered(text("south " + read(item)), "south", TimeUnit.SECONDS.toNanos(2));
    };
  }

  private static byte[] text(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String read(byte[] text) {
    return new String(text, StandardCharsets.UTF_8);
  }

  @AfterEach
  void end() {
    offloader.close();
    north.close();
    south.close();
  }

  /** Starts again with prices: a second costs 1 in north, and 0.01 in south. */
  private TestMarket declarePrices() throws IOException {
    end();
    TestMarket market = new TestMarket("north");
    market.offer("north", 1, 1, new Market.Sample(1, 6, 0), 0);
    market.offer("south", 0.01, 10, new Market.Sample(1, 6, 0), 1_000_000);
    TestMarket theirs = new TestMarket("south");
    theirs.offer("south", 0.01, 10, Market.Sample.NONE, 0);
    northMarket = market;
    southMarket = theirs;
    startTwoSites();
    return market;
  }

  private static JobSpec cheapest(Optional<Instant> finishBy) {
    JobPlacement placement =
        new JobPlacement(JobPlacement.Objective.COST, Optional.empty(), false, finishBy);
    return new JobSpec(
        SPEC.id(), "lab", "digits", 0, 0, SPEC.expires(), JobSource.UNKNOWN, placement);
  }

  @Test
  void otherVectorsFromAnotherSiteBecomeErrors() throws Exception {
    south.close();
    south = node("s", southStore, new TestNode.Nodes(), item -> new Answered(text("vectors of b")));
    submit();
    northStore.keepEmbedder(status().job(), "vectors of a");

    offloader.once();
    awaitSouthDone();
    offloader.once();

    assertThat(north.jobs.results(SPEC.id(), 0, ITEMS))
        .map(ItemResult::error)
        .containsOnly("the job has vectors of a");
  }

  @Test
  void aCostJobRunsAtTheCheapSiteAndIsBilledWhatThatSiteMeasured() throws Exception {
    var _ = declarePrices();
    submit(cheapest(Optional.of(north.jobs.now().plusSeconds(600))));
    assertThat(offloader.whyNot(status().job())).contains("the sites are being compared");

    offloader.once();
    assertThat(offloader.whyNot(status().job())).contains("its items go to site south");
    assertThat(status().forecast().sites())
        .extracting(choice -> choice.planned().items())
        .containsExactly(0, ITEMS);
    assertThat(part().spec().placement().finishBy()).isEmpty();
    awaitSouthDone();
    await().until(() -> south.jobs.status(part().id()).bill().total().items() == ITEMS - 1);
    offloader.once();

    assertAllFromSouth();
    Usage used = status().bill().at("south");
    assertThat(used.items()).isEqualTo(ITEMS - 1);
    assertThat(used.computeCost()).isCloseTo(99 * 2 * 0.01, within(1e-6));
    assertThat(used.modelBytes()).isEqualTo(1_000_000);
    assertThat(used.movedBytes()).isGreaterThan(LARGE);
    assertThat(used.transferCost())
        .isCloseTo(1 + used.movedBytes() * TestMarket.BYTE_PRICE, within(1e-6));
  }

  @Test
  void aJobWithATimeTakesItsPartBackFromASiteThatIsCutOff() throws Exception {
    TestMarket market = declarePrices();
    submit(cheapest(Optional.of(north.jobs.now().plusSeconds(180))));
    offloader.once();
    offloader.once();
    others.cut = true;
    market.change("south", quote -> quote.lost("it cannot be reached"));

    north.pass(Duration.ofSeconds(20));
    offloader.once();
    offloader.once();

    assertThat(offloader.keepsInSite(SPEC.id())).isTrue();
    assertAllDoneHere();
    others.cut = false;
    offloader.once();
    assertThat(isGivenUpInSouth()).isTrue();
  }

  @Test
  void aJobIsListedAsLateUntilItIsCancelled() throws Exception {
    var _ = declarePrices();
    others.refuses = true;
    north.conditions = job -> Optional.of("the test holds it");
    submit(cheapest(Optional.of(north.jobs.now().plusSeconds(1))));

    offloader.once();
    assertThat(north.context.schedulers().late()).containsExactly(SPEC.id());

    north.jobs.cancel(SPEC.id());
    offloader.once();
    assertThat(north.context.schedulers().late()).isEmpty();
  }

  @Test
  void eachJobIsPlannedAfterAllMoreUrgentOnes() throws Exception {
    declarePrices().remove("south");
    north.conditions = job -> Optional.of("the test holds it");
    List<JobId> ids = List.of(new JobId("a"), new JobId("b"), new JobId("c"));
    for (JobId id : ids) {
      submit(cheapest(Optional.empty()).withId(id));
    }

    offloader.once();

    long end = north.jobs.now().toEpochMilli();
    for (JobId id : ids) {
      JobForecast.Estimate rest = north.jobs.status(id).forecast().rest();
      assertThat(rest.startMillis()).isEqualTo(end);
      end = rest.endMillis();
    }
  }

  @Test
  void aDryRunEstimatesEachSiteAndStoresNothing() throws Exception {
    var _ = declarePrices();
    try (Jobs.Upload upload = north.jobs.dryRun(cheapest(Optional.empty()))) {
      for (int i = 0; i < ITEMS; i++) {
        upload.add(new byte[6]);
      }

      assertThat(upload.accept().forecast().sites())
          .extracting(choice -> Math.round(choice.alone().cost()))
          .containsExactly(100L, 2L);
    }
    assertThat(north.jobs.list()).isEmpty();
    assertThat(north.jobs.uploaded(SPEC.id(), "lab")).isZero();
  }

  @Test
  void aSiteWhoseClockWasNeverSetRefusesATimeToFinishBy() {
    north.setClockAhead(Duration.ofMillis(-TestNode.NOW));

    assertThatThrownBy(() -> submit(cheapest(Optional.of(north.jobs.now().plusSeconds(600)))))
        .hasMessageContaining("this site's clock says 1970-");
  }

  private void submit() throws JobException {
    submit(SPEC);
  }

  private void submit(JobSpec spec) throws JobException {
    submit(spec, IntStream.range(0, ITEMS).mapToObj(i -> text(Integer.toString(i))).toList());
  }

  private void submit(JobSpec spec, List<byte[]> items) throws JobException {
    try (Jobs.Upload upload = north.jobs.upload(spec, 0)) {
      for (byte[] item : items) {
        upload.add(item);
      }
      var _ = upload.accept();
    }
    north.awaitStored(spec.id());
  }

  private JobStatus status() throws JobException {
    return north.jobs.status(SPEC.id());
  }

  private Job part() {
    return await().until(southStore::jobs, jobs -> !jobs.isEmpty()).get(0).job();
  }

  private void awaitSouthDone() {
    south.runner.start();
    await().until(() -> south.jobs.status(part().id()).state() == State.DONE);
  }

  private void assertAllFromSouth() throws JobException {
    List<ItemResult> results = new ArrayList<>(north.jobs.results(SPEC.id(), 0, ITEMS));
    assertThat(results).as("a large one comes alone").hasSize(1);
    results.addAll(north.jobs.results(SPEC.id(), 1, ITEMS));
    assertThat(results).hasSize(ITEMS);
    assertThat(results.get(0))
        .isEqualTo(new ItemResult(0, ItemResult.Kind.ANSWER, new byte[LARGE]));
    for (int i = 1; i < ITEMS - 1; i++) {
      assertThat(results.get(i))
          .isEqualTo(new ItemResult(i, ItemResult.Kind.ANSWER, text("south " + i)));
    }
    assertThat(results.get(ITEMS - 1)).isEqualTo(ItemResult.error(ITEMS - 1, "it is 99"));
  }

  @Test
  void offloadsAJobWithoutALocalHolderAndFetchesItsResults() throws Exception {
    submit();
    offloader.once();
    assertThat(part().items()).isEqualTo(ITEMS);
    assertThat(part().spec().source()).isEqualTo(new JobSource("alps", "north"));
    assertThat(part().spec().tenant()).isEqualTo("lab");
    assertThat(offloader.whyNot(status().job())).contains("its items go to site south");
    offloader.once();
    assertThat(offloader.waiting(status().job())).containsExactly("100 items are at site south");
    awaitSouthDone();
    offloader.once();
    assertThat(status().state()).isEqualTo(State.DONE);
    assertThat(status().failed()).isEqualTo(1);
    assertThat(status().reruns()).isZero();
    assertAllFromSouth();
    assertThat(southStore.jobs()).hasSize(1);
  }

  @Test
  void theSampleThatAnotherSiteRunsComesFromAllPartsOfTheJob() throws Exception {
    TestMarket market = declarePrices();
    market.offer("north", 1, 1, Market.Sample.NONE, 0);
    market.offer("south", 0.01, 10, Market.Sample.NONE, 0);
    submit(
        cheapest(Optional.empty()),
        IntStream.range(0, ITEMS).mapToObj(i -> new byte[i == 40 ? 999 : 1]).toList());

    offloader.once();

    assertThat(part().items()).isEqualTo(16);
    assertThat(northStore.slices(status().job()).get(2)).matches(Offload::isOffloaded);
  }

  /** A model whose answer depends on the job's model and on every byte of the item. */
  private static byte[] answer(JobSpec spec, byte[] item) {
    return text(spec.model() + Arrays.toString(item));
  }

  /** Answers out of order. Some items fail or must wait at their first attempt. */
  private static ItemRunner unreliable(Set<String> answered) {
    Set<String> tried = ConcurrentHashMap.newKeySet();
    return (job, item, tries) ->
        CompletableFuture.supplyAsync(() -> {
          byte[] answer = answer(job.spec(), item);
          if (item[0] % 8 == 0 && tried.add(read(answer))) {
            return item[0] == 0 ? new ItemRunner.Failed("once") : new ItemRunner.Later("busy");
          }
          answered.add(job.spec().model());
          return new Answered(answer);
        });
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2})
  void eachItemGetsItsOwnAnswerAcrossSlicesRetriesAndParts(long seed) throws Exception {
    end();
    Set<String> inNorth = ConcurrentHashMap.newKeySet();
    Set<String> inSouth = ConcurrentHashMap.newKeySet();
    north = new TestNode("n", directory.resolve("n"), northStore, northNodes, unreliable(inNorth));
    south =
        new TestNode(
            "s", directory.resolve("s"), southStore, new TestNode.Nodes(), unreliable(inSouth));
    offloader = offloader();
    north.conditions = offloader;
    offers.add(0, new OtherSites.Offer("", 1, 0, 1));
    Random random = new Random(seed);
    Map<JobSpec, List<byte[]>> jobs = new LinkedHashMap<>();
    for (int count : List.of(1, 50, 700, 900)) {
      JobSpec spec =
          new JobSpec(new JobId("job-" + count), "lab", "m" + count % 3, 0, 0, SPEC.expires());
      List<byte[]> items = randomItems(random, count + random.nextInt(16));
      jobs.put(spec, items);
      submit(spec, items);
    }
    others.page = 1 + random.nextInt(40);
    others.pages = random.nextInt(5);
    offloader.once();
    north.runner.start();
    south.runner.start();

    await().until(this::retryUntilNothingFails);

    assertThat(inNorth).hasSize(3);
    assertThat(inSouth).hasSize(2);
    for (var job : jobs.entrySet()) {
      for (int i = 0; i < job.getValue().size(); i++) {
        byte[] direct = answer(job.getKey(), job.getValue().get(i));
        assertThat(north.jobs.results(job.getKey().id(), i, 1))
            .containsExactly(new ItemResult(i, ItemResult.Kind.ANSWER, direct));
      }
    }
  }

  /** A few of the items have answers that are too large to be stored inline. */
  private static List<byte[]> randomItems(Random random, int count) {
    List<byte[]> items = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] item = new byte[random.nextInt(100) == 0 ? LARGE / 2 : 1 + random.nextInt(200)];
      random.nextBytes(item);
      items.add(item);
    }
    return items;
  }

  private boolean retryUntilNothingFails() throws JobException, IOException {
    offloader.once();
    List<JobStatus> all = north.jobs.list();
    for (JobStatus status : all) {
      if (status.state() == State.DONE && status.failed() > 0) {
        var _ = north.jobs.retry(status.job().id());
      }
    }
    return all.stream().allMatch(status -> status.state() == State.DONE && status.failed() == 0);
  }

  @Test
  void aRemoteJobDoesNotStartLocallyBeforeItsFirstCheck() throws Exception {
    submit();
    assertThat(offloader.whyNot(status().job())).contains("its items go to site south");
  }

  @Test
  void aDisconnectedSiteKeepsWorkingOnItsPart() throws Exception {
    submit();
    offloader.once();
    others.cut = true;
    offers.clear();
    awaitSouthDone();
    offloader.once();
    north.runner.start();
    assertThat(offloader.waiting(status().job()))
        .containsExactly("100 items are at site south, to which there is no link now");
    assertThat(status().done()).isZero();
    others.cut = false;
    offloader.once();
    assertThat(status().state()).isEqualTo(State.DONE);
    assertAllFromSouth();
  }

  @Test
  void anotherNodeOfTheSiteTakesOverAnOffloadedPart() throws Exception {
    submit();
    offloader.once();
    awaitSouthDone();
    try (Offloader other = offloader()) {
      other.once();
    }
    assertThat(status().state()).isEqualTo(State.DONE);
    assertAllFromSouth();
  }

  @Test
  void aLostPartRunsLocally() throws Exception {
    submit();
    offloader.once();
    Job part = part();
    southStore.remove(part);
    south.journal.remove(part.id());
    offers.clear();
    offloader.once();
    assertAllDoneHere();
  }

  private void assertAllDoneHere() throws JobException {
    north.runner.start();
    await().until(() -> status().state() == State.DONE);
    assertThat(status().reruns()).isZero();
    assertThat(read(north.jobs.results(SPEC.id(), 7, 1).get(0).value())).isEqualTo("north 7");
  }

  @Test
  void renewsAPartOnlyWhileItMakesProgress() throws Exception {
    submit();
    offloader.once();
    offloader.once();
    long begun = beat();
    north.pass(Duration.ofMinutes(2));
    offloader.once();
    assertThat(beat()).describedAs("nothing was done").isEqualTo(begun);
    Job part = part();
    SliceState first = southStore.slices(part).get(0);
    SliceState mine = southStore.change(part.slice(0), SliceChange.claim("s", first)).orElseThrow();
    var _ = southStore.change(part.slice(0), SliceChange.finish(mine, 0));
    offloader.once();
    assertThat(beat()).isEqualTo(begun + 1);
  }

  /** Returns the beat of the last slice. */
  private long beat() throws JobException {
    List<SliceState> slices = northStore.slices(status().job());
    return slices.get(slices.size() - 1).beat();
  }

  @Test
  void aRefusedPartRunsLocallyAndTheSiteIsAvoided() throws Exception {
    others.refuses = true;
    submit();
    offloader.once();
    assertThat(southStore.jobs()).isEmpty();
    others.refuses = false;
    offloader.once();
    assertThat(southStore.jobs()).isEmpty();
    assertThat(offloader.whyNot(status().job())).isEmpty();
    assertAllDoneHere();
  }

  @Test
  void aRemotelyCancelledPartRunsLocally() throws Exception {
    submit();
    offloader.once();
    southStore.cancel(part(), true);
    offers.clear();
    offloader.once();
    assertAllDoneHere();
  }

  @Test
  void cancellingAJobCancelsItsRemotePart() throws Exception {
    submit();
    offloader.once();
    var _ = north.jobs.cancel(SPEC.id());
    offloader.once();
    assertThat(southStore.jobs().get(0).cancelled()).isTrue();
    assertThat(northStore.slices(status().job())).noneMatch(Offload::isOffloaded);
    offloader.once();
    assertThat(southStore.jobs()).hasSize(1);
  }

  @Test
  void sharesALargeJobAndSendsOnePartAtATime() throws Exception {
    offers.add(0, new OtherSites.Offer("", 1, 0, 1));
    try (Jobs.Upload upload = north.jobs.upload(SPEC, 0)) {
      for (int i = 0; i < 800; i++) {
        upload.add(text("1"));
      }
      var _ = upload.accept();
    }
    north.awaitStored(SPEC.id());
    offloader.once();
    assertThat(part().items())
        .describedAs("half of what is more than 510")
        .isEqualTo(800 - 110 * 6);
    assertThat(offloader.whyNot(status().job())).isEmpty();
    List<SliceState> slices = northStore.slices(status().job());
    assertThat(slices.subList(0, 110)).noneMatch(Offload::isOffloaded);
    assertThat(slices.subList(110, 134)).allMatch(Offload::isOffloaded);
    offloader.once();
    assertThat(southStore.jobs()).hasSize(1);
    awaitSouthDone();
    offloader.once();
    assertThat(status().done()).isEqualTo(800 - 110 * 6);
    offloader.once();
    // A job is added to the store asynchronously after acceptance.
    await().until(() -> southStore.jobs().size() == 2);
  }

  @Test
  void fetchesAllPagesOfResults() throws Exception {
    submit();
    offloader.once();
    awaitSouthDone();
    others.page = 7;
    offloader.once();
    assertThat(status().state()).isEqualTo(State.DONE);
    assertAllFromSouth();
  }

  @Test
  void keepsResultsFetchedBeforeALinkFailure() throws Exception {
    submit();
    offloader.once();
    awaitSouthDone();
    others.page = 7;
    others.pages = 8;
    offloader.once();
    assertThat(status().done()).describedAs("of 50 results").isEqualTo(48);
    assertThat(offloader.waiting(status().job())).containsExactly("52 items are at site south");
    others.pages = Integer.MAX_VALUE;
    offloader.once();
    assertAllFromSouth();
  }

  @Test
  void theRemoteSiteDropsAFetchedPart() throws Exception {
    submit();
    offloader.once();
    awaitSouthDone();
    assertThat(isGivenUpInSouth()).isFalse();
    south.upkeep.once();
    assertThat(south.journal.entries()).hasSize(1);
    offloader.once();
    assertThat(isGivenUpInSouth()).isTrue();
    south.upkeep.once();
    assertThat(south.journal.entries()).isEmpty();
    south.upkeep.once();
    assertThat(south.journal.entries()).isEmpty();
  }

  @Test
  void aDroppedPartCannotBeRetried() throws Exception {
    submit();
    offloader.once();
    JobId part = part().id();
    var _ = south.jobs.cancel(part);
    assertThatThrownBy(() -> south.jobs.retry(part))
        .isInstanceOf(JobException.class)
        .hasMessageContaining("site north, which no longer needs it");
  }

  private boolean isGivenUpInSouth() {
    return southStore.job(part().id()).orElseThrow().cancelled();
  }

  @Test
  void cancelsARemotePartReclaimedLocallyOnceTheLinkIsBack() throws Exception {
    submit();
    offloader.once();
    offloader.once();
    others.cut = true;
    Job job = status().job();
    List<SliceState> slices = northStore.slices(job);
    for (int i = 0; i < slices.size(); i++) {
      var _ = northStore.change(job.slice(i), SliceChange.claim("n", slices.get(i)));
    }
    offloader.once();
    others.cut = false;
    assertThat(isGivenUpInSouth()).isFalse();
    offloader.once();
    assertThat(isGivenUpInSouth()).isTrue();
  }
}
