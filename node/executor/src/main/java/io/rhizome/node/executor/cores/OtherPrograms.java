// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the cores that other programs leave to this node. Several threads make a call slower if
 * one of them must wait for its core. It measures only while it is asked, and only on Linux.
 * Thread-safe.
 */
public final class OtherPrograms {

  /** Linux counts in steps of 10 ms, so a shorter time would be too coarse. */
  static final long SAMPLE_NANOS = 250_000_000L;

  /** A mean over a longer time says little about the present. */
  static final long STALE_NANOS = 1_000_000_000L;

  private static final long NANOS_PER_TICK = 10_000_000L;

  /** The columns of {@code /proc/stat} in which programs compute: user, nice and system. */
  private static final List<Integer> BUSY_COLUMNS = List.of(1, 2, 3);

  /** The machine's cores, and the processor time that all other programs have used. */
  record Usage(int cores, long nanos) {}

  private final Supplier<Optional<Usage>> source;
  private @Nullable Usage last;
  private long lastNanos;
  private double freeCores = Double.POSITIVE_INFINITY;

  OtherPrograms(Supplier<Optional<Usage>> source) {
    this.source = source;
  }

  public static OtherPrograms onThisMachine() {
    Path file = Path.of("/proc/stat");
    return new OtherPrograms(Files.isReadable(file) ? () -> read(file) : Optional::empty);
  }

  /** Returns whether other programs leave clearly more than half of the cores for these threads. */
  public synchronized boolean leaveRoomFor(long nowNanos, int threads) {
    long passed = nowNanos - lastNanos;
    if (last == null || passed >= SAMPLE_NANOS) {
      Usage usage = source.get().orElse(null);
      freeCores =
          usage == null || last == null || passed > STALE_NANOS
              ? Double.POSITIVE_INFINITY
              : usage.cores() - (double) (usage.nanos() - last.nanos()) / passed;
      last = usage;
      lastNanos = nowNanos;
    }
    return freeCores >= (threads + 1) / 2.0;
  }

  private static Optional<Usage> read(Path file) {
    try (Stream<String> lines = Files.lines(file)) {
      // The sums come first, and then a line for each core.
      List<String> cpus = lines.takeWhile(line -> line.startsWith("cpu")).toList();
      String[] sums = cpus.get(0).split(" +", -1);
      long ticks = BUSY_COLUMNS.stream().mapToLong(column -> Long.parseLong(sums[column])).sum();
      long own =
          ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
              .getProcessCpuTime();
      return Optional.of(new Usage(cpus.size() - 1, ticks * NANOS_PER_TICK - own));
    } catch (IOException | RuntimeException unreadable) {
      return Optional.empty();
    }
  }
}
