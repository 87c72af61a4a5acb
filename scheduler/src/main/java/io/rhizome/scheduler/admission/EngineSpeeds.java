// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.ForecastComparison;
import io.rhizome.scheduler.Prefill;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * The speeds of one engine, learned from answers that had the engine to themselves. Not
 * thread-safe.
 *
 * <p>A model that was never timed gets the speeds of the one nearest in size, scaled by their
 * sizes: if a model of 4 GB takes 10 ms a token, one of 8 GB is expected to take 20 ms.
 *
 * <p>Disturbances only ever slow an answer. So a faster sample moves a mean by half, and a slower
 * one by a quarter, after it is cut to twice the mean. An engine that seems slow gets no requests
 * that could correct this. Its times therefore fade towards those of an unknown engine: by half in
 * 4 hours after one answer, and four times more slowly with each further one, up to six weeks.
 */
public final class EngineSpeeds {
  /** The most models that are remembered. The least recently timed is forgotten. */
  public static final int MAX_MODELS = 256;

  /** A shorter answer says too little about the time of a token. */
  private static final int MIN_TOKENS = 8;

  private static final int MAX_COUNTED_ANSWERS = 5;
  private static final double HOUR_MILLIS = 3_600_000;
  private static final int MAX_HOURS_AHEAD = 24;

  private final Map<String, Speed> speeds = new LinkedHashMap<>();

  /**
   * The means for one model. A value of 0 is unknown.
   *
   * @param sizeBytes the size of the model's files
   * @param answers the number of timed answers, counted up to a few
   * @param timedMillis the wall time of the last one
   */
  public record Speed(
      long sizeBytes,
      long loadNanos,
      long promptByteNanos,
      long tokenNanos,
      int answerTokens,
      int answers,
      long timedMillis) {

    /** Returns the forecast of an engine with these speeds, and the given state of its memory. */
    public Forecast forecast(
        boolean loaded, long minLoadNanos, long reloadNanos, boolean interrupts) {
      return new Forecast(
          loaded,
          Math.max(loadNanos, minLoadNanos),
          promptByteNanos,
          tokenNanos,
          answerTokens,
          reloadNanos,
          interrupts,
          false);
    }
  }

  /**
   * One timed answer.
   *
   * @param loaded whether the model was in memory when the request was sent
   * @param prefill the size of the prompt, and the part that the engine may have had cached
   * @param firstTokenNanos the time to the first token; 0 if the answer came in one piece
   */
  public record Sample(
      boolean loaded, Prefill prefill, long firstTokenNanos, long totalNanos, int tokens) {}

  /** Continues with what {@link #all} returned earlier. */
  public EngineSpeeds(Map<String, Speed> earlier) {
    earlier.forEach(this::put);
  }

  /** Returns the measured speeds by model, the least recently timed first. */
  public Map<String, Speed> all() {
    return new LinkedHashMap<>(speeds);
  }

  private void put(String model, Speed speed) {
    speeds.remove(model);
    speeds.put(model, speed);
    if (speeds.size() > MAX_MODELS) {
      speeds.remove(speeds.keySet().iterator().next());
    }
  }

  /** Returns what was measured for the model itself. Other weights under its name start anew. */
  public Speed measured(String model, long sizeBytes) {
    Speed known = speeds.get(model);
    return known != null && known.sizeBytes() == sizeBytes
        ? known
        : new Speed(sizeBytes, 0, 0, 0, 0, 0, 0);
  }

  /** Learns from an answer. */
  public void add(long wallMillis, String model, long sizeBytes, Sample sample) {
    Speed own = measured(model, sizeBytes);
    Speed expected = estimate(model, sizeBytes);
    boolean streamed = sample.firstTokenNanos() > 0;
    double promptBytes = sample.prefill().chargedBytes();
    double token = 0;
    if (sample.tokens() >= MIN_TOKENS && streamed) {
      token = (double) (sample.totalNanos() - sample.firstTokenNanos()) / (sample.tokens() - 1);
    } else if (sample.tokens() >= MIN_TOKENS && sample.loaded()) {
      token =
          sample.totalNanos()
              / (sample.tokens() + promptBytes / ForecastComparison.PROMPT_BYTES_PER_TOKEN_TIME);
    }
    long tokenNanos = mean(own.tokenNanos(), token);
    double knownToken = tokenNanos > 0 ? tokenNanos : expected.tokenNanos();
    double load = 0;
    double promptByte = 0;
    if (!sample.loaded()) {
      double waited = streamed ? sample.firstTokenNanos() : sample.totalNanos();
      double reading =
          promptBytes
              * (expected.promptByteNanos() > 0
                  ? expected.promptByteNanos()
                  : knownToken / ForecastComparison.PROMPT_BYTES_PER_TOKEN_TIME);
      double generating = streamed ? 0 : sample.tokens() * knownToken;
      // The estimates of the other parts may be too high.
      load = Math.max(waited / 10, waited - reading - generating);
    } else if (streamed && sample.prefill().cachedShare() < 0.5) {
      promptByte = sample.firstTokenNanos() / promptBytes;
    }
    put(
        model,
        new Speed(
            sizeBytes,
            mean(own.loadNanos(), load),
            mean(own.promptByteNanos(), promptByte),
            tokenNanos,
            own.answerTokens() == 0 || sample.tokens() == 0
                ? own.answerTokens() + sample.tokens()
                : (int) ((3L * own.answerTokens() + sample.tokens()) / 4),
            Math.min(MAX_COUNTED_ANSWERS, own.answers() + 1),
            wallMillis));
  }

  private static long mean(long mean, double sample) {
    if (mean <= 0 || sample <= 0) {
      return Math.round(Math.max(0, mean) + Math.max(0, sample));
    }
    return Math.round(
        sample < mean ? (mean + sample) / 2 : mean + (Math.min(sample, 2.0 * mean) - mean) / 4);
  }

  /** Returns the speeds to expect now, with those of other models in place of unknown ones. */
  public Speed expected(long wallMillis, String model, long sizeBytes) {
    Speed speed = estimate(model, sizeBytes);
    if (speed.tokenNanos() <= Forecast.ASSUMED_TOKEN_NANOS) {
      return speed;
    }
    int answers = 0;
    long timedMillis = 0;
    for (Speed each : speeds.values()) {
      answers = Math.min(MAX_COUNTED_ANSWERS, answers + each.answers());
      timedMillis = each.timedMillis();
    }
    // A time from a clock that was far ahead must not keep requests away until that date.
    double hours = (wallMillis - timedMillis) / HOUR_MILLIS;
    double halvings =
        (hours < -MAX_HOURS_AHEAD ? -hours : Math.max(0, hours)) / StrictMath.pow(4, answers);
    double share =
        Math.max(
            StrictMath.pow(0.5, halvings),
            (double) Forecast.ASSUMED_TOKEN_NANOS / speed.tokenNanos());
    return new Speed(
        sizeBytes,
        Math.round(speed.loadNanos() * share),
        Math.round(speed.promptByteNanos() * share),
        Math.round(speed.tokenNanos() * share),
        speed.answerTokens(),
        speed.answers(),
        speed.timedMillis());
  }

  private Speed estimate(String model, long sizeBytes) {
    Speed own = measured(model, sizeBytes);
    return new Speed(
        sizeBytes,
        ownOrScaled(own, Speed::loadNanos),
        ownOrScaled(own, Speed::promptByteNanos),
        ownOrScaled(own, Speed::tokenNanos),
        own.answerTokens(),
        own.answers(),
        own.timedMillis());
  }

  private long ownOrScaled(Speed own, ToLongFunction<Speed> time) {
    if (time.applyAsLong(own) > 0 || own.sizeBytes() <= 0) {
      return time.applyAsLong(own);
    }
    double nearest = Double.POSITIVE_INFINITY;
    long scaled = 0;
    for (Speed other : speeds.values()) {
      if (time.applyAsLong(other) > 0 && other.sizeBytes() > 0) {
        double ratio = (double) own.sizeBytes() / other.sizeBytes();
        double distance = Math.max(ratio, 1 / ratio);
        if (distance <= nearest) {
          nearest = distance;
          scaled = Math.round(time.applyAsLong(other) * ratio);
        }
      }
    }
    return scaled;
  }
}
