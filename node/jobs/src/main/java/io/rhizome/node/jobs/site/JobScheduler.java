// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobForecast.Choice;
import io.rhizome.node.jobs.JobForecast.Estimate;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobPlacement.Objective;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.plan.Candidate;
import io.rhizome.node.jobs.plan.JobPlanner;
import io.rhizome.node.jobs.plan.Plan;
import io.rhizome.node.jobs.plan.Tariff;
import io.rhizome.node.jobs.site.Market.Quote;
import io.rhizome.node.jobs.site.Market.Standing;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses where and when one job's items run: turns the sites' quotes and the job's progress into a
 * {@link Decision}. The driver asks again every second, so a wrong estimate, a new price or a lost
 * site changes the next one.
 *
 * <pre>
 * the job                                   the decision
 * has another objective than cost           only an estimate
 * has no sample of its items yet            one slice, at the cheapest site that has the model
 * has no time to finish by                  the cheapest plan that starts now
 * was submitted after the clock's time      the same
 * can finish in time, with a margin         the cheapest plan that does
 * would wait, but has not run its sample    the next of its {@link SampleSlices}
 * would be cheaper with a site that is lost waits for that site, while waiting costs nothing
 * cannot                                    all sites at once
 * </pre>
 *
 * <p>The bookings of more urgent jobs shape the plan, but hold no item back: a share that is
 * planned for later is due at once, unless its price is lower then. The {@link ClaimQueue} lets the
 * more urgent job go first.
 *
 * <p>Time is passed in. Not thread-safe.
 */
final class JobScheduler {
  /** A plan with a time to finish by counts on this share of each site's rate. */
  private static final double SAFE_RATE = 0.8;

  /** The time for the last results to come back. */
  private static final long RESERVE_MILLIS = 10_000;

  /** A job waits for a lost site only if it could still start this much later. */
  private static final long WAIT_MILLIS = 60_000;

  /** Bills within this factor count as equal when the job decides whether to wait. */
  private static final double SAME_BILL = 1.01;

  private static final long HAND_OVER_MILLIS = 3_000;
  private static final long LOAD_MILLIS = 10_000;

  /** The assumed rate of a model's download: 20 Mbit/s. */
  private static final long MODEL_BYTES_PER_MILLI = 2_500;

  /** The time that claiming a block and storing its results add to its run. */
  private static final double OVERHEAD_SECONDS = 0.002;

  /** A part holds this much work, so that the plan can still change. */
  private static final int PART_SECONDS = 30;

  /** Parts have no time to finish by, so one must be small beside those of a more urgent job. */
  private static final int QUEUED_PART_SECONDS = 6;

  /** A job books no site whose results are overdue by this time. */
  private static final double OVERDUE_SECONDS = 10;

  /** The size of a part for a site whose run time is only inferred. */
  private static final int TRIAL_ITEMS = 64;

  /** The silence after which a site counts as lost, with and without a time to finish by. */
  private static final double TIMED_SILENCE_SECONDS = 60;

  private static final double SILENCE_SECONDS = 600;

  /** The least silence before the items of a lost site run elsewhere. */
  private static final double RECALL_SECONDS = 15;

  /** The silence after which a sample here may be that of a crashed node; above a lease. */
  private static final double SAMPLE_SECONDS = 30;

  private final Market market;
  private final Job job;
  private final Map<String, ResultRate> paces = new TreeMap<>();

  /** True if the last decision gave this site items, other than a sample. */
  private boolean dueAtHome;

  /**
   * The job's state, and what else the decision depends on.
   *
   * @param booked the shares of more urgent jobs on the same workers
   * @param refused true if its items were lately turned away, as by a quota
   */
  record Facts(
      long nowMillis,
      long nowNanos,
      ItemCounts tally,
      Bill bill,
      List<Quote> quotes,
      List<Plan.Share> booked,
      boolean refused) {}

  /**
   * The next step of a job.
   *
   * @param bookings the shares that less urgent jobs must plan around
   * @param steers false if no site can be chosen, or if the objective is not cost
   * @param due the items that each site may be given now
   * @param recalled the sites whose parts must run elsewhere
   * @param waiting why this site starts no item
   */
  record Decision(
      JobForecast forecast,
      Plan plan,
      List<Plan.Share> bookings,
      boolean steers,
      Map<String, Integer> due,
      Set<String> recalled,
      String waiting) {}

  JobScheduler(Market market, Job job) {
    this.market = market;
    this.job = job;
  }

  /** Returns whether a job's items go where its plan says. A part runs where it was sent. */
  static boolean steers(Market market, JobSpec spec) {
    return isPlanned(market, spec)
        && spec.placement().objective() == Objective.COST
        && !market.home().isEmpty();
  }

  /** Returns whether a job has a plan, if only as an estimate. */
  static boolean isPlanned(Market market, JobSpec spec) {
    return spec.source().site().isEmpty()
        && (market.hasPrices() || spec.placement().finishBy().isPresent());
  }

  Decision decide(Facts facts) {
    return new Round(facts).decide();
  }

  private ResultRate pace(String site) {
    return paces.computeIfAbsent(site, first -> new ResultRate());
  }

  /** What a job may wait for. */
  private enum Patience {
    NONE,
    FOR_PRICE,
    FOR_LOST_SITE
  }

  /** The making of one decision. */
  private final class Round {
    private final Facts facts;
    private final ItemCounts tally;
    private final ItemEstimator measures;
    private final JobPlacement wanted = job.spec().placement();
    private final List<Quote> quotes;
    private Patience patience = Patience.NONE;

    Round(Facts facts) {
      this.facts = facts;
      tally = facts.tally();
      measures = new ItemEstimator(facts.bill(), facts.quotes(), tally);
      quotes =
          Stream.concat(facts.quotes().stream(), departedSites())
              .map(this::observe)
              .map(this::restrict)
              .toList();
    }

    /** Returns quotes for the sites that have items, but whose last node was retired or revoked. */
    private Stream<Quote> departedSites() {
      return tally.parts().keySet().stream()
          .filter(site -> tally.busyAt(site) > 0)
          .filter(site -> facts.quotes().stream().noneMatch(quote -> quote.site().equals(site)))
          .map(site -> Quote.excluded(site, "it has left the mesh"));
    }

    private Quote observe(Quote quote) {
      String site = quote.site();
      ResultRate pace = pace(site);
      double usualSeconds = usualSeconds(quote);
      if (!quote.isUsable()) {
        pace.onOutage(facts.nowNanos());
      }
      boolean loadsAtHome = isHome(quote) && quote.standing() == Standing.LOADABLE;
      // Due items count as work: they stay unclaimed while the model loads or a quota holds them.
      pace.observe(
          facts.nowNanos(),
          tally.doneBytes().getOrDefault(site, 0L),
          (tally.busyAt(site) > 0 || (isHome(quote) && dueAtHome))
              && isWindowOpen()
              && !isQueued(quote),
          usualSeconds);
      if (!quote.isUsable() || (isHome(quote) && !loadsAtHome)) {
        return quote;
      }
      double limit = wanted.finishBy().isPresent() ? TIMED_SILENCE_SECONDS : SILENCE_SECONDS;
      if (pace.silentSeconds(facts.nowNanos()) > limit + 2 * usualSeconds) {
        pace.onStall(facts.nowNanos());
      }
      return pace.isStalled(facts.nowNanos())
          ? quote.lost(loadsAtHome ? "placement has not loaded the model" : "it returns no results")
          : quote;
    }

    private double usualSeconds(Quote quote) {
      return startupMillis(quote) / 1e3
          + job.sliceItems() * measures.runSeconds(quote) / measures.provenShare(quote);
    }

    /** A site is not at fault while it works for more urgent jobs. */
    private boolean isQueued(Quote quote) {
      return quote.standing() == Standing.LOADED
          && facts.booked().stream()
              .anyMatch(
                  share -> share.site().equals(quote.site()) && share.covers(facts.nowMillis()));
    }

    private boolean isWindowOpen() {
      return wanted
          .window()
          .map(hours -> hours.contains(Instant.ofEpochMilli(facts.nowMillis())))
          .orElse(true);
    }

    /** Excludes the sites that the job's objective or a link's cap rules out. */
    private Quote restrict(Quote quote) {
      if (!quote.isUsable()) {
        return quote;
      }
      if (quote.standing() == Standing.LOADABLE
          && !(steers(market, job.spec()) && market.hasPrices())) {
        return Quote.excluded(
            quote.site(),
            "it lacks the model, which follows only a job with the objective cost, where prices are declared");
      }
      if (wanted.objective() == Objective.ENERGY
          && facts.quotes().stream()
              .anyMatch(other ->
                  other.standing() == Standing.LOADED
                      && other.energyWeight() < quote.energyWeight())) {
        return Quote.excluded(quote.site(), "another site has a lower energyWeight");
      }
      return maxItems(quote) < 1
          ? Quote.excluded(quote.site(), "the transfer would exceed monthlyCapGb")
          : quote;
    }

    Decision decide() {
      Plan plan = plan();
      JobForecast forecast = forecast(plan);
      boolean steers = steers(market, job.spec()) && quotes.stream().anyMatch(Quote::isUsable);
      Plan ready = new Plan(plan.shares().stream().filter(this::isReady).toList(), 0);
      boolean waits = ready.items() == 0 && plan.items() > 0 && isWindowOpen();
      boolean samples = steers && !forecast.late() && needsSample(waits);
      Map<String, Integer> due = !steers ? Map.of() : samples ? sampleSlice() : due(ready);
      dueAtHome = !samples && due.containsKey(market.home());
      String waiting =
          samples ? "a sample of its items measures the run time" : waiting(plan, waits);
      return new Decision(forecast, plan, bookings(plan), steers, due, recalled(), waiting);
    }

    /** Returns whether a share has no reason to wait. */
    private boolean isReady(Plan.Share share) {
      if (!isWindowOpen() || patience == Patience.FOR_LOST_SITE) {
        return false;
      }
      Tariff tariff = market.tariff(share.site());
      return patience == Patience.NONE
          || share.startMillis() <= facts.nowMillis()
          || tariff.cost(1, share.endMillis() - 1) * SAME_BILL >= tariff.cost(1, facts.nowMillis());
    }

    /** A job that makes no progress leaves the workers to others, so it books none. */
    private List<Plan.Share> bookings(Plan plan) {
      if (facts.refused() || estimate(plan).endMillis() == 0) {
        return List.of();
      }
      return quotes.stream()
          .filter(quote ->
              pace(quote.site()).silentSeconds(facts.nowNanos())
                  <= OVERDUE_SECONDS + usualSeconds(quote))
          .flatMap(quote -> plan.at(quote.site()).shares().stream())
          .toList();
    }

    private JobPlanner planner(long fromMillis) {
      return new JobPlanner(tally.left(), fromMillis, wanted.window(), facts.booked());
    }

    private Plan plan() {
      List<Candidate> usable = candidates(Quote::isUsable);
      JobPlanner planner = planner(facts.nowMillis());
      if (wanted.objective() != Objective.COST) {
        return planner.fastest(usable);
      }
      // A clock that has gone back, as after a start without a battery, would let the job wait on.
      if (wanted.finishBy().isEmpty()
          || facts.nowMillis() < job.submittedMillis() - SiteClock.TOLERANCE_MILLIS) {
        return planner.cheapestNow(usable);
      }
      Plan inTime = inTime(facts.nowMillis(), Quote::isUsable);
      if (inTime.unplanned() > 0) {
        return planner.fastest(usable);
      }
      // The plan knows neither the rate that a quota allows, nor that of a model that runs nowhere.
      if (facts.refused() || (!isModelLoaded() && facts.bill().total().items() == 0)) {
        return inTime;
      }
      Optional<Plan> postponed = awaitLostSites(inTime);
      patience = postponed.isPresent() ? Patience.FOR_LOST_SITE : Patience.FOR_PRICE;
      return postponed.orElse(inTime);
    }

    private Plan inTime(long fromMillis, Predicate<Quote> among) {
      long endMillis = wanted.finishBy().orElseThrow().toEpochMilli() - RESERVE_MILLIS;
      List<Candidate> sites =
          quotes.stream()
              .filter(among)
              .map(quote -> candidate(quote).atRate(SAFE_RATE * measures.provenShare(quote)))
              .toList();
      return planner(fromMillis).cheapestBy(sites, endMillis);
    }

    /** Postpones a plan if a lost site would make it cheaper, and if that costs nothing. */
    private Optional<Plan> awaitLostSites(Plan now) {
      if (quotes.stream().noneMatch(quote -> quote.standing() == Standing.LOST)
          || inTime(facts.nowMillis(), quote -> quote.standing() != Standing.EXCLUDED).cost()
                  * SAME_BILL
              >= now.cost()) {
        return Optional.empty();
      }
      return Optional.of(inTime(facts.nowMillis() + WAIT_MILLIS, Quote::isUsable))
          .filter(later -> later.unplanned() == 0 && later.cost() <= now.cost() * SAME_BILL);
    }

    private List<Candidate> candidates(Predicate<Quote> among) {
      return quotes.stream().filter(among).map(this::candidate).toList();
    }

    private Candidate candidate(Quote quote) {
      String site = quote.site();
      double runSeconds = measures.runSeconds(quote);
      int atOnce =
          Math.min(quote.workers(), quote.nodes() * ClaimQueue.SLICES_PER_POOL * job.sliceItems());
      return new Candidate(
          site,
          market.tariff(site),
          runSeconds,
          pace(site)
              .itemsPerSecond(
                  atOnce / (runSeconds + OVERHEAD_SECONDS / job.blockItems()),
                  tally.meanLeftBytes()),
          tally.busyAt(site) > 0 && quote.standing() == Standing.LOADED ? 0 : startupMillis(quote),
          isHome(quote) ? 0 : market.transferCost(site, (double) measures.movedBytes()),
          facts.bill().at(site).modelBytes() > 0 ? 0 : quote.modelCost(),
          maxItems(quote));
    }

    private long startupMillis(Quote quote) {
      long load =
          quote.standing() == Standing.LOADABLE
              ? LOAD_MILLIS + quote.modelBytes() / MODEL_BYTES_PER_MILLI
              : 0;
      return load + (isHome(quote) ? 0 : HAND_OVER_MILLIS);
    }

    private int maxItems(Quote quote) {
      if (isHome(quote)) {
        return Job.MAX_ITEMS;
      }
      long room = Math.max(0, quote.remainingBytes() - quote.modelBytes()) / measures.movedBytes();
      return (int) Math.min(Job.MAX_ITEMS, room) + tally.busyAt(quote.site());
    }

    private boolean isHome(Quote quote) {
      return quote.site().equals(market.home());
    }

    /** Similar items are enough to choose a site. A job waits only on the evidence of its own. */
    private boolean needsSample(boolean waits) {
      boolean unknown = tally.done().isEmpty() && !measures.hasSample();
      boolean proven = tally.sampled() && facts.bill().total().items() > 0;
      return market.hasPrices() && isModelLoaded() && (unknown || (waits && !proven));
    }

    private boolean isModelLoaded() {
      return quotes.stream().anyMatch(quote -> quote.standing() == Standing.LOADED);
    }

    private Map<String, Integer> sampleSlice() {
      boolean begun = quotes.stream().anyMatch(this::runsSample);
      return new JobPlanner(1, facts.nowMillis(), wanted.window(), List.of())
          .cheapestNow(candidates(quote -> quote.standing() == Standing.LOADED)).shares().stream()
              .filter(share -> !begun && isWindowOpen())
              .collect(Collectors.toMap(Plan.Share::site, Plan.Share::items));
    }

    private boolean runsSample(Quote quote) {
      return quote.isUsable()
          && tally.busyAt(quote.site()) > 0
          && !(isHome(quote)
              && pace(quote.site()).silentSeconds(facts.nowNanos()) > SAMPLE_SECONDS);
    }

    private Map<String, Integer> due(Plan ready) {
      Map<String, Integer> due = new TreeMap<>();
      for (Quote quote : quotes) {
        int items = ready.at(quote.site()).items();
        items =
            isHome(quote) ? items : Math.min(items - tally.busyAt(quote.site()), partItems(quote));
        if (items > 0) {
          due.put(quote.site(), items);
        }
      }
      return due;
    }

    /** Returns the size of a site's next part. It has up to two, so that it never waits for one. */
    private int partItems(Quote quote) {
      int parts = tally.parts().getOrDefault(quote.site(), 0);
      int seconds = isQueued(quote) ? QUEUED_PART_SECONDS : PART_SECONDS;
      int usual = (int) Math.ceil(candidate(quote).itemsPerSecond() * seconds);
      if (measures.sampleAt(quote).isEmpty() && !tally.done().containsKey(quote.site())) {
        return parts == 0 ? Math.min(usual, TRIAL_ITEMS) : 0;
      }
      return parts < (isQueued(quote) ? 1 : 2) ? usual : 0;
    }

    /** A lost site may return with its results, so its items are the last to run elsewhere. */
    private Set<String> recalled() {
      double limit = wanted.finishBy().isPresent() ? RECALL_SECONDS : SILENCE_SECONDS;
      return quotes.stream()
          .filter(
              quote -> !quote.isUsable() && tally.open() == 0 && patience != Patience.FOR_LOST_SITE)
          .map(Quote::site)
          .filter(site -> pace(site).silentSeconds(facts.nowNanos()) >= limit)
          .collect(Collectors.toSet());
    }

    private String waiting(Plan plan, boolean waits) {
      if (patience == Patience.FOR_LOST_SITE) {
        return "it waits for a cheaper site to return, as long as its time allows";
      }
      if (waits) {
        return "it starts at %s, which is cheapest and still in time"
            .formatted(Instant.ofEpochMilli(plan.startMillis()).truncatedTo(ChronoUnit.SECONDS));
      }
      List<String> others =
          plan.shares().stream()
              .map(Plan.Share::site)
              .filter(site -> !site.equals(market.home()))
              .distinct()
              .map(site -> "site " + site)
              .toList();
      return others.isEmpty() ? "" : "its items go to " + String.join(", ", others);
    }

    private JobForecast forecast(Plan plan) {
      List<Choice> sites = new ArrayList<>();
      for (Quote quote : quotes) {
        Plan alone =
            planner(facts.nowMillis())
                .fastest(quote.isUsable() ? List.of(candidate(quote)) : List.of());
        sites.add(
            new Choice(
                quote.site(),
                quote.reason(),
                quote.standing() == Standing.LOADABLE,
                estimate(alone),
                estimate(plan.at(quote.site()))));
      }
      long endMillis = Math.max(facts.nowMillis(), estimate(plan).endMillis());
      boolean late =
          wanted
              .finishBy()
              .filter(by -> plan.unplanned() > 0 || endMillis > by.toEpochMilli())
              .isPresent();
      return new JobForecast(sites, estimate(plan), late);
    }

    private Estimate estimate(Plan plan) {
      return measures.hasRunTime() && plan.unplanned() == 0
          ? new Estimate(plan.items(), plan.cost(), plan.startMillis(), plan.endMillis())
          : new Estimate(plan.items(), 0, 0, 0);
    }
  }
}
