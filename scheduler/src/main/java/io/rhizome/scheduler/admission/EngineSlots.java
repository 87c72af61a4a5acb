// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.gossip.Backoff;
import io.rhizome.scheduler.Priority;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The number of requests that an engine runs at once for one model: as the engine declares it, or
 * else learned from its answers. An engine queues further requests in order of arrival, so they
 * must wait in {@link Admission} instead.
 *
 * <p><b>Evidence.</b> {@link ConcurrencyLimit} needs the time at which a request starts to run,
 * which an engine does not tell. Latency alone says little, because answers differ in length by
 * orders of magnitude. This class counts the requests that must have run together with one that
 * answers:
 *
 * <ul>
 *   <li>those that are in the middle of a streamed answer;
 *   <li>those that it overtook, since the engine started them earlier;
 *   <li>those that ended less than the {@link ShortestRun} before it.
 * </ul>
 *
 * <p>The estimate is the largest count. It falls if many requests beyond it all count far fewer.
 *
 * <p><b>Limits.</b> Batch requests find the estimate by probing:
 *
 * <pre>
 * phase    limit                  next phase
 * GROWING  twice the estimate     HOLDING if requests beyond the estimate do not raise it
 * HOLDING  the estimate           after a pause, which doubles each time: HALVING if the
 *                                 estimate is in doubt, else PROBING
 * HALVING  half the estimate      HOLDING with that half if the {@link HalvingTrial} finds it
 *                                 enough, else PROBING
 * PROBING  a quarter more         HOLDING as above
 * any                             GROWING if the estimate rises; in HOLDING, by over an eighth
 * </pre>
 *
 * <p>Other requests are not held back until the engine was seen to queue ({@link QueueEvidence}),
 * so a burst at an engine that batches is not delayed. From then on they have the same limit, or an
 * eighth more if they are streamed, which keeps the engine busy between two requests.
 *
 * <p>Not thread-safe.
 */
public final class EngineSlots implements SlotLimit {
  /** The most requests that an engine gets at once for one model. */
  public static final int MAX = 512;

  /** Requests that are sent within this time may reach the engine in another order. */
  private static final long REORDER_NANOS = 20_000_000L;

  /** The fewest requests beyond the estimate that end a probe. */
  private static final int MIN_PROBE_REQUESTS = 3;

  /** The number of requests beyond the estimate after which it may fall. */
  private static final int REVIEW_REQUESTS = 24;

  /** The pauses between probes, in answers per slot. */
  private static final Backoff PAUSE = new Backoff(2, 32);

  /** The shortest pause of a small engine, in answers. */
  private static final int MIN_PAUSE_REQUESTS = 12;

  private enum Phase {
    GROWING,
    HOLDING,
    HALVING,
    PROBING
  }

  /** A request at the engine. Compared by identity. */
  public static final class Sent {
    private final long sentNanos;

    /** The requests at the engine when this one was sent, itself included. */
    private final int position;

    private boolean answering;
    private long firstByteNanos;

    /** The requests that are known to have run at once with this one, itself included. */
    private int together;

    /** The same, without evidence that depends on the estimate or on few samples. */
    private int proven;

    private Sent(long sentNanos, int position) {
      this.sentNanos = sentNanos;
      this.position = position;
    }
  }

  /** The requests at the engine, the oldest first. */
  private final Set<Sent> sent = new LinkedHashSet<>();

  /** The times of the latest complete answers, the newest first. */
  private final Deque<Long> endNanos = new ArrayDeque<>();

  /** From requests far below the estimate, which cannot have waited even if it is too high. */
  private final ShortestRun lightRun = new ShortestRun();

  /** From requests up to the estimate. An engine that batches is slower with more of them. */
  private final ShortestRun loadedRun = new ShortestRun();

  /** Whether the latest answer was streamed. */
  private boolean streamed;

  private int answering;
  private int declared;
  private int estimate = 1;
  private Phase phase = Phase.GROWING;
  private long pause = PAUSE.first();

  /** The answers that remain of a probe or a pause. */
  private int remaining = MIN_PROBE_REQUESTS;

  private HalvingTrial trial = new HalvingTrial();
  private int reviewed;
  private int mostInReview;

  private final QueueEvidence queue = new QueueEvidence();

  /** Sets the number of slots that the engine declares; 0 if it declares none. */
  public void declare(int slots) {
    declared = Math.max(0, Math.min(MAX, slots));
  }

  @Override
  public int now() {
    return declared > 0 ? declared : estimate;
  }

  @Override
  public int of(long nowNanos, Priority priority) {
    if (declared > 0) {
      return declared;
    }
    int limit =
        switch (phase) {
          case GROWING -> 2 * estimate;
          case HOLDING -> estimate;
          case HALVING -> half();
          case PROBING -> estimate + 1 + estimate / 4;
        };
    if (priority != Priority.BATCH && !queue.isSeen(nowNanos)) {
      return MAX;
    }
    // Without streams, the run time can be measured only while the engine has no queue.
    if (priority != Priority.BATCH && phase == Phase.HOLDING && streamed) {
      limit += spare();
    }
    return Math.min(MAX, limit);
  }

  @Override
  public boolean needsProbe() {
    return declared == 0 && phase != Phase.HOLDING;
  }

  @Override
  public void onReached() {
    queue.onHeldBack();
  }

  /**
   * Records a request. It must end with {@link #onAnswered}, {@link #onCutShort} or {@link
   * #onDropped}.
   */
  public Sent onSent(long nowNanos) {
    Sent request = new Sent(nowNanos, sent.size() + 1);
    sent.add(request);
    return request;
  }

  /** Records the first byte of a successful answer, which may also be its last. */
  public void onFirstByte(long nowNanos, Sent request) {
    request.answering = true;
    request.firstByteNanos = nowNanos;
    request.together = ++answering;
    request.proven = answering;
    raise(request.together);
    queue.onRunning(answering);
  }

  /** Records the end of a request that says nothing about the engine, such as one that failed. */
  public void onDropped(Sent request) {
    if (sent.remove(request) && request.answering) {
      answering--;
    }
  }

  /**
   * Records the end of an answer that began well and was cut short. Under overload, clients may
   * leave before any answer is complete, so these too must show that the engine queues.
   */
  public void onCutShort(long nowNanos, Sent request) {
    queue.onAnswered(nowNanos, request.position);
    onDropped(request);
  }

  /** Records the end of a successful answer, after its first byte. */
  public void onAnswered(long nowNanos, Sent request) {
    boolean beyond = request.position > estimate;
    long tookNanos = nowNanos - request.sentNanos;
    long reorderNanos = Math.min(REORDER_NANOS, tookNanos / 4);
    lightRun.add(tookNanos, request.position > Math.max(1, estimate / 2));
    loadedRun.add(tookNanos, beyond);
    // The first byte of a streamed answer has given an exact count.
    streamed = nowNanos - request.firstByteNanos >= reorderNanos;
    if (!streamed) {
      countTogether(nowNanos, request, reorderNanos);
    }
    queue.onAnswered(nowNanos, request.position);
    onDropped(request);
    endNanos.addFirst(nowNanos);
    if (endNanos.size() > MAX) {
      endNanos.removeLast();
    }
    if (request.together > estimate) {
      raise(request.together);
    } else if (beyond) {
      review(request);
    }
    advancePhase(request, tookNanos, beyond);
  }

  private void countTogether(long nowNanos, Sent request, long reorderNanos) {
    int known = answering + justEnded(nowNanos, lightRun);
    // If the loaded run includes a wait, adding overtaken requests would raise the estimate
    // forever.
    int ended = justEnded(nowNanos, loadedRun);
    int byRate = 1 + ended + ended / 8;
    int overtaken = overtaken(request, reorderNanos);
    request.together = Math.max(request.together, Math.max(byRate, known + overtaken));
    request.proven = overtaken + (lightRun.isSettled() ? known : answering);
    queue.onRunning(Math.max(byRate, known + overtaken(request, 0)));
  }

  /** Counts the requests without an answer that were sent at least {@code leadNanos} earlier. */
  private int overtaken(Sent request, long leadNanos) {
    int count = 0;
    for (Sent other : sent) {
      if (other == request || request.sentNanos - other.sentNanos < leadNanos) {
        break;
      }
      count += other.answering ? 0 : 1;
    }
    return count;
  }

  /** Counts the answers that ended within a shortest run. */
  private int justEnded(long nowNanos, ShortestRun run) {
    long runNanos = run.nanos();
    return (int) endNanos.stream().takeWhile(nanos -> nowNanos - nanos < runNanos).count();
  }

  private void raise(int together) {
    if (together <= estimate) {
      return;
    }
    if (phase != Phase.HOLDING || together > estimate + estimate / 8) {
      phase = Phase.GROWING;
      pause = PAUSE.first();
      remaining = Math.max(MIN_PROBE_REQUESTS, together) + 1;
    }
    estimate = Math.min(MAX, together);
    reviewed = 0;
    mostInReview = 0;
  }

  /** Lowers the estimate if requests beyond it have long shown at most two thirds of it. */
  private void review(Sent request) {
    mostInReview = Math.max(mostInReview, request.together);
    if (++reviewed >= Math.max(REVIEW_REQUESTS, estimate)) {
      if (3 * mostInReview <= 2 * estimate) {
        estimate = Math.max(1, mostInReview);
      }
      reviewed = 0;
      mostInReview = 0;
    }
  }

  private void advancePhase(Sent request, long tookNanos, boolean beyond) {
    switch (phase) {
      case GROWING, PROBING -> {
        if (beyond && --remaining <= 0) {
          hold();
        }
      }
      case HOLDING -> {
        if (request.position >= estimate && request.position <= estimate + spare()) {
          trial.onFull(tookNanos, request.proven);
        }
        if (--remaining <= 0) {
          phase = trial.isDue(estimate) ? Phase.HALVING : Phase.PROBING;
          remaining = Math.max(MIN_PROBE_REQUESTS, estimate);
        }
      }
      case HALVING -> {
        if (request.position <= half() && trial.onHalf(tookNanos, half())) {
          endTrial();
        }
      }
    }
  }

  private void endTrial() {
    if (trial.isHalfEnough()) {
      estimate = half();
      pause = PAUSE.first();
      hold();
    } else {
      phase = Phase.PROBING;
    }
  }

  private void hold() {
    phase = Phase.HOLDING;
    trial = new HalvingTrial();
    remaining = Math.max(MIN_PAUSE_REQUESTS, (int) pause * estimate);
    pause = PAUSE.next(pause);
  }

  private int spare() {
    return 1 + estimate / 8;
  }

  private int half() {
    return (estimate + 1) / 2;
  }
}
