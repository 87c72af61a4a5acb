// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures a node's total running time across restarts, independent of the wall clock. The value is
 * saved once a minute, so a crash loses the time since then. So is the time of day at which the
 * node last saw jobs run, and the running time up to which the journal has recorded their ends.
 * Thread-safe; {@link #save} blocks.
 */
final class RunningTime {

  private static final long SAVED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LongSupplier nanoTime;
  private final StateFile<Long> file;
  private final long startedNanos;
  private final long beforeMillis;
  private final StateFile<Long> seenFile;
  private final StateFile<Long> endsFile;
  private volatile boolean knowsEnds;
  private volatile long seenMillis;
  private long savedSeenMillis;
  private long savedNanos;

  /** Continues from the stored value. If that is lost, jobs get their whole lifetime again. */
  RunningTime(LongSupplier nanoTime, StateDirectory directory) {
    this.nanoTime = nanoTime;
    this.file = directory.file("ran", StateFormat.derived(StateFormat.Codec.COUNTER));
    this.startedNanos = nanoTime.getAsLong();
    this.savedNanos = startedNanos;
    this.beforeMillis = file.read().orElse(0L);
    this.seenFile = directory.file("seen", StateFormat.derived(StateFormat.Codec.COUNTER));
    this.savedSeenMillis = seenFile.read().orElse(0L);
    this.seenMillis = savedSeenMillis;
    this.endsFile = directory.file("ends", StateFormat.derived(StateFormat.Codec.COUNTER));
    // A release before 0.7 advances only the running time, also after a downgrade.
    this.knowsEnds = endsFile.read().filter(millis -> millis == beforeMillis).isPresent();
  }

  boolean knowsEnds() {
    return knowsEnds;
  }

  void setKnowsEnds() {
    knowsEnds = true;
  }

  long seenMillis() {
    return seenMillis;
  }

  void setSeenMillis(long wallMillis) {
    seenMillis = wallMillis;
  }

  long millis() {
    return beforeMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startedNanos);
  }

  /** Saves the time once a minute. */
  synchronized void save() {
    long now = nanoTime.getAsLong();
    if (now - savedNanos < SAVED_NANOS) {
      return;
    }
    long millis = millis();
    file.writeEventually(millis);
    if (knowsEnds) {
      endsFile.writeEventually(millis);
    }
    if (seenMillis != savedSeenMillis) {
      savedSeenMillis = seenMillis;
      seenFile.writeEventually(savedSeenMillis);
    }
    savedNanos = now;
  }
}
