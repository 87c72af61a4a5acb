// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

/**
 * A state machine that schedules the probes of an engine and interprets their results. Not
 * thread-safe.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>event</th><th>new state</th></tr>
 * <tr><td>a probe ends without a timeout</td><td>the state that it found</td></tr>
 * <tr><td>timeouts for {@code MAX_BUSY_NANOS}, or while no request runs</td><td>SILENT</td></tr>
 * <tr><td>earlier timeouts while requests run</td>
 * <td>BUSY: some engines answer no probes while they compute</td></tr>
 * <tr><td>the engine says that it sleeps</td><td>SILENT</td></tr>
 * </table>
 */
public final class EngineHealth {
  public static final long PERIOD_NANOS = 2_000_000_000L;
  static final long MAX_BUSY_NANOS = 20_000_000_000L;

  /** The probe interval in the first minute of an outage, when the engine may be restarting. */
  static final long RESTART_PERIOD_NANOS = 250_000_000L;

  /** Probes are thorough once requests have got no byte for this long. */
  static final long QUIET_NANOS = 3_000_000_000L;

  /**
   * An engine that fails its probes may have stopped after this long without a byte. It is the time
   * that Kubernetes gives a server to finish its requests.
   */
  public static final long DRAIN_NANOS = 30_000_000_000L;

  /** A tick may come this much too early for its probe, which must not wait a second then. */
  private static final long NEAR_NANOS = 100_000_000L;

  private static final long RESTART_NANOS = 60_000_000_000L;

  private EngineReport report = EngineReport.notReady(EngineState.UNKNOWN, "not probed yet");
  private long nextProbeNanos;
  private long aliveNanos;
  private long servedNanos;

  /** The time of the last byte of an answer, or of the first request after a pause. */
  private long progressNanos;

  private boolean served;
  private boolean probing;

  public EngineHealth(long nowNanos) {
    nextProbeNanos = nowNanos;
    aliveNanos = nowNanos;
    progressNanos = nowNanos;
  }

  /** Returns whether a probe must ask if the engine still computes. */
  public boolean isInDoubt(long nowNanos, int running) {
    return report.state() == EngineState.SILENT
        || report.state() == EngineState.BUSY
        || (running > 0 && nowNanos - progressNanos >= QUIET_NANOS);
  }

  /**
   * Returns whether requests wait in vain. An engine that only refuses connections may be finishing
   * its requests before it ends, but one whose machine is gone never closes theirs.
   */
  public boolean hasAbandonedRequests(long nowNanos) {
    return report.state() == EngineState.SILENT
        || (report.state() == EngineState.UNREACHABLE && nowNanos - progressNanos >= QUIET_NANOS);
  }

  /** Returns whether the engine fails its probes. A proxy may still answer in its place. */
  public boolean isDown() {
    return switch (report.state()) {
      case SILENT, UNREACHABLE, UNSUPPORTED -> true;
      default -> false;
    };
  }

  /** Returns whether the engine is down, but may still be finishing its requests. */
  public boolean mayBeDraining(long nowNanos) {
    return isDown() && nowNanos - progressNanos < DRAIN_NANOS;
  }

  /** An idle engine got a request. */
  public void onFirstRequest(long nowNanos) {
    progressNanos = nowNanos;
  }

  /** Returns whether to start a probe now. The caller passes its result to {@link #onReport}. */
  public boolean startProbe(long nowNanos) {
    if (probing || nowNanos - nextProbeNanos < 0) {
      return false;
    }
    probing = true;
    nextProbeNanos = nowNanos + PERIOD_NANOS;
    return true;
  }

  /**
   * Handles the result of a probe.
   *
   * @param running the number of requests at the engine
   */
  public void onReport(long nowNanos, EngineReport found, int running) {
    probing = false;
    if (found.state() != EngineState.SILENT) {
      aliveNanos = nowNanos;
    }
    boolean busy = isServing() && running > 0 && nowNanos - aliveNanos < MAX_BUSY_NANOS;
    boolean timedOut = found.state() == EngineState.SILENT && !found.equals(EngineReport.ASLEEP);
    report = timedOut && busy ? report.busy() : found.after(report);
    if (isServing()) {
      served = true;
      servedNanos = nowNanos;
    } else if (mayBeRestarting(nowNanos)) {
      nextProbeNanos = Math.min(nextProbeNanos, nowNanos + RESTART_PERIOD_NANOS);
    }
  }

  /** Returns whether a probe is due in a moment, or may become so with the next report. */
  public boolean isProbeNear(long nowNanos) {
    return nextProbeNanos - nowNanos < NEAR_NANOS || mayBeRestarting(nowNanos);
  }

  private boolean mayBeRestarting(long nowNanos) {
    return !isServing() && served && nowNanos - servedNanos < RESTART_NANOS;
  }

  private boolean isServing() {
    return report.state() == EngineState.READY || report.state() == EngineState.BUSY;
  }

  /** The engine sent a part of an answer at that time, which may be before other events. */
  public void onBytes(long sentNanos) {
    progressNanos += Math.max(0, sentNanos - progressNanos);
    aliveNanos += Math.max(0, sentNanos - aliveNanos);
  }

  /** Schedules a probe at once, because a request failed. */
  public void probeSoon(long nowNanos) {
    nextProbeNanos = nowNanos;
  }

  /** The latest report on the engine. */
  public EngineReport report() {
    return report;
  }
}
