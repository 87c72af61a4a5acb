// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * Compares the {@link Forecast}s of the engines that could answer one request.
 *
 * <p>An unknown time is taken from the best engine, so that missing knowledge excludes nobody.
 * Speeds that differ by less than {@value #CLEARLY_SLOWER} times count as equal. Otherwise the
 * noise between equal engines, multiplied by the tokens of an answer, would outweigh their queues
 * and caches.
 *
 * <p>With 200 tokens an answer and engines of 10, 12 and 100 ms a token, the first two lag by
 * nothing, and the third by 18 s. Not thread-safe; use one instance per decision.
 */
public final class ForecastComparison {
  private static final double CLEARLY_SLOWER = 1.5;
  private static final int ASSUMED_ANSWER_TOKENS = 200;

  /** The share by which each running request slows the tokens of a further one. */
  private static final double SLOWDOWN_PER_REQUEST = 0.25;

  /** Engines read about ten tokens, or 40 bytes, in the time in which they generate one. */
  public static final int PROMPT_BYTES_PER_TOKEN_TIME = 40;

  /** A reload also delays the user of the other model. */
  private static final int RELOAD_WEIGHT = 2;

  private double bestLoadNanos;
  private double bestPromptByteNanos;
  private double bestTokenNanos;
  private int answerTokens;

  /** Adds an engine. Add all of them before the first question. */
  public void add(Forecast engine, Load load) {
    bestLoadNanos = leastKnown(bestLoadNanos, (double) engine.loadNanos());
    bestPromptByteNanos = leastKnown(bestPromptByteNanos, promptByteNanos(engine));
    bestTokenNanos =
        leastKnown(
            bestTokenNanos, engine.tokenNanos() * (1 + SLOWDOWN_PER_REQUEST * load.inFlight()));
    answerTokens = Math.max(answerTokens, engine.answerTokens());
  }

  private static double leastKnown(double some, double other) {
    return some == 0 || other == 0 ? some + other : Math.min(some, other);
  }

  private static double promptByteNanos(Forecast engine) {
    return engine.promptByteNanos() > 0
        ? (double) engine.promptByteNanos()
        : (double) engine.tokenNanos() / PROMPT_BYTES_PER_TOKEN_TIME;
  }

  /**
   * Returns the time to load the model, and to load again what it pushes out; 0 if it is loaded.
   */
  public double loadNanos(Forecast engine) {
    if (engine.loaded()) {
      return 0;
    }
    double assumed = bestLoadNanos > 0 ? bestLoadNanos : (double) Forecast.ASSUMED_LOAD_NANOS;
    return (engine.loadNanos() > 0 ? (double) engine.loadNanos() : assumed)
        + (double) RELOAD_WEIGHT * engine.reloadNanos();
  }

  /** Returns the time to read what the engine has not cached of a prompt. */
  public double prefillNanos(Forecast engine, Prefill prefill) {
    double own = promptByteNanos(engine);
    return prefill.chargedBytes() * (own > 0 ? own : bestPromptByteNanos);
  }

  /** Returns the time to generate a usual answer. */
  public double answerNanos(Forecast engine) {
    return tokens() * (engine.tokenNanos() > 0 ? (double) engine.tokenNanos() : bestTokenNanos);
  }

  /** Returns how much longer than the best engine this one generates, if it is clearly slower. */
  public double lagNanos(Forecast engine) {
    return engine.tokenNanos() > CLEARLY_SLOWER * bestTokenNanos
        ? tokens() * (engine.tokenNanos() - bestTokenNanos)
        : 0;
  }

  private int tokens() {
    return answerTokens == 0 ? ASSUMED_ANSWER_TOKENS : answerTokens;
  }
}
