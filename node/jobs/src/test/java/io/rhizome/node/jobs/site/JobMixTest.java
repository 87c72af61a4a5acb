// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.journal.ItemsFile;
import io.rhizome.node.jobs.plan.Tariff;
import io.rhizome.node.jobs.site.ClaimQueue.Claim;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays several jobs through one node's planning and claims, in virtual time. Each model has an
 * engine with one slot. The test takes the place of the threads that run slices.
 */
@Tag("slow")
final class JobMixTest {
  private static final String HOME = "home";
  private static final String STUCK = "stuck";
  private static final int CHEAP_FROM_SECOND = 300;

  @TempDir Path directory;
  private final TestMarket market = new TestMarket(HOME);
  private final MemoryJobStore store = new MemoryJobStore("a");
  private final List<Job> jobs = new ArrayList<>();
  private final List<Running> running = new ArrayList<>();

  /** The jobs whose items a quota turns away. */
  private final Set<Job> overQuota = new HashSet<>();

  /** The time at which each engine has run all that it was given. */
  private final Map<String, Long> freeMillis = new HashMap<>();

  private TestNode node;
  private Offloader offloader;
  private ClaimQueue claims;
  private int second;

  private record Running(Claim claim, List<byte[]> items, long endMillis) {}

  private static final class NoOtherSites implements OtherSites {
    @Override
    public List<Offer> offers(Job job) {
      return List.of();
    }

    @Override
    public boolean reaches(String site) {
      return false;
    }

    @Override
    public void handOver(String site, Job job, Items items) {
      throw new AssertionError(site);
    }

    @Override
    public Optional<Progress> progress(String site, JobId job) {
      throw new AssertionError(site);
    }

    @Override
    public List<ItemResult> results(String site, JobId job, JobSpec spec, int first, int count) {
      throw new AssertionError(site);
    }

    @Override
    public void giveUp(String site, JobId job) {
      throw new AssertionError(site);
    }
  }

  @BeforeEach
  void start() throws IOException {
    market.offer(HOME, 0, 1, Market.Sample.NONE, 0);
    market.hasPrices = false;
    node =
        new TestNode(
            "a",
            directory,
            store,
            new TestNode.Nodes(),
            (job, item, tries) -> new CompletableFuture<>(),
            market);
    offloader = node.offloader(HOME, new NoOtherSites());
    claims = new ClaimQueue("a", node.context.open(), offloader, market, Long.MAX_VALUE);
  }

  @AfterEach
  void end() {
    offloader.close();
    node.close();
  }

  private void declareALowerPriceLater() {
    market.hasPrices = true;
    market.tariffs.put(
        HOME,
        new Tariff(
            new TreeMap<>(
                Map.of(
                    LocalTime.MIDNIGHT,
                    3_600.0,
                    LocalTime.NOON.plusSeconds(CHEAP_FROM_SECOND),
                    1_800.0))));
  }

  /** Returns items that begin with their run time. */
  private static List<byte[]> items(int count, int bytes, int runMillis) {
    return Collections.nCopies(count, ByteBuffer.allocate(bytes).putInt(runMillis).array());
  }

  private static List<byte[]> prompts(int count, int runMillis) {
    return items(count, 130 + runMillis, runMillis);
  }

  private static List<byte[]> join(List<byte[]> first, List<byte[]> rest) {
    return Stream.concat(first.stream(), rest.stream()).toList();
  }

  private static long runMillis(byte[] item) {
    return ByteBuffer.wrap(item).getInt();
  }

  private Job submit(String model, int bySecond, List<byte[]> items)
      throws IOException, JobException {
    Instant by = Instant.ofEpochMilli(TestNode.NOW).plusSeconds(bySecond);
    JobPlacement placement =
        new JobPlacement(JobPlacement.Objective.COST, Optional.empty(), false, Optional.of(by));
    JobId id = new JobId("job-" + jobs.size());
    JobSpec spec =
        new JobSpec(id, "", model, 0, 0, Duration.ofDays(1), JobSource.UNKNOWN, placement);
    Job job = new Job(spec, items.size(), node.context.clock().millis());
    try (ItemsFile file = node.journal.uploads().open(id, "")) {
      for (byte[] item : items) {
        file.add(item);
      }
      node.journal.seal(node.journal.uploads().complete(job, file));
    }
    assertThat(store.add(job)).isTrue();
    jobs.add(job);
    return job;
  }

  private void runUntil(int end) throws IOException, JobException {
    for (; second < end; second++) {
      for (Running run : List.copyOf(running)) {
        if (run.endMillis() <= second * 1_000L) {
          finish(run);
        }
      }
      offloader.once();
      long nanos = node.context.clock().nanos();
      for (var next = claims.next(nanos, store);
          next.isPresent();
          next = claims.next(nanos, store)) {
        begin(next.get());
      }
      node.pass(Duration.ofSeconds(1));
    }
  }

  private void begin(Claim claim) throws IOException, JobException {
    Job job = claim.entry().job();
    if (overQuota.contains(job)) {
      assertThat(store.change(claim.slice(), SliceChange.release(claim.state()))).isPresent();
      claims.onLater(job.id(), "over its quota", node.context.clock().nanos());
      node.context.schedulers().onRefusal(job);
      claims.onEnd(claim.slice());
      return;
    }
    String model = job.spec().model();
    List<byte[]> items = TestNode.items(node.journal, claim.entry(), claim.slice().number());
    long end =
        Math.max(second * 1_000L, freeMillis.getOrDefault(model, 0L))
            + items.stream().mapToLong(JobMixTest::runMillis).sum();
    freeMillis.put(model, end);
    running.add(new Running(claim, items, model.equals(STUCK) ? Long.MAX_VALUE : end));
  }

  private void finish(Running run) throws JobException {
    Claim claim = run.claim();
    for (byte[] item : run.items()) {
      var answer =
          new ItemRunner.Answered(
              new byte[0], HOME, TimeUnit.MILLISECONDS.toNanos(runMillis(item)));
      store.addToBill(
          claim.entry().job(), node.context.billing().ofRequest(answer, 1, item.length));
    }
    assertThat(store.change(claim.slice(), SliceChange.finish(claim.state(), 0))).isPresent();
    claims.onEnd(claim.slice());
    running.remove(run);
  }

  private JobStatus status(Job job) throws JobException {
    return node.jobs.status(job.id());
  }

  private void assertDoneBy(Job job, int end) throws IOException, JobException {
    runUntil(end);
    assertThat(status(job).done()).isEqualTo(job.items());
  }

  private boolean waitsForAPrice(Job job) {
    return claims.waiting(job).toString().contains("cheapest and still in time");
  }

  @ParameterizedTest
  @ValueSource(strings = {"m", "other"})
  void aJobThatItsQuotaHoldsDelaysNoOther(String model) throws Exception {
    Job held = submit("m", 100, prompts(590, 1_000));
    runUntil(20);
    overQuota.add(held);
    runUntil(60);

    Job job = submit(model, 120, prompts(64, 500));
    runUntil(75);

    assertThat(node.context.schedulers().late()).containsExactly(held.id());
    assertDoneBy(job, 60 + 32 + 1);
  }

  @Test
  void aJobThatItsQuotaHoldsIsReportedLateBeforeItsTime() throws Exception {
    Job held = submit("m", 400, prompts(200, 500));
    runUntil(10);
    assertThat(status(held).forecast().late()).isFalse();
    overQuota.add(held);

    runUntil(200);

    assertThat(status(held).forecast().late()).isTrue();
    assertThat(claims.waiting(held)).containsExactly("over its quota");
  }

  @Test
  void onlyAJobOnTheSameWorkersPostponesAnEstimate() throws Exception {
    market.offer(HOME, 0, 1, new Market.Sample(1, 1_130, 0), 0);
    Job first = submit("m", 500, prompts(100, 1_000));
    Job behind = submit("m", 600, prompts(100, 1_000));
    Job beside = submit("other", 600, prompts(100, 1_000));
    runUntil(1);

    assertThat(status(behind).forecast().rest().startMillis())
        .isEqualTo(status(first).forecast().rest().endMillis());
    assertThat(status(beside).forecast().rest().startMillis()).isEqualTo(TestNode.NOW);
  }

  static Stream<List<byte[]>> unequalJobs() {
    return Stream.of(
        join(prompts(16, 10), prompts(200, 1_000)), join(prompts(200, 1_000), prompts(16, 10)));
  }

  @ParameterizedTest(name = "job {index}")
  @MethodSource("unequalJobs")
  void aJobOfUnequalItemsEndsInTimeAndCostsItsEstimate(List<byte[]> items) throws Exception {
    declareALowerPriceLater();
    Job job = submit("m", 360, items);
    runUntil(60);
    double estimate = status(job).bill().total().cost() + status(job).forecast().rest().cost();

    assertDoneBy(job, 360);
    assertThat(status(job).bill().total().cost()).isCloseTo(estimate, withinPercentage(20));
  }

  @Test
  void endsInTimeIfItsFirstItemsAreFasterThanOthersOfTheirSize() throws Exception {
    declareALowerPriceLater();

    assertDoneBy(submit("m", 360, join(items(16, 200, 10), items(200, 200, 1_000))), 360);
  }

  @Test
  void doesNotCountOnSmallItemsBeingFaster() throws Exception {
    declareALowerPriceLater();

    assertDoneBy(submit("m", 360, join(items(16, 9_000, 1_000), items(200, 100, 1_000))), 360);
  }

  @Test
  void runsOnlyItsSampleBeforeALowerPriceThatComesInTime() throws Exception {
    declareALowerPriceLater();
    Job job = submit("m", 700, join(prompts(16, 10), prompts(200, 1_000)));
    runUntil(CHEAP_FROM_SECOND - 1);

    assertThat(status(job).done()).isEqualTo(3 * 16);
    assertThat(waitsForAPrice(job)).isTrue();
    assertDoneBy(job, 700);
  }

  static LongStream seeds() {
    return LongStream.range(0, 24);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void anEngineIdlesOnlyIfItsJobsWaitForALowerPriceAndThenEndInTime(long seed) throws Exception {
    Random random = new Random(seed);
    if (seed % 2 == 0) {
      declareALowerPriceLater();
    }
    List<Job> able = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      String model = List.of("m", "other", STUCK).get(random.nextInt(3));
      Job job =
          submit(
              model, 1 + random.nextInt(600), join(randomPrompts(random), randomPrompts(random)));
      if (random.nextInt(4) == 0) {
        overQuota.add(job);
      } else if (!model.equals(STUCK)) {
        able.add(job);
      }
    }
    Set<Job> idled = new HashSet<>();
    while (!able.isEmpty()) {
      runUntil(second + 1);
      for (Job job : List.copyOf(able)) {
        JobStatus status = status(job);
        if (status.state() == JobStatus.State.DONE) {
          able.remove(job);
        } else if (running.stream()
            .noneMatch(run -> run.claim().pool().contains(job.spec().model()))) {
          idled.add(job);
          assertThat(waitsForAPrice(job)).as("%s in second %d", status, second).isTrue();
          assertThat(market.hasPrices && second <= CHEAP_FROM_SECOND).isTrue();
          assertThat(status.forecast().late()).isFalse();
        }
      }
    }
    for (Job job : idled) {
      assertThat(Instant.ofEpochMilli(status(job).bill().total().endMillis()))
          .isBefore(job.spec().placement().finishBy().orElseThrow());
    }
  }

  private static List<byte[]> randomPrompts(Random random) {
    return prompts(1 + random.nextInt(120), 10 << random.nextInt(8));
  }
}
