// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.List;

/**
 * The progress of a job.
 *
 * @param done the items with a result, including failed ones
 * @param failed the items whose result is an error
 * @param running the items in claimed slices
 * @param reruns the items of reclaimed slices; an upper bound on repeated runs
 * @param waiting the reasons why items wait, if any
 * @param bill empty unless the job is metered
 * @param expiresMillis the time of its deletion, in Unix milliseconds; 0 while it runs, or if
 *     unknown
 */
public record JobStatus(
    Job job,
    State state,
    int done,
    int failed,
    int running,
    int reruns,
    List<String> waiting,
    Bill bill,
    JobForecast forecast,
    long expiresMillis) {
  /** The lifecycle state of a job. */
  public enum State {
    /** Some items have no result yet. */
    RUNNING,
    /** Every item has a result. */
    DONE,
    /** The job was cancelled. Existing results are kept. */
    CANCELLED,
    /** The job was only estimated, and does not exist. */
    DRY_RUN
  }

  /** Creates a status without a time of deletion, which only a journal knows. */
  public JobStatus(
      Job job,
      State state,
      int done,
      int failed,
      int running,
      int reruns,
      List<String> waiting,
      Bill bill,
      JobForecast forecast) {
    this(job, state, done, failed, running, reruns, waiting, bill, forecast, 0);
  }

  /** Creates the status of a job without a bill or an estimate. */
  public JobStatus(
      Job job, State state, int done, int failed, int running, int reruns, List<String> waiting) {
    this(job, state, done, failed, running, reruns, waiting, Bill.NONE, JobForecast.NONE);
  }

  public JobStatus {
    waiting = List.copyOf(waiting);
  }

  /** Adds up the states of a job's slices. The status has no reasons and no estimate. */
  static JobStatus of(JobStore.Entry entry, List<SliceState> slices, Bill bill) {
    Job job = entry.job();
    int done = 0;
    int failed = 0;
    int running = 0;
    int reruns = 0;
    int number = 0;
    for (SliceState state : slices) {
      int count = job.slice(number++).count();
      failed += state.phase() == SliceState.Phase.DONE ? state.failed() : 0;
      done += state.phase() == SliceState.Phase.DONE ? count : 0;
      running += state.phase() == SliceState.Phase.CLAIMED ? count : 0;
      reruns += count * Math.max(0, state.attempts() - 1);
    }
    State state =
        done == job.items() ? State.DONE : entry.cancelled() ? State.CANCELLED : State.RUNNING;
    return new JobStatus(
        job, state, done, failed, running, reruns, List.of(), bill, JobForecast.NONE);
  }

  /** Returns a copy with this time of deletion. */
  public JobStatus withExpiry(long millis) {
    return new JobStatus(
        job, state, done, failed, running, reruns, waiting, bill, forecast, millis);
  }

  /** Returns a copy with these reasons and this estimate. */
  public JobStatus explained(List<String> reasons, JobForecast estimate) {
    return new JobStatus(job, state, done, failed, running, reruns, reasons, bill, estimate);
  }
}
