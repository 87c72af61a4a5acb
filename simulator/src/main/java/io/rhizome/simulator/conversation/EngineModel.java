// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

/**
 * The speed and the limits of a {@link BatchingEngine}.
 *
 * <p>With the times 25 ms, 0.2 ms and 0.05 ms, a step for 11 answers with 40,000 tokens of context
 * takes 25 + 10 * 0.2 + 40 * 0.05 = 29 ms. At 10,000 prompt tokens a second, it takes 100 ms more
 * if it also reads 1,000 tokens of a new prompt.
 *
 * @param prefillPerSecond the prompt tokens that the engine reads in a second
 * @param tokenNanos the time of a step with one answer
 * @param streamNanos the time that each further answer adds to a step
 * @param contextNanos the time that 1,000 tokens of the running prompts and answers add to a step
 * @param slots the most requests that run at once
 * @param chunkTokens the most prompt tokens in one step
 * @param cacheTokens the memory for running requests and cached prefixes; 0 for neither a bound nor
 *     a prefix cache
 * @param disaggregated true if the engine only reads prompts, one at a time. Other machines then
 *     generate any number of answers, at {@code tokenNanos} for each token.
 */
public record EngineModel(
    double prefillPerSecond,
    double tokenNanos,
    double streamNanos,
    double contextNanos,
    int slots,
    int chunkTokens,
    int cacheTokens,
    boolean disaggregated) {

  /** Returns an engine that only reads prompts. */
  public static EngineModel disaggregated(
      double prefillPerSecond, double tokenNanos, int cacheTokens) {
    return new EngineModel(
        prefillPerSecond, tokenNanos, 0, 0, 1, Integer.MAX_VALUE, cacheTokens, true);
  }

  long stepNanos(int answers, long contextTokens, int promptTokens) {
    double generating =
        disaggregated
            ? 0
            : tokenNanos
                + streamNanos * Math.max(0, answers - 1)
                + contextNanos * contextTokens / 1e3;
    return (long) (generating + promptTokens / prefillPerSecond * 1e9);
  }
}
