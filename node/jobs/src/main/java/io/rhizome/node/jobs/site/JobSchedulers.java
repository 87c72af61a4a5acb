// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.plan.Plan;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The {@link JobScheduler} of each open job, as this node sees it. Every node of a site decides by
 * itself, from the same bills and slices. One thread calls {@link #update} and {@link #retain}; the
 * other methods are thread-safe.
 */
public final class JobSchedulers {
  /** A refusal counts for this time, which is above the longest pause between two attempts. */
  private static final long REFUSAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final Market market;
  private final SiteClock clock;
  private final Map<Job, JobScheduler> schedulers = new HashMap<>();
  private final Map<Job, Long> refusedNanos = new ConcurrentHashMap<>();
  private final NavigableMap<Job, Decided> decisions =
      new ConcurrentSkipListMap<>(Job.MOST_URGENT_FIRST);

  /**
   * The last decision for a job.
   *
   * @param booked the shares of this job and all more urgent ones, by {@link Market#pool}; the next
   *     job reads only these
   */
  private record Decided(JobForecast forecast, Map<Set<String>, List<Plan.Share>> booked) {}

  JobSchedulers(Market market, SiteClock clock) {
    this.market = market;
    this.clock = clock;
  }

  /** Decides anew for a job. Call it for the most urgent job first. */
  JobScheduler.Decision update(
      JournalEntry entry, ItemCounts tally, Bill bill, List<Market.Quote> quotes) {
    Job job = entry.job();
    Long refusal = refusedNanos.get(job);
    boolean refused = refusal != null && clock.nanos() - refusal < REFUSAL_NANOS;
    JobScheduler.Decision decision =
        schedulers
            .computeIfAbsent(job, first -> new JobScheduler(market, job))
            .decide(
                new JobScheduler.Facts(
                    clock.millis(),
                    clock.nanos(),
                    tally,
                    bill,
                    quotes,
                    bookedBefore(job),
                    refused));
    Map<Set<String>, List<Plan.Share>> booked = new HashMap<>(poolsBefore(job));
    booked.merge(
        market.pool(job.spec()),
        decision.bookings(),
        (before, own) -> join(Stream.concat(before.stream(), own.stream())));
    decisions.put(job, new Decided(decision.forecast(), booked));
    return decision;
  }

  /** Notes that items of a job were turned away, and must run later. */
  void onRefusal(Job job) {
    if (decisions.containsKey(job)) {
      refusedNanos.put(job, clock.nanos());
    }
  }

  /** Returns the times for which more urgent jobs take this job's workers at each site. */
  List<Plan.Share> bookedBefore(Job job) {
    Set<String> pool = market.pool(job.spec());
    return join(
        poolsBefore(job).entrySet().stream()
            .filter(other -> !Collections.disjoint(pool, other.getKey()))
            .flatMap(other -> other.getValue().stream()));
  }

  private Map<Set<String>, List<Plan.Share>> poolsBefore(Job job) {
    Map.Entry<Job, Decided> previous = decisions.lowerEntry(job);
    return previous == null ? Map.of() : previous.getValue().booked();
  }

  /** Joins adjacent shares. */
  private static List<Plan.Share> join(Stream<Plan.Share> all) {
    List<Plan.Share> shares =
        all.sorted(
                Comparator.comparing(Plan.Share::site).thenComparingLong(Plan.Share::startMillis))
            .toList();
    Deque<Plan.Share> joined = new ArrayDeque<>();
    for (Plan.Share share : shares) {
      Plan.Share last = joined.peekLast();
      if (last != null
          && last.site().equals(share.site())
          && share.startMillis() <= last.endMillis()) {
        joined.removeLast();
        joined.add(
            new Plan.Share(
                last.site(),
                last.items() + share.items(),
                last.startMillis(),
                Math.max(last.endMillis(), share.endMillis()),
                last.cost() + share.cost()));
      } else {
        joined.add(share);
      }
    }
    return List.copyOf(joined);
  }

  JobForecast forecast(Job job) {
    Decided last = decisions.get(job);
    return last == null ? JobForecast.NONE : last.forecast();
  }

  /** Returns the jobs that are not expected to finish by their time, the most urgent first. */
  public List<JobId> late() {
    return decisions.entrySet().stream()
        .filter(each -> each.getValue().forecast().late())
        .map(each -> each.getKey().id())
        .toList();
  }

  /** Forgets all other jobs. */
  void retain(Set<Job> jobs) {
    refusedNanos.keySet().retainAll(jobs);
    schedulers.keySet().retainAll(jobs);
    decisions.keySet().removeIf(job -> !jobs.contains(job));
  }
}
