// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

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
 * Has other sites work on parts of this site's jobs, as {@link OffloadPlan} says, and fetches what
 * came of it, on a thread of its own. While a site is cut off it works on what it was given, and
 * its results are fetched once it is reached again. What is away is claimed in the store like any
 * slice (see {@link Offload}); of a job one node of this site does it, and where two do each result
 * is kept once. A part that the other site does not know, or gave up, is done anew. What is not
 * away any more, whatever came of it, the other site is told that it need not keep.
 */
public final class Offloader implements StartConditions, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Offloader.class);
  private static final long REFUSED_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final JobContext parts;
  private final String site;
  private final String region;
  private final OtherSites sites;
  private final PartFetcher fetcher;

  /** What this node found of a job the last time that it looked. */
  private final Map<JobId, Seen> seen = new ConcurrentHashMap<>();

  /** Sites that took nothing over, with the time on the monotonic clock. */
  private final Map<String, Long> refused = new HashMap<>();

  /** Parts that this node looks after, each with its job. */
  private final Map<Offload, Job> followed = new TreeMap<>();

  /** Parts that are not away any more, of which their sites are still to be told. */
  private final Map<Offload, Job> over = new TreeMap<>();

  private final Ticker ticker = new Ticker("jobs-offload", this::once);

  private record Seen(Optional<String> elsewhere, List<String> away) {}

  /**
   * For this site; {@link #start} begins.
   *
   * @param site what it is called; where it has no name nothing is handed over
   * @param region where items come from whose job does not know
   */
  public Offloader(JobContext parts, String site, String region, OtherSites sites) {
    this.parts = parts;
    this.site = site;
    this.region = region;
    this.sites = sites;
    this.fetcher = new PartFetcher(sites, parts.answers(), parts.clock()::nanos);
  }

  /** Begins. */
  public void start() {
    if (!site.isEmpty()) {
      ticker.start();
    }
  }

  /** Where another site works on a job, or on a part of it, and what is waited for. */
  public List<String> waiting(Job job) {
    Seen last = seen.get(job.id());
    return last == null ? List.of() : last.away();
  }

  @Override
  public Optional<String> whyNot(Job job) {
    if (site.isEmpty()) {
      return Optional.empty();
    }
    // A small job would be done here before this node looks at it for the first time.
    Seen last = seen.get(job.id());
    return last == null
        ? OffloadPlan.of(job, sites.offers(job), 0, Set.of()).elsewhere()
        : last.elsewhere();
  }

  /** Looks at every open job once. */
  void once() throws JobException, IOException {
    JobStore store = parts.stores().current();
    SortedSet<JobId> open = new TreeSet<>();
    for (OpenJobs.Open each : parts.open().list(store)) {
      open.add(each.job().id());
      List<OtherSites.Offer> offers = offers(each.job());
      if (isWorthALook(each.job(), offers)) {
        look(store, each, offers);
      }
    }
    seen.keySet().retainAll(open);
    followed.values().removeIf(job -> parts.journal().entry(job.id()).isEmpty());
    over.values().removeIf(job -> parts.journal().entry(job.id()).isEmpty());
    over.keySet().removeIf(this::isTold);
    fetcher.retain(followed.keySet());
  }

  /** Tells a site that it need not keep a part. */
  private boolean isTold(Offload part) {
    try {
      if (sites.reaches(part.site())) {
        sites.giveUp(part.site(), part.job());
        return true;
      }
    } catch (IOException e) {
      log.debug("jobs: site {} is told later: {}", part.site(), e.getMessage());
    }
    return false;
  }

  /** To read all its slices takes time: not where no other site can have a part. */
  private boolean isWorthALook(Job job, List<OtherSites.Offer> offers) {
    Seen last = seen.get(job.id());
    boolean alone = offers.stream().allMatch(offer -> offer.site().isEmpty());
    return !alone || last == null || !last.away().isEmpty() || last.elsewhere().isPresent();
  }

  private void look(JobStore store, OpenJobs.Open each, List<OtherSites.Offer> offers)
      throws JobException, IOException {
    Job job = each.job();
    boolean cancelled = each.entry().cancelled();
    List<SliceState> states = store.slices(job);
    if (states.stream().allMatch(state -> state.phase() == SliceState.Phase.DONE)) {
      parts.open().onDone(each.entry());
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
        followed.put(part.to(), job);
        follow(part, cancelled);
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

  /** Of a job only these parts are away still. */
  private void endOthers(Job job, Set<Offload> away) {
    followed.forEach(
        (part, parent) -> {
          if (parent.equals(job) && !away.contains(part)) {
            over.put(part, job);
          }
        });
    followed.keySet().removeAll(over.keySet());
  }

  private static int open(List<SliceState> states) {
    return (int) states.stream().filter(OffloadPlan::isOpen).count();
  }

  private List<OtherSites.Offer> offers(Job job) {
    long now = parts.clock().nanos();
    refused.values().removeIf(at -> now - at >= REFUSED_NANOS);
    return sites.offers(job).stream().filter(offer -> !refused.containsKey(offer.site())).toList();
  }

  /** One node at a time looks after a job. */
  private boolean isMine(Site now, Job job) {
    List<String> present = List.copyOf(now.present());
    return !present.isEmpty()
        && present
            .get(Math.floorMod(job.id().text().hashCode(), present.size()))
            .equals(parts.self());
  }

  /** Fetches what is there of a part; has what will not come from there done here. */
  private void follow(OffloadedPart part, boolean cancelled) throws JobException {
    Offload to = part.to();
    if (cancelled) {
      part.release();
      return;
    }
    try {
      Optional<OtherSites.Progress> progress = sites.progress(to.site(), to.job());
      if (progress.isEmpty()) {
        refused.put(to.site(), parts.clock().nanos());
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

  /** Claims the last run of slices that nobody works on for that site, and sends them there. */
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
    Duration left = parts.journal().left(job);
    Job child = to.child(job, site, region, end - to.base(), left, parts.clock().millis());
    try {
      sites.handOver(
          to.site(),
          child,
          items.bytes(to.base(), end),
          taker -> {
            for (int number = to.base(); number < end; number++) {
              try (SliceItems slice = parts.journal().items(items, number)) {
                for (int i = 0; i < job.slice(number).count(); i++) {
                  taker.take(slice.next());
                }
              }
            }
          });
      // Where another node looked for it while it was on its way, it is to be given up there.
      followed.put(to, job);
      log.info("jobs: {} items of job {} go to site {}", child.items(), job.id(), to.site());
    } catch (IOException e) {
      log.info("jobs: site {} does not take items over now: {}", to.site(), e.getMessage());
      refused.put(to.site(), parts.clock().nanos());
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
