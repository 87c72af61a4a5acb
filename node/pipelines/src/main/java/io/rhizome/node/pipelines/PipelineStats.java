// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.v1.PipelineInfo;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The counts, rates and faults of one pipeline at this node. Thread-safe. */
final class PipelineStats {
  /** Rates follow a change within about this many seconds. */
  private static final double SMOOTHING_SECONDS = 5;

  /** The number of failures in a row that count as a fault of the pipeline, not of an input. */
  private static final int FAILURES_OF_A_FAULT = 3;

  private static final long ESCALATION_FAULT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long SKIPPED_BOXES_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** The end of an input. */
  enum Outcome {
    /** All steps kept something. */
    KEPT,
    FILTERED,
    FAILED,
    /** The frame was not run, because it looked like the one before. */
    UNCHANGED,
    /** The input was not run, because the steps were too slow. */
    DROPPED,
    /** The frame was not run, because it came before a key frame or after a decoding error. */
    DAMAGED,
    /** The message was no reading: that of another device, or a result of this pipeline. */
    IGNORED;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Map<String, Long> inputs = new TreeMap<>();
  private final Map<String, Long> escalations = new TreeMap<>();
  private long ranSinceRound;
  private long droppedSinceRound;

  /**
   * False until a run's first result. The frames that are dropped while a model loads are no
   * overload.
   */
  private boolean warm;

  private long roundNanos;
  private double rate;
  private double dropRate;
  private long lagNanos;
  private int failuresInARow;
  private String stepFault = "";
  private String escalationFault = "";
  private long escalationFaultNanos;
  private int skippedBoxes;
  private long skippedBoxesNanos;

  PipelineStats(long nowNanos) {
    roundNanos = nowNanos;
    Arrays.stream(Outcome.values()).forEach(outcome -> inputs.put(outcome.text(), 0L));
  }

  synchronized void count(Outcome outcome) {
    inputs.merge(outcome.text(), 1L, Long::sum);
    droppedSinceRound += outcome == Outcome.DROPPED && warm ? 1 : 0;
  }

  synchronized long countOf(Outcome outcome) {
    return inputs.getOrDefault(outcome.text(), 0L);
  }

  synchronized void onResult(StepResult result, long nowNanos) {
    count(result.kept() ? Outcome.KEPT : Outcome.FILTERED);
    ranSinceRound++;
    warm = true;
    failuresInARow = 0;
    if (result.skippedBoxes() > 0) {
      skippedBoxes = result.skippedBoxes();
      skippedBoxesNanos = nowNanos;
    }
    if (result.escalated() != StepResult.Escalated.NONE) {
      escalations.merge(result.escalated().text(), 1L, Long::sum);
      escalationFault = result.escalationError();
      escalationFaultNanos = nowNanos;
    }
  }

  /** Records a failed attempt. The text must not quote the input. */
  synchronized void onFailure(String why) {
    failuresInARow = Math.min(FAILURES_OF_A_FAULT, failuresInARow + 1);
    stepFault = why;
  }

  synchronized void setLag(long nanos) {
    lagNanos = nanos;
  }

  /** Forgets the faults and the lag, when this node stops running the pipeline. */
  synchronized void onStopped() {
    failuresInARow = 0;
    escalationFault = "";
    lagNanos = 0;
    dropRate = 0;
    warm = false;
  }

  /** Updates the rates. */
  synchronized void onRound(long nowNanos) {
    double seconds = Math.max(1e-3, (nowNanos - roundNanos) / 1e9);
    double weight = 1 - Math.exp(-seconds / SMOOTHING_SECONDS);
    rate += weight * (ranSinceRound / seconds - rate);
    dropRate += weight * (droppedSinceRound / seconds - dropRate);
    ranSinceRound = 0;
    droppedSinceRound = 0;
    roundNanos = nowNanos;
    if (nowNanos - skippedBoxesNanos > SKIPPED_BOXES_NANOS) {
      skippedBoxes = 0;
    }
    if (nowNanos - escalationFaultNanos > ESCALATION_FAULT_NANOS) {
      escalationFault = "";
    }
  }

  /** The share of the recent inputs that were dropped; 0 if there were hardly any. */
  synchronized double droppedShare() {
    return dropRate < 0.1 ? 0 : dropRate / (dropRate + rate);
  }

  /** The boxes that the latest crowded input had too many; 0 if there was none for 10 minutes. */
  synchronized int skippedBoxes() {
    return skippedBoxes;
  }

  synchronized String stepFault() {
    return failuresInARow == FAILURES_OF_A_FAULT ? stepFault : "";
  }

  synchronized String escalationFault() {
    return escalationFault;
  }

  synchronized PipelineInfo.Builder info() {
    return PipelineInfo.newBuilder()
        .setRate(Math.round(rate * 100) / 100.0)
        .setLagMillis(TimeUnit.NANOSECONDS.toMillis(lagNanos))
        .putAllInputs(inputs)
        .putAllEscalations(escalations);
  }
}
