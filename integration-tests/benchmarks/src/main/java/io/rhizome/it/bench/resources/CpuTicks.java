// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.resources;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The time that all cores of this machine have spent since it started. See proc(5).
 *
 * @param all the time in any state
 * @param idle the time without work
 * @param stolen the time in which a hypervisor paused a core that had work
 */
public record CpuTicks(long all, long idle, long stolen) {
  private static final int IDLE = 3;
  private static final int IO_WAIT = 4;
  private static final int STEAL = 7;

  /** Reads the current counters. */
  public static CpuTicks read() throws IOException {
    return parse(Files.readAllLines(Path.of("/proc/stat")).get(0));
  }

  /** Parses the first line of {@code /proc/stat}. The fields after steal repeat earlier ones. */
  static CpuTicks parse(String line) {
    long[] ticks =
        Arrays.stream(line.split(" +", -1))
            .skip(1)
            .limit(STEAL + 1)
            .mapToLong(Long::parseLong)
            .toArray();
    return new CpuTicks(Arrays.stream(ticks).sum(), ticks[IDLE] + ticks[IO_WAIT], ticks[STEAL]);
  }

  /** Returns the share of the time since an earlier reading in which cores were idle. */
  public double idleShareSince(CpuTicks earlier) {
    return (double) (idle - earlier.idle) / (all - earlier.all);
  }

  /** Returns the share of the time since an earlier reading in which cores were paused. */
  public double stolenShareSince(CpuTicks earlier) {
    return (double) (stolen - earlier.stolen) / (all - earlier.all);
  }
}
