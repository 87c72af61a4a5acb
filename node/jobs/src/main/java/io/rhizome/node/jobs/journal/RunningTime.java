// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures a node's total running time across restarts, independent of the wall clock. The value is
 * saved once a minute, so a crash loses the time since then. Thread-safe; {@link #save} blocks.
 */
final class RunningTime {
  private static final Logger log = LoggerFactory.getLogger(RunningTime.class);
  private static final long SAVED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LongSupplier nanoTime;
  private final Path file;
  private final long startedNanos;
  private final long beforeMillis;
  private long savedNanos;

  /** Continues from the value in the file, if it exists. */
  RunningTime(LongSupplier nanoTime, Path file) throws IOException {
    this.nanoTime = nanoTime;
    this.file = file;
    this.startedNanos = nanoTime.getAsLong();
    this.savedNanos = startedNanos;
    this.beforeMillis = load(file);
  }

  private static long load(Path file) throws IOException {
    try {
      return Math.max(0, Long.parseLong(Files.readString(file).strip()));
    } catch (NoSuchFileException | NumberFormatException e) {
      return 0;
    }
  }

  long millis() {
    return beforeMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startedNanos);
  }

  /** Saves the time once a minute. After a failure, the next call tries again. */
  synchronized void save() {
    long now = nanoTime.getAsLong();
    if (now - savedNanos < SAVED_NANOS) {
      return;
    }
    try {
      DurableFiles.replace(file, (millis() + "\n").getBytes(StandardCharsets.UTF_8));
      savedNanos = now;
    } catch (IOException e) {
      log.debug("jobs: {}", e.getMessage());
    }
  }
}
