// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import java.util.stream.IntStream;

/** Makes prompts for tests. */
final class Prompts {
  private Prompts() {}

  /** Returns the first bytes of a conversation. Different conversations share nothing. */
  static Prompt of(int conversation, int bytes) {
    return Prompt.of(
        bytes,
        IntStream.range(0, Prompt.MAX_HASHES).mapToObj(i -> conversation * 1_000 + i).toList());
  }
}
