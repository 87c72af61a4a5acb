// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Scanner;

/**
 * The time that this process's threads have run, and the time that they have waited for a
 * processor. Both are zero if the system is not Linux.
 */
record ProcessorTimes(Duration run, Duration queued) {
  static ProcessorTimes read() {
    Duration run = Duration.ZERO;
    Duration queued = Duration.ZERO;
    for (File thread :
        Objects.requireNonNullElse(new File("/proc/self/task").listFiles(), new File[0])) {
      try (Scanner nanos = new Scanner(new File(thread, "schedstat"), StandardCharsets.US_ASCII)) {
        run = run.plusNanos(nanos.nextLong());
        queued = queued.plusNanos(nanos.nextLong());
      } catch (IOException | NoSuchElementException ended) {
        // The thread has ended meanwhile.
      }
    }
    return new ProcessorTimes(run, queued);
  }

  /**
   * Returns whether the process has mostly waited for a processor in the period since {@code
   * before}.
   */
  boolean starvedSince(ProcessorTimes before, Duration period) {
    return queued.minus(before.queued).compareTo(period.dividedBy(2)) > 0;
  }
}
