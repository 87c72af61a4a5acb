// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.JobInfo;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Formats jobs as text. */
final class JobText {
  private static final String DONE = "DONE";
  private static final String LATENCY = "latency";

  private JobText() {}

  /** Returns 0 if every item succeeded. */
  static int exitStatus(JobInfo job) {
    return job.getState().equals(DONE) && job.getFailed() == 0 ? 0 : ExitStatus.FAILED;
  }

  static String state(JobInfo job) {
    return job.getState().toLowerCase(Locale.ROOT);
  }

  static String model(JobInfo job) {
    return job.getModel() + (job.getVersion() == 0 ? "" : ":" + job.getVersion());
  }

  static String time(long millis) {
    return Instant.ofEpochSecond(Math.floorDiv(millis, 1_000)).toString();
  }

  /** Returns a one-line summary. */
  static String line(JobInfo job) {
    return "job %s is %s: %d of %d items have results, %d of them failed"
        .formatted(job.getId(), state(job), job.getDone(), job.getItems(), job.getFailed());
  }

  static void list(List<JobInfo> jobs, PrintWriter out) {
    Table table = new Table("ID", "MODEL", "STATE", "ITEMS", "DONE", "FAILED", "PRIO", "SUBMITTED");
    for (JobInfo job : jobs) {
      table.row(
          job.getId(),
          model(job),
          state(job),
          Integer.toString(job.getItems()),
          Integer.toString(job.getDone()),
          Integer.toString(job.getFailed()),
          Integer.toString(job.getPriority()),
          time(job.getSubmittedMillis()));
    }
    table.print(out);
  }

  /** Prints all details of a job. */
  static void print(JobInfo job, PrintWriter out) {
    out.println(line(job));
    out.println("model      " + model(job));
    out.println("tenant     " + (job.getTenant().isEmpty() ? "-" : job.getTenant()));
    out.println("priority   " + job.getPriority());
    out.println("running    " + job.getRunning() + " items, " + job.getReruns() + " run again");
    out.println("submitted  " + time(job.getSubmittedMillis()));
    out.println(
        "expires    "
            + (job.getExpiresMillis() == 0 ? "not while it runs" : time(job.getExpiresMillis())));
    printPlacement(job, out);
    job.getWaitingList().forEach(reason -> out.println("waiting    " + reason));
    JobCosts.print(job, out);
  }

  /** Prints the placement settings that differ from the defaults. */
  private static void printPlacement(JobInfo job, PrintWriter out) {
    if (!job.getObjective().isEmpty() && !job.getObjective().equals(LATENCY)) {
      out.println("objective  " + job.getObjective());
    }
    if (!job.getWindow().isEmpty()) {
      out.println("window     " + job.getWindow());
    }
    if (job.getOnMains()) {
      out.println("power      mains only");
    }
    if (!job.getFromSite().isEmpty()) {
      out.println("from site  " + job.getFromSite());
    }
  }
}
