// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.queue;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Finds a model whose engine answers probes but computes nothing, as an Ollama whose runner hangs.
 * From outside, a long prefill looks the same, so the silence must outlast all work that the engine
 * has. A state machine. Not thread-safe.
 *
 * <pre>
 * state    event                                                   next
 * WELL     a client gives up after 5 s of silence                  DOUBTED
 * WELL     the silence outlasts the work of the running requests   STUCK
 * DOUBTED  likewise, also without requests                         STUCK
 * any      a byte for any request, or the answer to a test         WELL
 * </pre>
 *
 * <p>Unless the model is WELL, the driver tests it with requests for one token. That finds a hang
 * although all clients give up early, and finds the recovery without risking a client's request.
 *
 * <p>The allowed silence is 90 s, plus the prefills, plus a second for each {@linkplain
 * SilentWork#tokens silent token}, plus five minutes if the model had to be loaded. For example, a
 * streamed chat of 2 kB gets 140 s at an engine that was never measured.
 */
public final class ProgressWatch {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long BASE_NANOS = 90 * SECOND;
  private static final long MAX_BASE_NANOS = 4 * BASE_NANOS;

  /** Ollama's own limit for a load that stalls. */
  public static final long LOAD_NANOS = 300 * SECOND;

  private static final long DOUBT_NANOS = 5 * SECOND;
  private static final long TEST_PAUSE_NANOS = 2 * SECOND;

  /** From about 125 tokens a second down to 10. Cached prompts make an engine look faster. */
  private static final long MIN_NANOS_PER_BYTE = 2_000_000;

  private static final long MAX_NANOS_PER_BYTE = 25_000_000;
  private static final int PREFILL_FACTOR = 4;

  /** A silence counts as waiting time from 10 s on, and from ten times the usual time. */
  private static final int LATE_FACTOR = 10;

  private enum State {
    WELL,
    DOUBTED,
    STUCK
  }

  private State state = State.WELL;
  private long silentSinceNanos;
  private long baseNanos = BASE_NANOS;
  private long slowestNanosPerByte = -1;
  private boolean embeds;
  private boolean testing;
  private int tests;
  private long nextTestNanos;

  /** The engine got a request while it had none. */
  void onFirstRequest(long nowNanos) {
    if (state == State.WELL) {
      silentSinceNanos = nowNanos;
    }
  }

  /** The engine sent a part of an answer, or an error. */
  void onBytes(long nowNanos) {
    silentSinceNanos = nowNanos;
    state = State.WELL;
  }

  /** Records the time that a loaded model took for the first byte of an answer. */
  void onMeasured(SilentWork work, long waitedNanos) {
    slowestNanosPerByte =
        Math.max(slowestNanosPerByte, waitedNanos / Math.max(1, work.promptBytes()));
  }

  /** A request that the engine had was cancelled. */
  void onCancelled(long nowNanos, SilentWork work) {
    if (state == State.WELL && work.isKnown() && nowNanos - silentSinceNanos >= DOUBT_NANOS) {
      leaveWell(nowNanos, State.DOUBTED, work);
      // The silence so far may have been a long prefill.
      silentSinceNanos = nowNanos;
    }
  }

  private void leaveWell(long nowNanos, State next, SilentWork work) {
    state = next;
    embeds = work.embeds();
    tests = 0;
    nextTestNanos = nowNanos;
  }

  /** Returns whether the silence is so long that {@link #review} may find the model stuck. */
  boolean needsReview(long nowNanos) {
    return state != State.STUCK && nowNanos - silentSinceNanos >= baseNanos;
  }

  /**
   * Judges the silence.
   *
   * @param running the work of the requests that wait for bytes of the engine
   * @param loading whether the engine may have to load the model for them, or for a test
   */
  void review(long nowNanos, List<SilentWork> running, boolean loading) {
    if (!outlasts(nowNanos, running, loading)) {
      return;
    }
    if (!running.isEmpty()) {
      leaveWell(nowNanos, State.STUCK, running.get(0));
    } else if (state == State.DOUBTED) {
      state = State.STUCK;
    }
  }

  /** Returns whether the silence has outlasted this work. See {@link #review}. */
  boolean outlasts(long nowNanos, List<SilentWork> running, boolean loading) {
    long nanosPerByte =
        slowestNanosPerByte < 0
            ? MAX_NANOS_PER_BYTE
            : Math.max(
                MIN_NANOS_PER_BYTE,
                Math.min(MAX_NANOS_PER_BYTE, PREFILL_FACTOR * slowestNanosPerByte));
    long excessNanos =
        nowNanos
            - silentSinceNanos
            - baseNanos
            - (loading ? LOAD_NANOS : 0)
            - running.stream().mapToLong(SilentWork::promptBytes).sum() * nanosPerByte;
    // The bodies are read last, which keeps large ones from being read at all.
    return excessNanos >= 0
        && excessNanos >= running.stream().mapToLong(SilentWork::tokens).sum() * SECOND;
  }

  boolean isStuck() {
    return state == State.STUCK;
  }

  /** Returns the time to add to the expected wait, so that new requests prefer other engines. */
  long lateNanos(long nowNanos, boolean hasRequests, long serviceNanos) {
    long silentNanos = nowNanos - silentSinceNanos;
    boolean late = hasRequests && silentNanos / LATE_FACTOR >= Math.max(SECOND, serviceNanos);
    return late || state != State.WELL ? silentNanos : 0;
  }

  /** Returns whether to send a test now. The caller passes its result to {@link #onTest}. */
  boolean startTest(long nowNanos) {
    if (state == State.WELL || testing || nowNanos - nextTestNanos < 0) {
      return false;
    }
    testing = true;
    tests++;
    return true;
  }

  /** True if a test must ask for an embedding, because the model may have no chats. */
  boolean embeds() {
    return embeds;
  }

  void onTest(long nowNanos, boolean answered) {
    testing = false;
    nextTestNanos = nowNanos + TEST_PAUSE_NANOS;
    if (answered) {
      if (state == State.STUCK && tests == 1) {
        // The engine was probably just slow, for example with requests that the node does not see.
        baseNanos = Math.min(MAX_BASE_NANOS, 2 * baseNanos);
      }
      onBytes(nowNanos);
    }
  }
}
