// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.journal.SliceItems;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends parts of jobs to other sites according to {@link OffloadPlan} and fetches their results, on
 * its own thread. A partitioned site keeps running its part, and the results are fetched when the
 * link returns.
 *
 * <p>Offloaded slices are claimed in the store like any other (see {@link Offload}). One node
 * manages each job; if two overlap, each result is still stored once. A part that the remote site
 * lost or cancelled runs again. When a part ends for any reason, the remote site is asked to drop
 * it.
 */
public final class Offloader implements StartConditions, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Offloader.class);
  private static final long REFUSED_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final JobContext context;
  private final String site;
  private final String region;
  private final OtherSites sites;
  private final PartFetcher fetcher;
  private final PollBackoff<Offload> backoff = new PollBackoff<>();

  /** The result of the last check of each job. */
  private final Map<JobId, Seen> seen = new ConcurrentHashMap<>();

  /** Sites that refused a part, with the monotonic time of the refusal. */
  private final Map<String, Long> refused = new HashMap<>();

  /** The parts that this node manages, with their parent jobs. */
  private final Map<Offload, Job> tracked = new TreeMap<>();

  /** Ended parts whose sites must still be notified. */
  private final Map<Offload, Job> ended = new TreeMap<>();

  private final Ticker ticker = new Ticker("jobs-offload", this::once);

  private record Seen(Optional<String> elsewhere, List<String> away) {}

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
  }

  public void start() {
    if (!site.isEmpty()) {
      ticker.start();
    }
  }

  /** Describes the job's offloaded parts, for its status. */
  public List<String> waiting(Job job) {
    Seen last = seen.get(job.id());
    return last == null ? List.of() : last.away();
  }

  @Override
  public Optional<String> whyNot(Job job) {
    if (site.isEmpty()) {
      return Optional.empty();
    }
    // Plan now if necessary, or a small job would finish locally before its first check.
    Seen last = seen.get(job.id());
    return last == null
        ? OffloadPlan.of(job, sites.offers(job), 0, Set.of()).elsewhere()
        : last.elsewhere();
  }

  /** Checks every open job once. */
  void once() throws JobException, IOException {
    JobStore store = context.stores().current();
    SortedSet<JobId> open = new TreeSet<>();
    for (OpenJobs.Open each : context.open().list(store)) {
      open.add(each.job().id());
      List<OtherSites.Offer> offers = offers(each.job());
      if (needsCheck(each.job(), offers)) {
        checkJob(store, each, offers);
      }
    }
    seen.keySet().retainAll(open);
    tracked.values().removeIf(job -> context.journal().entry(job.id()).isEmpty());
    ended.values().removeIf(job -> context.journal().entry(job.id()).isEmpty());
    ended.keySet().removeIf(this::tryDropRemotely);
    fetcher.retain(tracked.keySet());
    backoff.retain(tracked.keySet());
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
    return !alone || last == null || !last.away().isEmpty() || last.elsewhere().isPresent();
  }

  private void checkJob(JobStore store, OpenJobs.Open each, List<OtherSites.Offer> offers)
      throws JobException, IOException {
    Job job = each.job();
    boolean cancelled = each.entry().cancelled();
    List<SliceState> states = store.slices(job);
    if (states.stream().allMatch(state -> state.phase() == SliceState.Phase.DONE)) {
      context.open().onDone(each.entry());
    }
    SortedMap<Offload, List<Integer>> away = away(states);
    Set<String> busy = new TreeSet<>();
    away.keySet().forEach(to -> busy.add(to.site()));
    OffloadPlan plan = OffloadPlan.of(job, offers, open(states), busy);
    boolean mine = isMine(store.site(), job);
    SortedMap<Offload, String> waiting = new TreeMap<>();
    for (Map.Entry<Offload, List<Integer>> slices : away.entrySet()) {
      OffloadedPart part =
          new OffloadedPart(store, job, slices.getKey(), slices.getValue(), states);
      if (mine) {
        tracked.put(part.to(), job);
        pollPart(part, cancelled);
      }
      if (part.items() > 0) {
        waiting.put(part.to(), waiting(part));
      }
    }
    endOthers(job, waiting.keySet());
    seen.put(job.id(), new Seen(plan.elsewhere(), List.copyOf(waiting.values())));
    if (mine && !cancelled) {
      for (Map.Entry<String, Integer> share : plan.shares().entrySet()) {
        handOver(store, each.items(), states, share.getKey(), share.getValue());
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
    tracked.forEach(
        (part, parent) -> {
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
    refused.values().removeIf(at -> now - at >= REFUSED_NANOS);
    return sites.offers(job).stream().filter(offer -> !refused.containsKey(offer.site())).toList();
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
    if (sites.isMetered(to.site()) && !backoff.takeTurn(to, context.clock().nanos())) {
      return;
    }
    try {
      Optional<OtherSites.Progress> progress = sites.progress(to.site(), to.job());
      if (progress.isEmpty()) {
        refused.put(to.site(), context.clock().nanos());
      }
      if (progress.isEmpty() || progress.get().cancelled()) {
        part.release();
      } else {
        fetcher.fetch(part, progress.get().done());
      }
    } catch (IOException e) {
      log.debug("jobs: site {}: {}", to.site(), e.getMessage());
    }
  }

  private String waiting(OffloadedPart part) {
    String at = "%d items are at site %s".formatted(part.items(), part.to().site());
    return sites.reaches(part.to().site()) ? at : at + ", to which there is no link now";
  }

  /** Claims the last range of unclaimed slices for another site and sends it there. */
  private void handOver(
      JobStore store, JournalEntry items, List<SliceState> states, String other, int most)
      throws JobException {
    Job job = items.job();
    OffloadPlan.Run run = OffloadPlan.next(items, states, most);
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
      log.info("jobs: {} items of job {} go to site {}", child.items(), job.id(), to.site());
    } catch (IOException e) {
      log.info("jobs: site {} did not accept offloaded items: {}", to.site(), e.getMessage());
      refused.put(to.site(), context.clock().nanos());
      for (int number = to.base(); number < end; number++) {
        var unused = store.change(job.slice(number), SliceChange.release(states.get(number)));
      }
    }
  }

  @Override
  public void close() {
    ticker.close();
  }
}
