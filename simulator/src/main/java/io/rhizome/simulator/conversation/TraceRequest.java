// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import io.rhizome.scheduler.prompts.Prompt;
import java.util.ArrayList;
import java.util.List;

/**
 * A request in the terms of Mooncake's traces (Qin et al., FAST 2025).
 *
 * @param blocks an id for each {@value #BLOCK_TOKENS} tokens of the prompt; two prompts have the
 *     same id where they are equal up to the end of that block
 */
public record TraceRequest(long millis, int inputTokens, int outputTokens, List<Integer> blocks) {
  /** The tokens of one block. */
  public static final int BLOCK_TOKENS = 512;

  /** The bytes of text that make one token. */
  public static final int BYTES_PER_TOKEN = 4;

  public TraceRequest {
    blocks = List.copyOf(blocks);
    if (inputTokens < 1 || inputTokens > (long) blocks.size() * BLOCK_TOKENS) {
      throw new IllegalArgumentException(
          "%d input tokens do not fit %d blocks of %d"
              .formatted(inputTokens, blocks.size(), BLOCK_TOKENS));
    }
  }

  /** Returns the hashes that an entry node would compute. */
  public Prompt prompt() {
    int bytes = inputTokens * BYTES_PER_TOKEN;
    List<Integer> hashes = new ArrayList<>();
    for (int i = 1; i <= Prompt.hashCount(bytes); i++) {
      int block = blocks.get((Prompt.prefixBytes(i) - 1) / BYTES_PER_TOKEN / BLOCK_TOKENS);
      hashes.add(block * Prompt.MAX_HASHES + i);
    }
    return Prompt.of(bytes, hashes);
  }
}
