// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.time.Duration;

/**
 * The size and seed of a benchmark run.
 *
 * <p>A quick run repeats the same method less often. It has fewer rounds, seeds or measured
 * requests, but the same rows, meshes, loads, faults, warm-up and compilers as a full run. Only
 * {@code wan} and {@code sources} also shorten their faults and waits, which take minutes, and
 * {@code swarm} its files. The race of {@code serve} shortens its turns and its warm-up.
 *
 * @param quick true for fewer repetitions
 * @param seed the random seed
 */
public record Scale(boolean quick, long seed) {
  /** Selects the value for a full or a quick run. */
  public int of(int full, int ifQuick) {
    return quick ? ifQuick : full;
  }

  /** Selects the duration, given in seconds, for a full or a quick run. */
  public Duration seconds(int full, int ifQuick) {
    return Duration.ofSeconds(of(full, ifQuick));
  }
}
