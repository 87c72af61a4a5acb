// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobForecast.Choice;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobPlacement.Objective;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.plan.Plan;
import io.rhizome.node.jobs.plan.Tariff;
import io.rhizome.node.jobs.site.JobScheduler.Decision;
import io.rhizome.node.jobs.site.Market.Quote;
import io.rhizome.node.jobs.site.Market.Sample;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Plays whole jobs second by second. An item takes a worker for a second. */
class JobSchedulerTest {
  private static final int ITEM_BYTES = 100;
  private static final Sample MEASURED = new Sample(1, ITEM_BYTES, 0);

  private final TestMarket market = new TestMarket("home");

  /** The items a second that each site really runs. */
  private final Map<String, Integer> speeds = new TreeMap<>();

  private final Map<String, Integer> busy = new TreeMap<>();
  private final Map<String, Integer> done = new TreeMap<>();
  private Job job;
  private JobScheduler scheduler;
  private Bill bill = Bill.NONE;
  private List<Plan.Share> booked = List.of();
  private int open;
  private int second;

  JobSchedulerTest() {
    offer("home", 1, 10);
    offer("cloud", 0.1, 20);
    job = job(1, 0);
    scheduler = new JobScheduler(market, job);
  }

  private void offer(String site, double price, int workers) {
    market.offer(site, price, workers, MEASURED, 0);
    speeds.put(site, workers);
  }

  private static Job job(int items, int withinSeconds) {
    Optional<Instant> by =
        Optional.of(Instant.ofEpochMilli(TestNode.NOW).plusSeconds(withinSeconds))
            .filter(any -> withinSeconds > 0);
    JobPlacement placement = new JobPlacement(Objective.COST, Optional.empty(), false, by);
    return new Job(
        new JobSpec(
            new JobId("a"), "", "m", 0, 0, Duration.ofDays(7), JobSource.UNKNOWN, placement),
        items,
        TestNode.NOW);
  }

  private void submit(int items, int withinSeconds) {
    job = job(items, withinSeconds);
    scheduler = new JobScheduler(market, job);
    open = items;
  }

  private long now() {
    return TestNode.NOW + second * 1_000L;
  }

  private Decision decide() {
    Map<String, Integer> parts = new TreeMap<>();
    busy.forEach((site, items) ->
        parts.put(site, items > 30 * speeds.getOrDefault(site, 0) ? 2 : Math.min(1, items)));
    Map<String, Long> doneBytes = new TreeMap<>();
    done.forEach((site, items) -> doneBytes.put(site, (long) items * ITEM_BYTES));
    long leftBytes = (long) (job.items() - bill.total().items()) * ITEM_BYTES;
    ItemCounts tally =
        new ItemCounts(
            open,
            Map.copyOf(busy),
            Map.copyOf(done),
            parts,
            doneBytes,
            leftBytes,
            open < job.items());
    return scheduler.decide(
        new JobScheduler.Facts(
            now(),
            TimeUnit.SECONDS.toNanos(second),
            tally,
            bill,
            market.quotes(job.spec()).orElseThrow(),
            booked,
            false));
  }

  /** Lets a second pass. */
  private void step() {
    Decision decision = decide();
    decision.recalled().forEach(site -> open += Objects.requireNonNullElse(busy.remove(site), 0));
    decision
        .due()
        .forEach((site, due) -> {
          int given =
              Math.min(
                  open,
                  site.equals("home")
                      ? Math.min(due, Math.max(0, 32 - busy.getOrDefault(site, 0)))
                      : due);
          open -= given;
          busy.merge(site, given, Integer::sum);
        });
    speeds.forEach((site, speed) -> {
      int ran = Math.min(speed, busy.getOrDefault(site, 0));
      if (ran > 0) {
        busy.merge(site, -ran, Integer::sum);
        done.merge(site, ran, Integer::sum);
        bill =
            bill.plus(
                site,
                Usage.ofRuns(
                    ran,
                    TimeUnit.SECONDS.toNanos(ran),
                    0,
                    market.tariff(site).cost(ran, now()),
                    now()));
      }
    });
    second++;
  }

  private void runUntil(int end) {
    while (second < end && bill.total().items() < job.items()) {
      step();
    }
  }

  private void assertDoneWithin(int seconds) {
    runUntil(seconds);
    assertThat(bill.total().items()).isEqualTo(job.items());
  }

  @Test
  void allItemsRunAtTheCheapSiteAndCostWhatWasEstimated() {
    submit(2_000, 0);
    double estimate = decide().forecast().rest().cost();

    assertDoneWithin(110);
    assertThat(done).containsOnlyKeys("cloud");
    assertThat(estimate)
        .isCloseTo(bill.total().cost() + 2_000 * ITEM_BYTES * TestMarket.BYTE_PRICE, within(1e-6));
  }

  @Test
  void theModelMovesOnlyForAJobThatEarnsItsTransferBack() {
    market.offer("cloud", 0.1, 20, Sample.NONE, 90_000_000);

    submit(90, 0);
    assertThat(decide().due()).containsOnlyKeys("home");
    submit(110, 0);
    assertThat(decide().due()).as("a trial part").isEqualTo(Map.of("cloud", 64));
  }

  @Test
  void aJobOfUnknownItemsRunsOneSliceWhereTheModelIs() {
    market.offer("home", 1, 10, new Sample(1, 100 * ITEM_BYTES, 0), 0);
    market.offer("cloud", 0.1, 20, Sample.NONE, 1);
    submit(1_000, 0);

    assertThat(decide().due()).isEqualTo(Map.of("home", 1));
    assertThat(decide().forecast().rest().endMillis()).isZero();
    step();
    assertThat(decide().due()).containsOnlyKeys("cloud");
  }

  @Test
  void waitsForTheNightsPrice() {
    market.tariffs.put(
        "cloud",
        new Tariff(new TreeMap<>(Map.of(LocalTime.MIDNIGHT, 3_600.0, LocalTime.of(12, 10), 36.0))));
    submit(2_000, 900);

    assertThat(decide().waiting()).as("the items of another job prove nothing").contains("sample");
    step();
    assertThat(decide().waiting()).contains("starts at 2026-06-01T12:10:00Z");
    runUntil(600);
    assertThat(bill.total().items()).as("the sample").isEqualTo(1);
    assertDoneWithin(900);
    assertThat(bill.total().cost()).isCloseTo(1 + 1_999 * 0.01, within(1e-6));
  }

  @Test
  void spreadsToTheDearSiteIfTheCheapOneTurnsOutSlow() {
    speeds.put("cloud", 8);
    submit(9_000, 600);

    assertThat(decide().due()).containsOnlyKeys("cloud");
    assertDoneWithin(600);
    assertThat(done.get("cloud")).isGreaterThan(3_600);
  }

  @Test
  void saysAtOnceThatATimeCannotBeMetAndUsesAllSites() {
    submit(9_000, 200);

    assertThat(decide().forecast().late()).isTrue();
    assertThat(decide().due()).containsOnlyKeys("home", "cloud");
  }

  @Test
  void waitsForALostSiteAsLongAsTheTimeAllows() {
    submit(4_000, 900);
    runUntil(100);
    speeds.put("cloud", 0);
    market.change("cloud", quote -> quote.lost("it cannot be reached"));

    runUntil(500);
    assertThat(done).containsOnlyKeys("cloud");
    assertThat(decide().waiting()).contains("waits for a cheaper site to return");
    assertDoneWithin(900);
  }

  @Test
  void takesItemsBackFromASiteThatAnswersButRunsNothing() {
    speeds.put("cloud", 0);
    submit(500, 600);

    runUntil(599);
    assertThat(done.get("home")).isEqualTo(500);
  }

  @Test
  void goesOnAfterTheNodeThatRanTheFirstSliceHasCrashed() {
    market.offer("home", 1, 10, Sample.NONE, 0);
    market.offer("cloud", 0.1, 20, Sample.NONE, 1);
    speeds.put("home", 0);
    submit(1_000, 0);

    runUntil(20);
    assertThat(decide().due()).as("the slice may still be running").isEmpty();
    runUntil(40);
    assertThat(decide().due()).containsOnlyKeys("home");
  }

  @Test
  void takesTheFirstSliceBackFromASiteThatIsLost() {
    market.offer("home", 1, 10, Sample.NONE, 0);
    market.offer("cloud", 0.1, 20, Sample.NONE, 0);
    speeds.put("cloud", 0);
    submit(1, 120);
    step();
    assertThat(busy).containsEntry("cloud", 1);
    market.change("cloud", quote -> quote.lost("it cannot be reached"));

    assertDoneWithin(120);
  }

  @Test
  void takesItemsBackFromASiteThatWasRetired() {
    offer("metro", 0.5, 20);
    submit(2_000, 0);
    runUntil(10);
    speeds.put("cloud", 0);
    market.remove("cloud");

    assertThat(decide().forecast().sites())
        .extracting(Choice::excluded)
        .contains("it has left the mesh");
    assertDoneWithin(900);
    assertThat(done).containsOnlyKeys("cloud", "metro");
  }

  @Test
  void leavesItsOwnSiteIfPlacementDoesNotLoadTheModelThere() {
    market.offer("home", 0.01, 10, MEASURED, 1);
    submit(1_000, 0);
    assertThat(decide().due()).containsOnlyKeys("home");

    while (second < 700) {
      var _ = decide();
      second++;
    }
    assertThat(decide().due()).containsOnlyKeys("cloud");

    market.offer("home", 0.01, 10, MEASURED, 0);
    assertThat(decide().due()).as("once it is loaded").containsOnlyKeys("home");
  }

  @Test
  void staysInTheQueueOfTheCheapSiteBehindAMoreUrgentJob() {
    booked = List.of(new Plan.Share("cloud", 20_000, now(), now() + 1_000_000, 0));
    speeds.put("cloud", 0);
    submit(500, 0);
    runUntil(1_000);
    speeds.put("cloud", 20);

    assertDoneWithin(1_100);
    assertThat(done).containsOnlyKeys("cloud");
  }

  @Test
  void usesABookedSiteThatIsReallyIdle() {
    booked = List.of(new Plan.Share("cloud", 10_000, now(), now() + 500_000, 0));
    submit(500, 900);

    assertDoneWithin(40);
    assertThat(done).containsOnlyKeys("cloud");
  }

  @Test
  void aLateJobWaitsNeitherForABookingNorForAPrice() {
    market.remove("cloud");
    market.tariffs.put(
        "home",
        new Tariff(new TreeMap<>(Map.of(LocalTime.MIDNIGHT, 3_600.0, LocalTime.of(12, 10), 36.0))));
    booked = List.of(new Plan.Share("home", 9_000, now(), now() + 900_000, 0));
    submit(64, 120);

    assertThat(decide().forecast().late()).isTrue();
    assertThat(decide().waiting()).isEmpty();
    assertDoneWithin(7);
  }

  @Test
  void waitsForNoPriceIfTheClockHasGoneBack() {
    market.tariffs.put(
        "cloud",
        new Tariff(new TreeMap<>(Map.of(LocalTime.MIDNIGHT, 360.0, LocalTime.of(23, 0), 36.0))));
    submit(2_000, 900);
    second = -(int) Duration.ofDays(1_000).toSeconds();

    assertThat(decide().due()).containsOnlyKeys("cloud");
  }

  @Test
  void aCapBindsBeforeThePrice() {
    market.change(
        "cloud",
        old ->
            new Quote("cloud", old.standing(), "", 20, 20, MEASURED, 0, 0, 0, 300 * ITEM_BYTES, 0));
    submit(1_000, 0);

    assertThat(decide().plan().at("cloud").items()).isEqualTo(300);
    assertThat(decide().plan().at("home").items()).isEqualTo(700);
  }
}
