// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobLoop;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.journal.SliceItems;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends parts of jobs to other sites according to their {@link JobInstructions} and fetches their
 * results, on its own thread. A partitioned site keeps running its part, and the results are
 * fetched when the link returns.
 *
 * <p>Offloaded slices are claimed in the store like any other (see {@link Offload}). One node
 * manages each job; if two overlap, each result is still stored once. A part that the remote site
 * lost or cancelled runs again. When a part ends for any reason, the remote site is asked to drop
 * it.
 */
public final class Offloader implements StartConditions, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Offloader.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration END_LIMIT = Duration.ofSeconds(5);
  private static final long SHUNNED_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final JobContext context;
  private final String site;
  private final String region;
  private final OtherSites sites;
  private final PartFetcher fetcher;
  private final PollBackoff<Offload> backoff = new PollBackoff<>();

  /** The result of the last check of each job. */
  private final Map<JobId, Seen> seen = new ConcurrentHashMap<>();

  /** Sites that get no part for a while, because they refused or failed one. */
  private final Map<String, Shun> shunned = new HashMap<>();

  /** The parts that this node manages, with their parent jobs. */
  private final Map<Offload, Job> tracked = new TreeMap<>();

  /** Ended parts whose sites must still be notified. */
  private final Map<Offload, Job> ended = new TreeMap<>();

  private final JobLoop loop;
  private volatile boolean owesNotices;

  /**
   * The last check of a job.
   *
   * @param claims the slices that this node has claimed since
   */
  private record Seen(
      Job job, JobInstructions instructions, List<String> away, AtomicInteger claims) {}

  private record Shun(String why, long sinceNanos) {}

  /**
   * Creates an offloader, which is idle until {@link #start}.
   *
   * @param site this site's name; if empty, nothing is offloaded
   * @param region the origin of jobs that name none
   */
  public Offloader(JobContext context, String site, String region, OtherSites sites) {
    this.context = context;
    this.site = site;
    this.region = region;
    this.sites = sites;
    this.fetcher = new PartFetcher(sites, context.answers(), context.clock()::nanos);
    this.loop =
        new JobLoop(
            "jobs-offload", PAUSE, this::once, () -> owesNotices || !context.stores().isClosed());
  }

  /** Starts the checks. A node without a site starts them with its first job that needs a plan. */
  public void start() {
    if (!site.isEmpty()) {
      loop.start();
    }
  }

  /** Resumes the checks when the store opens. Thread-safe. */
  public void wake() {
    loop.wake();
  }

  /** Describes the job's offloaded parts, for its status. */
  public List<String> waiting(Job job) {
    Seen last = seen.get(job.id());
    return last == null ? List.of() : last.away();
  }

  @Override
  public Optional<String> whyNot(Job job) {
    if (site.isEmpty() && JobScheduler.isPlanned(context.market(), job.spec())) {
      loop.start();
    }
    Seen last = seen.get(job.id());
    return instructions(job).whyNot(last == null ? 0 : last.claims().get());
  }

  @Override
  public void onClaim(Job job) {
    Seen last = seen.get(job.id());
    if (last != null) {
      last.claims().incrementAndGet();
    }
  }

  private JobInstructions instructions(Job job) {
    Seen last = seen.get(job.id());
    if (last != null) {
      return last.instructions();
    }
    // Plan now if necessary, or a small job would finish locally before its first check.
    if (JobScheduler.steers(context.market(), job.spec())) {
      return JobInstructions.UNDECIDED;
    }
    JobInstructions instructions = unsteered(job, sites.offers(job), 0, Set.of());
    // Until its first check, nothing would keep the items of a part within this site.
    return instructions.inSite() ? JobInstructions.UNDECIDED : instructions;
  }

  /** Returns whether the items that this node starts must run within this site. Does not block. */
  public boolean keepsInSite(JobId job) {
    Seen last = seen.get(job);
    return last != null && last.instructions().inSite();
  }

  /** Returns the jobs whose items must run within this site now. Does not block. */
  public List<Job> keptInSite() {
    return seen.values().stream()
        .filter(last -> last.instructions().inSite())
        .map(Seen::job)
        .toList();
  }

  /** Checks every open job once, the most urgent first. */
  void once() throws JobException, IOException {
    if (!context.stores().isClosed()) {
      checkJobs(context.stores().current());
    }
    tracked.values().removeIf(job -> context.journal().entry(job.id()).isEmpty());
    ended.values().removeIf(job -> context.journal().entry(job.id()).isEmpty());
    ended.keySet().removeIf(this::tryDropRemotely);
    owesNotices = !ended.isEmpty();
    fetcher.retain(tracked.keySet());
    backoff.retain(tracked.keySet());
  }

  private void checkJobs(JobStore store) throws JobException, IOException {
    List<OpenJobs.Open> open = new ArrayList<>(context.open().list(store));
    open.sort(Comparator.comparing(OpenJobs.Open::job, Job.MOST_URGENT_FIRST));
    context
        .schedulers()
        .retain(
            open.stream()
                .filter(each -> !each.entry().cancelled())
                .map(OpenJobs.Open::job)
                .collect(Collectors.toSet()));
    for (OpenJobs.Open each : open) {
      List<OtherSites.Offer> offers = offers(each.job());
      if (needsCheck(each.job(), offers)) {
        checkJob(store, each, offers);
      }
    }
    context.billing().flush(store);
    seen.keySet().retainAll(open.stream().map(each -> each.job().id()).collect(Collectors.toSet()));
  }

  /** Asks the remote site to drop a part. Returns whether that succeeded. */
  private boolean tryDropRemotely(Offload part) {
    try {
      if (sites.reaches(part.site())) {
        sites.giveUp(part.site(), part.job());
        return true;
      }
    } catch (IOException e) {
      log.debug("jobs: site {} will be notified later: {}", part.site(), e.getMessage());
    }
    return false;
  }

  /** Reading all slices is expensive, so it is skipped if no other site can have a part. */
  private boolean needsCheck(Job job, List<OtherSites.Offer> offers) {
    Seen last = seen.get(job.id());
    boolean alone = offers.stream().allMatch(offer -> offer.site().isEmpty());
    return !alone
        || last == null
        || !last.away().isEmpty()
        || !last.instructions().equals(JobInstructions.NONE)
        || JobScheduler.isPlanned(context.market(), job.spec());
  }

  private void checkJob(JobStore store, OpenJobs.Open each, List<OtherSites.Offer> offers)
      throws JobException, IOException {
    Job job = each.job();
    boolean cancelled = each.entry().cancelled();
    boolean mine = isMine(store.site(), job);
    List<SliceState> states = store.slices(job);
    List<OffloadedPart> parts = new ArrayList<>();
    away(states)
        .forEach((to, slices) -> parts.add(new OffloadedPart(store, job, to, slices, states)));
    if (mine) {
      for (OffloadedPart part : parts) {
        tracked.put(part.to(), job);
        pollPart(part, cancelled);
      }
    }
    boolean done = states.stream().allMatch(state -> state.phase() == SliceState.Phase.DONE);
    JobInstructions instructions =
        cancelled || done ? JobInstructions.NONE : instructions(store, each, offers, states);
    SortedMap<Offload, String> waiting = new TreeMap<>();
    for (OffloadedPart part : parts) {
      if (mine && instructions.recalled().contains(part.to().site())) {
        log.info(
            "jobs: {} items of job {} are taken back from site {}",
            part.items(),
            job.id(),
            part.to().site());
        shun(part.to().site(), "it returned no results");
        part.release();
      }
      if (part.items() > 0) {
        waiting.put(part.to(), waiting(part));
      }
    }
    endOthers(job, waiting.keySet());
    if (done) {
      context.open().onDone(each.entry());
    }
    seen.put(
        job.id(), new Seen(job, instructions, List.copyOf(waiting.values()), new AtomicInteger()));
    if (mine) {
      for (Map.Entry<String, Integer> share : instructions.shares().entrySet()) {
        handOver(store, each.items(), states, share.getKey(), share.getValue());
      }
      chargeModel(store, job, instructions, states);
    }
  }

  private JobInstructions instructions(
      JobStore store, OpenJobs.Open each, List<OtherSites.Offer> offers, List<SliceState> states)
      throws JobException {
    Job job = each.job();
    ItemCounts tally = ItemCounts.of(each.items(), states, site);
    if (JobScheduler.isPlanned(context.market(), job.spec())) {
      Optional<List<Market.Quote>> quotes =
          context.market().quotes(job.spec()).map(this::withShunned);
      if (quotes.isPresent()) {
        JobScheduler.Decision decision =
            context
                .schedulers()
                .update(each.items(), tally, store.bills(List.of(job)).get(0), quotes.get());
        if (decision.steers()) {
          return JobInstructions.following(job, decision, tally, quotes.get(), site);
        }
      } else if (JobScheduler.steers(context.market(), job.spec())) {
        return JobInstructions.UNDECIDED;
      }
    }
    return unsteered(job, offers, open(states), tally.parts().keySet());
  }

  private JobInstructions unsteered(
      Job job, List<OtherSites.Offer> offers, int open, Set<String> busy) {
    JobSpec spec = job.spec();
    if (!spec.source().site().isEmpty()) {
      // The origin has chosen this site for its price.
      boolean chosen =
          spec.placement().objective() == JobPlacement.Objective.COST
              && context.market().hasPrices();
      return chosen ? JobInstructions.IN_SITE : JobInstructions.NONE;
    }
    return site.isEmpty()
        ? JobInstructions.NONE
        : JobInstructions.following(OffloadPlan.of(job, offers, open, busy));
  }

  private List<Market.Quote> withShunned(List<Market.Quote> quotes) {
    return quotes.stream()
        .map(quote ->
            Optional.ofNullable(shunned.get(quote.site()))
                .map(shun -> quote.lost(shun.why()))
                .orElse(quote))
        .toList();
  }

  private void shun(String other, String why) {
    shunned.put(other, new Shun(why, context.clock().nanos()));
  }

  /** Charges the transfer of the model to each site that has now been given items without it. */
  private void chargeModel(
      JobStore store, Job job, JobInstructions instructions, List<SliceState> states)
      throws JobException {
    for (Market.Quote quote : instructions.newSites()) {
      boolean given =
          quote.site().equals(site)
              || away(states).keySet().stream().anyMatch(to -> to.site().equals(quote.site()));
      if (given && store.bills(List.of(job)).get(0).at(quote.site()).modelBytes() == 0) {
        store.addToBill(
            job,
            Bill.NONE.plus(
                quote.site(), Usage.ofTransfer(0, quote.modelBytes(), quote.modelCost())));
      }
    }
  }

  /** The slices that other sites work on. */
  private static SortedMap<Offload, List<Integer>> away(List<SliceState> states) {
    SortedMap<Offload, List<Integer>> away = new TreeMap<>();
    for (int i = 0; i < states.size(); i++) {
      int number = i;
      Offload.of(states.get(i))
          .ifPresent(to -> away.computeIfAbsent(to, none -> new ArrayList<>()).add(number));
    }
    return away;
  }

  /** Marks all parts of the job as ended, except the given ones. */
  private void endOthers(Job job, Set<Offload> away) {
    tracked.forEach((part, parent) -> {
      if (parent.equals(job) && !away.contains(part)) {
        ended.put(part, job);
      }
    });
    tracked.keySet().removeAll(ended.keySet());
  }

  private static int open(List<SliceState> states) {
    return (int) states.stream().filter(OffloadPlan::isOpen).count();
  }

  private List<OtherSites.Offer> offers(Job job) {
    long now = context.clock().nanos();
    shunned.values().removeIf(shun -> now - shun.sinceNanos() >= SHUNNED_NANOS);
    return sites.offers(job).stream().filter(offer -> !shunned.containsKey(offer.site())).toList();
  }

  /** Assigns each job to one live node. */
  private boolean isMine(Site now, Job job) {
    List<String> present = List.copyOf(now.present());
    return !present.isEmpty()
        && present
            .get(Math.floorMod(job.id().text().hashCode(), present.size()))
            .equals(context.self());
  }

  /** Fetches a part's available results, or releases the part if none will come. */
  private void pollPart(OffloadedPart part, boolean cancelled) throws JobException {
    Offload to = part.to();
    if (cancelled) {
      part.release();
      return;
    }
    if (!sites.reaches(to.site())) {
      return;
    }
    if (sites.isMetered(to.site()) && !backoff.takeTurn(to, context.clock().nanos())) {
      return;
    }
    try {
      Optional<OtherSites.Progress> progress = sites.progress(to.site(), to.job());
      if (progress.isEmpty()) {
        shun(to.site(), "it lost a part");
      }
      if (progress.isEmpty() || progress.get().cancelled()) {
        part.release();
      } else {
        fetcher.fetch(
            part, progress.get().done(), new PartCharges(context, part, progress.get().used()));
      }
    } catch (IOException e) {
      log.debug("jobs: site {}: {}", to.site(), e.getMessage());
    }
  }

  private String waiting(OffloadedPart part) {
    String at = "%d items are at site %s".formatted(part.items(), part.to().site());
    return sites.reaches(part.to().site()) ? at : at + ", to which there is no link now";
  }

  /** Claims a range of unclaimed slices for another site and sends it there. */
  private void handOver(
      JobStore store, JournalEntry items, List<SliceState> states, String other, int most)
      throws JobException {
    Job job = items.job();
    OffloadPlan.Run run =
        most == 1 && JobScheduler.steers(context.market(), job.spec())
            ? OffloadPlan.nextSample(items, states)
            : OffloadPlan.next(items, states, most);
    if (run.from() == run.end()) {
      return;
    }
    Offload to = Offload.of(site, other, job, run.from(), states.get(run.from()));
    int claimed = run.from();
    while (claimed < run.end() && claim(store, job.slice(claimed), to, states)) {
      claimed++;
    }
    if (claimed > run.from()) {
      send(store, items, states, to, claimed);
    }
  }

  private static boolean claim(JobStore store, Slice slice, Offload to, List<SliceState> states)
      throws JobException {
    Optional<SliceState> mine =
        store.change(slice, SliceChange.claim(to.owner(), states.get(slice.number())));
    mine.ifPresent(state -> states.set(slice.number(), state));
    return mine.isPresent();
  }

  private void send(
      JobStore store, JournalEntry items, List<SliceState> states, Offload to, int end)
      throws JobException {
    Job job = items.job();
    Duration left = context.journal().remainingLifetime(job);
    Job child = to.child(job, site, region, end - to.base(), left, context.clock().millis());
    try {
      sites.handOver(
          to.site(),
          child,
          taker -> {
            for (int number = to.base(); number < end; number++) {
              try (SliceItems slice = context.journal().items(items, number)) {
                for (int i = 0; i < job.slice(number).count(); i++) {
                  taker.accept(slice.next());
                }
              }
            }
          });
      // Track the part now: if a peer released it during the transfer, it must be dropped
      // remotely.
      tracked.put(to, job);
      context
          .billing()
          .add(
              store,
              job,
              to.site(),
              context.billing().ofTransfer(to.site(), items.bytes(to.base(), end)));
      log.info("jobs: {} items of job {} go to site {}", child.items(), job.id(), to.site());
    } catch (IOException e) {
      log.info("jobs: site {} did not accept offloaded items: {}", to.site(), e.getMessage());
      shun(to.site(), "it did not accept a part: " + e.getMessage());
      for (int number = to.base(); number < end; number++) {
        states.set(
            number,
            store
                .change(job.slice(number), SliceChange.release(states.get(number)))
                .orElse(states.get(number)));
      }
    }
  }

  @Override
  public void close() {
    loop.abort();
    loop.end(END_LIMIT);
  }
}
