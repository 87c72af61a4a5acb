// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.Site;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * The site's wall-clock time, for display: the latest time that a majority of its clocks has
 * reached. A single clock may be a week ahead or start in 1970. Durations use the monotonic clock.
 * Thread-safe. Does not block.
 */
public final class SiteClock {
  /** Clocks that differ by more count as wrong. */
  static final long TOLERANCE_MILLIS = Duration.ofMinutes(10).toMillis();

  /** A time before this code was written, so any earlier reading is wrong. */
  private static final long EARLIEST_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  private final LongSupplier wallMillis;
  private final LongSupplier nanoTime;
  private final Supplier<Collection<Long>> others;

  /**
   * Creates a clock.
   *
   * @param others the peers' current wall clocks; must not block
   */
  public SiteClock(
      LongSupplier wallMillis, LongSupplier nanoTime, Supplier<Collection<Long>> others) {
    this.wallMillis = wallMillis;
    this.nanoTime = nanoTime;
    this.others = others;
  }

  /** Returns monotonic time, for durations. */
  long nanos() {
    return nanoTime.getAsLong();
  }

  /** Returns Unix milliseconds. Falls back to the local clock if no clock is plausible. */
  long millis() {
    long own = wallMillis.getAsLong();
    long[] sorted =
        LongStream.concat(LongStream.of(own), others.get().stream().mapToLong(Long::longValue))
            .filter(SiteClock::isPossible)
            .sorted()
            .toArray();
    return sorted.length == 0 ? own : sorted[sorted.length - Site.majority(sorted.length)];
  }

  /** Returns whether any clock of the site was ever set. */
  boolean isSet() {
    return isPossible(millis());
  }

  private static boolean isPossible(long millis) {
    return millis >= EARLIEST_MILLIS;
  }

  /** True if a job that ended at once has expired by the time of day, as far as that is known. */
  public boolean isPast(Job job) {
    return isPast(job, job.submittedMillis());
  }

  /** Like {@link #isPast(Job)}, for a job that ended at the given time. */
  boolean isPast(Job job, long endMillis) {
    return isPossible(job.submittedMillis())
        && endMillis + job.spec().expires().toMillis() <= millis();
  }

  /** Returns a warning for the operator if this node's wall clock is wrong. */
  public Optional<String> warning() {
    long own = wallMillis.getAsLong();
    if (!isPossible(own)) {
      return Optional.of("this node's clock says %s: set it".formatted(text(own)));
    }
    List<Long> site = List.copyOf(others.get());
    // With only two clocks, either may be the wrong one.
    long right = site.size() == 1 ? site.get(0) : millis();
    return !isPossible(right) || Math.abs(own - right) <= TOLERANCE_MILLIS
        ? Optional.empty()
        : Optional.of(
            "this node's clock says %s, and its site's %s: set the one that is wrong"
                .formatted(text(own), text(right)));
  }

  private static String text(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
