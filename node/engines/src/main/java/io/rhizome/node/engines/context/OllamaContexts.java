// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.context;

/** The known contexts of one model in one Ollama, and the choice of a larger one. Thread-safe. */
public final class OllamaContexts {
  /**
   * Ollama loads a model again for each other context. So all chats get an enlarged context until
   * none has needed it for this long, which is Ollama's default time to keep a model.
   */
  static final long KEEP_NANOS = 300_000_000_000L;

  /** A request of so few bytes needs no check, unless a context is known to be smaller. */
  static final int SHORT_TOKENS = 256;

  /** Contexts are multiples of this. */
  private static final int STEP_TOKENS = 256;

  /** The context that Ollama gives a request which names none; 0 if it is unknown. */
  private int defaultTokens;

  /** The last observation of it. Another client may have had the model loaded again just then. */
  private int observedTokens;

  private int enlargedTokens;
  private long enlargedNanos;

  /** The smallest context for which Ollama lacked the memory. */
  private int refusedTokens = Integer.MAX_VALUE;

  private long refusedNanos;

  /**
   * Returns whether a prompt fits Ollama's own context whatever the tokenizer. A token has at least
   * one byte, and half of the context is left for the template's markup and the answer.
   *
   * @param bytes the request's size, with the text that the model adds to each prompt
   * @param loadedTokens the context that the model has now, which any client may have chosen; 0 if
   *     the model is not loaded, so that it may get any context
   */
  synchronized boolean surelyFits(long bytes, int loadedTokens) {
    if (loadedTokens == 0) {
      return false;
    }
    boolean known = loadedTokens == defaultTokens || loadedTokens == enlargedTokens;
    int smallest = observedTokens == 0 ? loadedTokens : Math.min(observedTokens, loadedTokens);
    return bytes <= Math.min(SHORT_TOKENS, smallest) || (known && 2 * bytes <= defaultTokens);
  }

  /**
   * Records that Ollama has loaded the model.
   *
   * @param askedTokens the context that the node asked for; 0 for none
   * @param loadedTokens the context that Ollama then reported; 0 if that is unknown
   */
  synchronized void onLoaded(long nowNanos, int askedTokens, int loadedTokens) {
    if (askedTokens == 0) {
      defaultTokens = Math.min(observedTokens, loadedTokens);
      observedTokens = loadedTokens;
    } else if (askedTokens >= enlarged(nowNanos)) {
      enlargedTokens = askedTokens;
      enlargedNanos = nowNanos;
    }
  }

  /** Records that Ollama lacks the memory for a context. */
  synchronized void onRefused(long nowNanos, int tokens) {
    refusedTokens = Math.min(tokens, refused(nowNanos));
    refusedNanos = nowNanos;
    enlargedTokens = enlargedTokens < tokens ? enlargedTokens : 0;
  }

  /** The context that chats get now; 0 for Ollama's own. */
  synchronized int enlarged(long nowNanos) {
    return nowNanos - enlargedNanos < KEEP_NANOS ? enlargedTokens : 0;
  }

  private int refused(long nowNanos) {
    return nowNanos - refusedNanos < KEEP_NANOS ? refusedTokens : Integer.MAX_VALUE;
  }

  /**
   * Returns the next context to try, or 0 if there is none. Contexts double, so that a growing
   * conversation causes few loads. If memory is short, a bisection finds the largest context to
   * within an eighth: after 4,096 was too small and 8,192 refused, it tries 6,144.
   *
   * @param tooSmallTokens the largest context that was too small
   * @param guessedTokens a guess of the prompt's size, which only saves attempts
   * @param trainedTokens the most that the model can read
   */
  synchronized int next(long nowNanos, int tooSmallTokens, int guessedTokens, int trainedTokens) {
    long power = 2L * Integer.highestOneBit(Math.max(tooSmallTokens, guessedTokens));
    int wanted = (int) Math.min(Math.max(power, STEP_TOKENS), trainedTokens);
    int refused = refused(nowNanos);
    if (wanted >= refused) {
      int gap = refused - tooSmallTokens;
      wanted = gap > tooSmallTokens / 8 ? (refused - gap / 2) / STEP_TOKENS * STEP_TOKENS : 0;
    }
    return wanted > tooSmallTokens && wanted < refused ? wanted : 0;
  }
}
