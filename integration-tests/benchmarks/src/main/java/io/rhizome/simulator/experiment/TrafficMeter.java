// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.simulator.SimNode;
import java.util.LinkedHashMap;
import java.util.Map;

/** Measures the bytes per second that nodes send and receive. */
final class TrafficMeter {
  /**
   * Instances that ran for less time are excluded from the worst rate, as startup dominates their
   * traffic.
   */
  private static final double MIN_UPTIME_SECONDS = 60;

  private final Population population;
  private final Map<SimNode, Baseline> baselines = new LinkedHashMap<>();
  private double endedBytes;
  private double endedSeconds;
  private double worstEnded;

  private record Baseline(long bytes, long atNanos) {}

  /**
   * Traffic rates in bytes per second.
   *
   * @param mean the total bytes divided by the total uptime
   * @param worst the highest rate of any node instance
   */
  record Rates(double mean, double worst) {}

  /** Starts measuring. */
  TrafficMeter(Population population) {
    this.population = population;
    reset();
  }

  /** Resets the measurement. */
  void reset() {
    baselines.clear();
    endedBytes = 0;
    endedSeconds = 0;
    worstEnded = 0;
    for (int number : population.running()) {
      onNodeStarted(number);
    }
  }

  /** Starts measuring a node instance. */
  void onNodeStarted(int number) {
    SimNode node = population.node(number);
    baselines.put(node, new Baseline(bytes(node), population.nowNanos()));
  }

  /** Adds an instance's traffic to the totals and releases the instance. */
  void onNodeStopped(int number) {
    SimNode node = population.node(number);
    Baseline baseline = baselines.remove(node);
    if (baseline != null) {
      endedBytes += bytes(node) - baseline.bytes();
      endedSeconds += seconds(baseline);
      worstEnded = Math.max(worstEnded, rate(node, baseline));
    }
  }

  /** Returns the rates since the last reset. */
  Rates rates() {
    double bytes = endedBytes;
    double seconds = endedSeconds;
    double worst = worstEnded;
    for (Map.Entry<SimNode, Baseline> entry : baselines.entrySet()) {
      bytes += bytes(entry.getKey()) - entry.getValue().bytes();
      seconds += seconds(entry.getValue());
      worst = Math.max(worst, rate(entry.getKey(), entry.getValue()));
    }
    return new Rates(seconds == 0 ? 0 : bytes / seconds, worst);
  }

  private double rate(SimNode node, Baseline baseline) {
    double seconds = seconds(baseline);
    return seconds < MIN_UPTIME_SECONDS ? 0 : (bytes(node) - baseline.bytes()) / seconds;
  }

  private double seconds(Baseline baseline) {
    return (population.nowNanos() - baseline.atNanos()) / 1e9;
  }

  private static long bytes(SimNode node) {
    return node.sentBytes() + node.receivedBytes();
  }
}
