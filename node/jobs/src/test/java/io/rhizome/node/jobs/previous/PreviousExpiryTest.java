// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.previous;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.journal.ItemsFile;
import io.rhizome.node.jobs.journal.Journal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PreviousExpiryTest {
  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
  private static final Duration WEEK = Duration.ofDays(7);

  private static Job job(Duration expires, int ageDays, int daysToFinish) {
    JobPlacement placement =
        new JobPlacement(
            JobPlacement.ANY.objective(),
            Optional.empty(),
            false,
            Optional.of(NOW.plus(Duration.ofDays(daysToFinish))).filter(by -> daysToFinish > 0));
    return new Job(
        new JobSpec(new JobId("night"), "", "digits", 0, 0, expires, JobSource.UNKNOWN, placement),
        1,
        NOW.minus(Duration.ofDays(ageDays)).toEpochMilli());
  }

  @Test
  void aJobWithTheDefaultLifetimeHoldsNoNodeBack() {
    assertThat(PreviousExpiry.leavesTime(job(WEEK, 6, 0), NOW)).isTrue();
    assertThat(PreviousExpiry.leavesTime(job(WEEK, 0, 7), NOW)).isTrue();
  }

  @Test
  void aJobIsInDangerIfItsLifetimeIsShortOrOutlivedOrEndsBeforeItIsDue() {
    assertThat(PreviousExpiry.leavesTime(job(Duration.ofHours(1), 0, 0), NOW)).isFalse();
    assertThat(PreviousExpiry.leavesTime(job(WEEK, 8, 0), NOW)).isFalse();
    assertThat(PreviousExpiry.leavesTime(job(WEEK, 0, 8), NOW)).isFalse();
  }

  @Test
  void theDangerEndsWithTheJob(@TempDir Path directory) throws IOException {
    Journal journal = Journal.open(directory, 1 << 20, () -> 0, warning -> {});
    Job job = job(Duration.ofMinutes(1), 0, 0);
    try (ItemsFile items = journal.uploads().open(job.id(), "")) {
      items.add(new byte[1]);
      journal.seal(journal.uploads().complete(job, items));
    }
    assertThat(PreviousExpiry.keepsAll(journal, NOW)).isFalse();
    journal.setEnded(job, true);
    assertThat(PreviousExpiry.keepsAll(journal, NOW)).isTrue();
  }
}
