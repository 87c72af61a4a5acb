// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Load;

/**
 * Estimates an engine's time to first token for one model. Not thread-safe.
 *
 * <p>The engine is assumed to prefill one request at a time, and to have as many slots as it was
 * seen to use. A new request waits for the prefills ahead of it, and for a slot if none is free.
 *
 * <p>That count can be too high: an answer still runs at a node that is behind, or whose client is
 * slow, when the engine has begun the next. So it falls to the recent count if requests repeatedly
 * find the engine at that count, and none of them gets beyond it.
 *
 * <p>Without streaming, the first byte comes at the end, so the whole answer looks like a prefill.
 * For such requests the delay that each one ahead has caused is measured: a whole service time at
 * an engine with one slot, and nearly none at one that batches.
 */
public final class EnginePace {
  /** The estimate of an idle engine decays, so that one long prompt does not exclude it forever. */
  private static final double HALF_LIFE_NANOS = 300e9;

  /** The number of first tokens after which the slots are reviewed. */
  private static final int REVIEW_ANSWERS = 64;

  /** The fewest waits in a review that lower the slots. A single one may be chance. */
  private static final int MIN_SLOT_WAITS = 3;

  /** The time to first token of requests that did not queue. */
  private final Mean firstToken = new Mean();

  /** The time from the first token to the last. */
  private final Mean answer = new Mean();

  /** The time that answers without streaming took beyond the service time. */
  private final Mean delay = new Mean();

  /** The delay that those answers would have had if the engine ran one request at a time. */
  private final Mean serialDelay = new Mean();

  private int answering;
  private int slots = 1;
  private long endedNanos;

  /** The first tokens since the last review, and the most answers that ran at once meanwhile. */
  private int reviewed;

  private int mostInReview;

  /** The requests that met {@link #mostInReview} answers, and began only after one had ended. */
  private int slotWaits;

  /** A moving average of about the last 20 values. */
  private static final class Mean {
    private static final double MEMORY = 0.95;
    private double weight;
    private double value;

    void add(double next) {
      weight = weight * MEMORY + 1;
      value += (next - value) / weight;
    }
  }

  /**
   * Records the first token of a request.
   *
   * @param running the requests at the engine when this one was sent, itself included
   * @param prefillsAhead how many of the others had no token yet
   * @param waitedNanos the time to first token
   */
  public void onBegin(int running, int prefillsAhead, long waitedNanos) {
    answering++;
    slots = Math.max(slots, answering);
    reviewSlots(running, prefillsAhead);
    if (running <= slots && prefillsAhead == 0) {
      firstToken.add((double) waitedNanos);
    }
  }

  private void reviewSlots(int running, int prefillsAhead) {
    if (answering > mostInReview) {
      mostInReview = answering;
      slotWaits = 0;
    } else if (prefillsAhead == 0 && running > mostInReview) {
      slotWaits++;
    }
    if (++reviewed == REVIEW_ANSWERS) {
      slots = slotWaits >= MIN_SLOT_WAITS ? mostInReview : slots;
      reviewed = 0;
      mostInReview = 0;
    }
  }

  /** Records the first byte of an answer, after {@link #onBegin} and with the same values. */
  public void onDelayed(int prefillsAhead, long waitedNanos, boolean streamed) {
    if (prefillsAhead > 0 && firstToken.value > 0) {
      double serial = prefillsAhead * firstToken.value;
      serialDelay.add(serial);
      delay.add(streamed ? serial : waitedNanos - firstToken.value);
    }
  }

  /**
   * Records the end of a response, complete or not, whose first token came at {@code begunNanos}.
   */
  public void onEnd(long begunNanos, long nowNanos) {
    answering--;
    answer.add((double) (nowNanos - begunNanos));
    endedNanos = nowNanos;
  }

  /**
   * Returns the load of the engine with {@code running} requests, of which {@code prefills} have no
   * token yet.
   */
  public Load load(long nowNanos, int running, int prefills) {
    double idleNanos = running == 0 ? Math.max(0, nowNanos - endedNanos) : 0;
    double decayed = firstToken.value * StrictMath.pow(0.5, idleNanos / HALF_LIFE_NANOS);
    // Zero stands for an engine that was never measured.
    double service = Math.max(Math.min(1, firstToken.value), decayed);
    double slotWait = Math.max(0, running - slots + 1) * answer.value / slots;
    double share =
        serialDelay.value == 0 ? 1 : Math.max(0, Math.min(1, delay.value / serialDelay.value));
    return new Load(running, slots, (long) (prefills * share * service + slotWait), (long) service);
  }
}
