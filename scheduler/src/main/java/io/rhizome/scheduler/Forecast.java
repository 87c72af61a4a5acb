// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * What a holder expects of its engine for one model, from the answers that it remembers. A time of
 * 0 is unknown.
 *
 * @param loaded whether the model is in memory. If not, the queue of the holder's {@link Load}
 *     includes {@link #ASSUMED_LOAD_NANOS}.
 * @param loadNanos the time to load the model
 * @param promptByteNanos the time to read one byte of a prompt that is not cached
 * @param tokenNanos the time to generate one token while nothing else runs
 * @param answerTokens the usual length of the model's answers; 0 if it is unknown
 * @param reloadNanos the time to load again the recently used models that this one would push out
 *     of memory; 0 if there is room
 * @param interrupts whether a model that this one would push out has a request now
 * @param preferred whether the machine's owner wants it to answer whenever it is free
 */
public record Forecast(
    boolean loaded,
    long loadNanos,
    long promptByteNanos,
    long tokenNanos,
    int answerTokens,
    long reloadNanos,
    boolean interrupts,
    boolean preferred) {
  /** The time to load a model that no engine has measured. */
  public static final long ASSUMED_LOAD_NANOS = 10_000_000_000L;

  /**
   * An engine that has never answered is assumed to generate 50 tokens a second. That is faster
   * than people read, so only the users of a slower engine pay for a trial of another.
   */
  public static final long ASSUMED_TOKEN_NANOS = 20_000_000;

  public Forecast {
    loadNanos = Math.max(0, loadNanos);
    promptByteNanos = Math.max(0, promptByteNanos);
    tokenNanos = Math.max(0, tokenNanos);
    answerTokens = Math.max(0, answerTokens);
    reloadNanos = Math.max(0, reloadNanos);
  }

  /** Returns the forecast of an engine of which nothing was measured. */
  public static Forecast unknown(boolean loaded) {
    return new Forecast(loaded, 0, 0, 0, 0, 0, false, false);
  }

  /** Returns this forecast without what it says of the engine's memory, which soon changes. */
  public Forecast outdated(boolean loadedNow) {
    return new Forecast(
        loadedNow, loadNanos, promptByteNanos, tokenNanos, answerTokens, 0, false, preferred);
  }

  /** Returns this forecast for a machine that its owner prefers. */
  public Forecast asPreferred() {
    return new Forecast(
        loaded,
        loadNanos,
        promptByteNanos,
        tokenNanos,
        answerTokens,
        reloadNanos,
        interrupts,
        true);
  }

  /** The part of the queue in the holder's {@link Load} that stands for loading the model. */
  public long queuedLoadNanos() {
    return loaded ? 0 : ASSUMED_LOAD_NANOS;
  }
}
