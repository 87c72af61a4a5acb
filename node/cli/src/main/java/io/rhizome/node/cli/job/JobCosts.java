// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobProtocol;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.JobEstimate;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobSite;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Formats a job's choice of sites and its bill. Prices have the scale of the Site documents. */
final class JobCosts {
  private static final MathContext DIGITS = new MathContext(3);
  private static final String NONE = "-";

  private JobCosts() {}

  static void printDryRun(JobInfo job, PrintWriter out) {
    out.println(
        "dry run of %d items for %s; nothing was submitted"
            .formatted(job.getItems(), JobText.model(job)));
    print(job, out);
  }

  /** Prints the times, the estimates while the job runs, and the bill once it has one. */
  static void print(JobInfo job, PrintWriter out) {
    boolean estimated = job.getSitesList().stream().anyMatch(JobSite::hasAlone);
    List<JobSite> used =
        job.getSitesList().stream()
            .filter(site -> site.getItems() > 0 || site.getMovedBytes() > 0)
            .toList();
    if (job.getFinishByMillis() > 0) {
      out.println("finish by  " + JobText.time(job.getFinishByMillis()));
    }
    if (estimated) {
      out.println("estimate   " + estimate(job));
    } else if (job.getEndMillis() > 0) {
      out.println("ended      " + JobText.time(job.getEndMillis()));
    }
    if (!used.isEmpty()) {
      out.println(
          "cost       " + amount(job.getCost()) + (JobProtocol.running(job) ? " so far" : ""));
    }
    if (job.getLate()) {
      out.println("late       " + lateness(job));
    }
    if (estimated) {
      out.println();
      printChoice(job.getSitesList(), out);
    }
    if (!used.isEmpty()) {
      out.println();
      printBill(used, out);
    }
  }

  private static String estimate(JobInfo job) {
    return job.getEndMillis() == 0
        ? "none: no site can take all items, or the model has not run yet"
        : "costs %s in all, ends at %s"
            .formatted(amount(job.getEstimatedCost()), JobText.time(job.getEndMillis()));
  }

  /** Says by how much a late job misses its time. */
  static String lateness(JobInfo job) {
    if (job.getEndMillis() == 0) {
      return "no site can finish it in time; see why sites are excluded";
    }
    long seconds =
        Math.max(1, TimeUnit.MILLISECONDS.toSeconds(job.getEndMillis() - job.getFinishByMillis()));
    String by = seconds < 120 ? seconds + " s" : seconds / 60 + " min";
    String first =
        !job.getWindow().isEmpty()
            ? "widen --window, "
            : job.getWaitingCount() > 0 ? "see why it waits, " : "";
    return job.getDone() == job.getItems()
        ? "it ended %s after its time".formatted(by)
        : "it will end about %s after its time; %sadd nodes, or allow more sites"
            .formatted(by, first);
  }

  private static void printChoice(List<JobSite> sites, PrintWriter out) {
    Table table =
        new Table("SITE", "COST ALONE", "END ALONE", "PLANNED ITEMS", "COST", "START", "NOTE");
    for (JobSite site : sites) {
      JobEstimate alone = site.getAlone();
      JobEstimate planned = site.getPlanned();
      table.row(
          name(site),
          cost(alone),
          time(alone.getEndMillis()),
          Integer.toString(planned.getItems()),
          cost(planned),
          time(planned.getStartMillis()),
          !site.getExcluded().isEmpty()
              ? "excluded: " + site.getExcluded()
              : site.getNeedsModel() ? "must load the model" : NONE);
    }
    table.print(out);
  }

  private static void printBill(List<JobSite> sites, PrintWriter out) {
    Table table = new Table("SITE", "ITEMS", "RUN TIME", "COMPUTE", "MOVED", "TRANSFER");
    for (JobSite site : sites) {
      table.row(
          name(site),
          Integer.toString(site.getItems()),
          amount(site.getRunSeconds()) + " s",
          amount(site.getComputeCost()),
          amount(site.getMovedBytes() / 1e6) + " MB",
          amount(site.getTransferCost()));
    }
    table.print(out);
  }

  private static String name(JobSite site) {
    return site.getSite().isEmpty() ? "(no site)" : site.getSite();
  }

  private static String cost(JobEstimate estimate) {
    return estimate.getEndMillis() == 0 ? NONE : amount(estimate.getCost());
  }

  private static String time(long millis) {
    return millis == 0 ? NONE : JobText.time(millis);
  }

  /** Rounds to three digits, but never a whole amount. */
  static String amount(double value) {
    return value >= 100
        ? Long.toString(Math.round(value))
        : BigDecimal.valueOf(value).round(DIGITS).stripTrailingZeros().toPlainString();
  }
}
