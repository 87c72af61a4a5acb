// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.block.BlockSize;
import io.rhizome.node.jobs.plan.Plan;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A submission that only counts its items, measures a few, and estimates the job. */
final class DryRun implements Jobs.Upload {
  private static final long QUOTES_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long PAUSE_MILLIS = 50;

  private final JobContext context;
  private final SiteJobs.Limits limits;
  private final JobSpec spec;
  private final BlockSize blockSize;
  private final Supplier<List<Plan.Share>> booked;
  private final SampleItems samples = new SampleItems();
  private int items;
  private long bytes;

  /**
   * Starts a dry run.
   *
   * @param booked supplies the shares of the jobs that would come before this one
   */
  DryRun(
      JobContext context, SiteJobs.Limits limits, JobSpec spec, Supplier<List<Plan.Share>> booked) {
    this.context = context;
    this.limits = limits;
    this.spec = spec;
    this.blockSize = limits.blockSizeOf(spec);
    this.booked = booked;
  }

  @Override
  public void add(byte[] item) throws JobException {
    var _ = limits.require(item.length, items, bytes, blockSize);
    samples.add(item);
    items++;
    bytes += item.length;
  }

  @Override
  public JobStatus accept() throws JobException {
    if (items == 0) {
      throw new JobException(JobException.Code.INVALID, "items: a job needs at least one");
    }
    Job job = new Job(spec, items, context.clock().millis(), blockSize.items(items, bytes));
    List<Market.Quote> quotes;
    try {
      context.market().measure(job, samples.draw(), Math.max(1, bytes / items));
      quotes = awaitQuotes();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new JobException(JobException.Code.UNAVAILABLE, "this node is shutting down", e);
    }
    JobScheduler.Facts facts =
        new JobScheduler.Facts(
            context.clock().millis(),
            context.clock().nanos(),
            ItemCounts.ofNew(job, bytes),
            Bill.NONE,
            quotes,
            booked.get(),
            false);
    JobForecast forecast = new JobScheduler(context.market(), job).decide(facts).forecast();
    return new JobStatus(job, JobStatus.State.DRY_RUN, 0, 0, 0, 0, List.of(), Bill.NONE, forecast);
  }

  private List<Market.Quote> awaitQuotes() throws JobException, InterruptedException {
    long begun = context.clock().nanos();
    while (context.clock().nanos() - begun < QUOTES_NANOS) {
      Optional<List<Market.Quote>> quotes = context.market().quotes(spec);
      if (quotes.isPresent()) {
        return quotes.get();
      }
      Thread.sleep(PAUSE_MILLIS);
    }
    throw new JobException(
        JobException.Code.UNAVAILABLE,
        "other sites did not answer within a minute; see `rhizome status`");
  }

  @Override
  public void close() {
    samples.clear();
  }
}
