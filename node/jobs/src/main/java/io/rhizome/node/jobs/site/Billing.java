// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.journal.Journal;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds what jobs use to their bills in the site's store. Usage is collected for a moment, so that
 * short slices do not each cost a write. A crash loses that moment's usage. Thread-safe.
 */
public final class Billing {
  private static final Logger log = LoggerFactory.getLogger(Billing.class);
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final double NANOS_PER_SECOND = 1e9;

  private final Market market;
  private final SiteClock clock;
  private final Journal journal;

  /** The jobs that were written within the last period, and their usage since. */
  private final Map<Job, Pending> pending = new HashMap<>();

  private record Pending(Bill unwritten, long writtenNanos) {}

  Billing(Market market, SiteClock clock, Journal journal) {
    this.market = market;
    this.clock = clock;
    this.journal = journal;
  }

  /** Returns the bill for the items of a request that this node had answered. */
  Bill ofRequest(ItemRunner.Answered answered, int items, int itemBytes) {
    String site = answered.site();
    int resultBytes = answered.answer().length;
    long now = clock.millis();
    double cost = market.tariff(site).cost(answered.runNanos() / NANOS_PER_SECOND, now);
    Usage usage = Usage.ofRuns(items, answered.runNanos(), resultBytes, cost, now);
    return Bill.NONE.plus(site, usage.plus(ofTransfer(site, (long) itemBytes + resultBytes)));
  }

  /** Returns the usage of bytes that moved between this site and another. */
  Usage ofTransfer(String site, long bytes) {
    return site.equals(market.home())
        ? Usage.NONE
        : Usage.ofTransfer(bytes, 0, market.transferCost(site, (double) bytes));
  }

  void add(JobStore store, Job job, String site, Usage usage) {
    add(store, job, Bill.NONE.plus(site, usage));
  }

  /** Adds to a job's bill, unless the job is not metered. */
  synchronized void add(JobStore store, Job job, Bill more) {
    if (!more.sites().isEmpty() && market.meters(job.spec())) {
      Pending before =
          pending.getOrDefault(job, new Pending(Bill.NONE, clock.nanos() - PERIOD_NANOS));
      pending.put(job, new Pending(before.unwritten().plus(more), before.writtenNanos()));
    }
    write(store, PERIOD_NANOS);
  }

  /** Writes all usage. What cannot be written now is kept for the next call. */
  synchronized void flush(JobStore store) {
    write(store, 0);
  }

  private void write(JobStore store, long ageNanos) {
    long now = clock.nanos();
    for (Map.Entry<Job, Pending> each : Map.copyOf(pending).entrySet()) {
      Job job = each.getKey();
      Bill unwritten = each.getValue().unwritten();
      if (now - each.getValue().writtenNanos() < ageNanos) {
        continue;
      }
      if (unwritten.sites().isEmpty() || journal.entry(job.id()).isEmpty()) {
        pending.remove(job);
        continue;
      }
      try {
        store.addToBill(job, unwritten);
        pending.put(job, new Pending(Bill.NONE, now));
      } catch (JobException e) {
        log.debug("jobs: the bill of job {} is written later: {}", job.id(), e.getMessage());
      }
    }
  }
}
