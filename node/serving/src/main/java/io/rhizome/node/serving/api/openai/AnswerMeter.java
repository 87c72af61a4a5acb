// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import io.rhizome.node.serving.engine.TokenReader;

/**
 * Measures the token counts and timing of one response. If the engine reports no usage, each chunk
 * counts as one token.
 */
public final class AnswerMeter {
  private static final int BYTES_PER_TOKEN = 4;

  private final TokenReader tokens = new TokenReader();
  private final long requestBytes;
  private final long startNanos;
  private long firstNanos;
  private long lastNanos;
  private int chunks;

  public AnswerMeter(long requestBytes, long startNanos) {
    this.requestBytes = requestBytes;
    this.startNanos = startNanos;
  }

  /** Measures the next chunk. */
  public void add(byte[] chunk, long nowNanos) {
    firstNanos = chunks == 0 ? nowNanos : firstNanos;
    lastNanos = nowNanos;
    chunks++;
    tokens.read(chunk);
  }

  /** Returns whether there was an answer at all. */
  public boolean hasAnswer() {
    return chunks > 0;
  }

  /** Returns whether the answer reports the tokens of a response that ran in the background. */
  public boolean reportsBackgroundWork() {
    return tokens.isBackground() && tokens.output() >= 0;
  }

  /** The tokens of the request. */
  public long input() {
    return tokens.input() < 0 ? requestBytes / BYTES_PER_TOKEN : tokens.input();
  }

  /** The tokens of the answer. */
  public long output() {
    return tokens.output() < 0 ? chunks : tokens.output();
  }

  /** The time from the request to the first chunk. */
  public long firstTokenNanos() {
    return firstNanos - startNanos;
  }

  /** The time from the first chunk to the last. */
  public long outputNanos() {
    return lastNanos - firstNanos;
  }
}
