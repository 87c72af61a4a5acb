// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * The work that an engine must do on a prompt before its first token. Sizes are bytes of text,
 * since nodes do not tokenize.
 *
 * @param bytes the size of the prompt
 * @param cachedBytes the part of it that the engine is expected to have in its cache
 * @param typicalBytes the uncached size of the prompts on which its service time was measured
 */
public record Prefill(long bytes, long cachedBytes, long typicalBytes) {
  /** The prefill of a request whose prompt is unknown. It takes the service time. */
  public static final Prefill TYPICAL = new Prefill(0, 0, 0);

  /** The fixed cost of a request, such as its chat template, as a size of prompt. */
  private static final double FIXED_BYTES = 256;

  /** The share of the prompt that is cached, from 0 to 1. */
  public double cachedShare() {
    return bytes == 0 ? 0 : (double) cachedBytes / bytes;
  }

  /** Returns the time for each byte, at an engine with the given service time. */
  public double nanosPerByte(long serviceNanos) {
    return serviceNanos / (typicalBytes + FIXED_BYTES);
  }

  /** Returns the time for the part that is not cached, at an engine with the given service time. */
  public long nanos(long serviceNanos) {
    return Math.round(chargedBytes() * nanosPerByte(serviceNanos));
  }

  /** The bytes that take time: those that are not cached, and the fixed cost. */
  public double chargedBytes() {
    return bytes - cachedBytes + FIXED_BYTES;
  }
}
