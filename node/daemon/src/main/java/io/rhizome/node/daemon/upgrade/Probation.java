// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the crashes of a confirmed release during its first hours of service. The release does
 * this itself, because an installed loader may be years old.
 *
 * <p>The state is the name of an empty file, {@code probation.RELEASE.MINUTES.CRASHES.RUN}, so it
 * needs no space. RUN names the machine's boot while the node serves. A start that finds the
 * present boot there follows a crash, and one that finds another follows a loss of power.
 * Thread-safe; blocks.
 */
final class Probation {
  static final int MAX_CRASHES = 3;
  static final Duration LENGTH = Duration.ofHours(6);

  private static final Logger log = LoggerFactory.getLogger(Probation.class);
  private static final long SAVE_MINUTES = 10;
  private static final String PREFIX = "probation.";
  private static final String STOPPED = "stopped";
  private static final Pattern NAME =
      Pattern.compile("probation\\.\\w+\\.(\\d{1,6})\\.(\\d{1,6})\\.([\\w-]+)");

  final SwitchRecord record;
  private final String boot;
  private final long earlierMinutes;
  private final int crashes;
  private Path file;
  private OptionalLong servingSinceNanos = OptionalLong.empty();
  private long minutes;
  private boolean stopped;

  private Probation(SwitchRecord record, String boot, Path file, long minutes, int crashes) {
    this.record = record;
    this.boot = boot;
    this.file = file;
    this.earlierMinutes = minutes;
    this.minutes = minutes;
    this.crashes = crashes;
  }

  /** Makes the file for a release on trial, in place of any earlier one. */
  static void prepare(ReleaseDirectory directory, String release) throws IOException {
    for (Path old : directory.list(PREFIX)) {
      Files.delete(old);
    }
    Files.createFile(directory.path().resolve(PREFIX + release + ".0.0." + STOPPED));
  }

  /** Returns the probation of the running release, if that is the current one and has any left. */
  static Optional<Probation> find(ReleaseDirectory directory, String running, String boot)
      throws IOException {
    Optional<SwitchRecord> current =
        directory.current().filter(record -> record.release().equals(running));
    for (Path file : directory.list(PREFIX + running + ".")) {
      Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
      if (current.isPresent() && name.matches()) {
        int crashes = Integer.parseInt(name.group(2)) + (name.group(3).equals(boot) ? 1 : 0);
        return Optional.of(
                new Probation(current.get(), boot, file, Long.parseLong(name.group(1)), crashes))
            .filter(found -> !found.isOver());
      }
    }
    return Optional.empty();
  }

  /**
   * Identifies this boot of the machine. Only Linux tells it, so elsewhere a loss of power counts.
   */
  static String bootId() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    } catch (IOException e) {
      return "unknown";
    }
  }

  int crashes() {
    return crashes;
  }

  synchronized boolean isOver() {
    return minutes >= LENGTH.toMinutes();
  }

  /** The time for which this process has served on probation. */
  synchronized long servedNanos(long nowNanos) {
    return nowNanos - servingSinceNanos.orElse(nowNanos);
  }

  synchronized void onServing(long nowNanos) {
    if (!stopped) {
      servingSinceNanos = OptionalLong.of(servingSinceNanos.orElse(nowNanos));
      minutes =
          earlierMinutes
              + TimeUnit.NANOSECONDS.toMinutes(servedNanos(nowNanos)) / SAVE_MINUTES * SAVE_MINUTES;
      save(boot);
    }
  }

  /** Notes that the process ends on purpose. */
  synchronized void onStop() {
    stopped = true;
    save(STOPPED);
  }

  private void save(String run) {
    Path next =
        file.resolveSibling(PREFIX + record.release() + "." + minutes + "." + crashes + "." + run);
    try {
      if (!next.equals(file)) {
        ReleaseDirectory.rename(file, next);
        file = next;
      }
    } catch (IOException e) {
      log.debug("cannot save the probation", e);
    }
  }
}
