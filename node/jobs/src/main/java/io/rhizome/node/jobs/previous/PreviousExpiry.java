// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.previous;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.time.Duration;
import java.time.Instant;

/**
 * Finds the jobs that release 0.6 might delete before their end. It counts the lifetime of a
 * running job from the step back, and deletes the job after that time, whether it has ended or not.
 */
public final class PreviousExpiry {
  /** A job may wait this long for its window or its model. */
  private static final Duration MIN_TIME_TO_RUN = Duration.ofDays(1);

  private PreviousExpiry() {}

  /** True if no job of a journal is in danger. Does not block. */
  public static boolean keepsAll(Journal journal, Instant now) {
    return journal.entries().stream()
        .map(JournalEntry::job)
        .allMatch(job -> journal.hasEnded(job) || leavesTime(job, now));
  }

  /** True if a job would get a day, as long again as it has run, and its time to finish by. */
  static boolean leavesTime(Job job, Instant now) {
    Duration lifetime = job.spec().expires();
    return lifetime.compareTo(MIN_TIME_TO_RUN) >= 0
        && Instant.ofEpochMilli(job.submittedMillis()).plus(lifetime).isAfter(now)
        && !job.spec().placement().finishBy().orElse(now).isAfter(now.plus(lifetime));
  }
}
