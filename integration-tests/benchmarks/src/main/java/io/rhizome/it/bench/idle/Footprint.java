// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.resources.ProcessCounters;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The cost of a node and its child processes during a watch.
 *
 * @param rssMb the resident memory at the end
 * @param cpuPercent the share of one core
 * @param wakesPerSecond the wake-ups of all threads
 * @param threads the most threads at any reading
 */
record Footprint(double rssMb, double cpuPercent, double wakesPerSecond, int threads) {
  /** The time between two readings. A thread that lives for less may go unseen. */
  static final Duration SAMPLE_PERIOD = Duration.ofMillis(250);

  /** Watches the nodes at the same time, and returns their footprints in the same order. */
  static List<Footprint> watch(List<NodeProcess> nodes, Duration duration)
      throws IOException, InterruptedException {
    List<Watch> watches = new ArrayList<>();
    for (NodeProcess node : nodes) {
      watches.add(new Watch(node));
    }
    long endNanos = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() - endNanos < 0) {
      Thread.sleep(SAMPLE_PERIOD.toMillis());
      for (Watch watch : watches) {
        watch.sample();
      }
    }
    return watches.stream().map(Watch::footprint).toList();
  }

  /** Returns the present resident memory of a node and its child processes. */
  static double residentMb(NodeProcess node) throws IOException {
    return Sample.of(node).rssMb;
  }

  /** Returns the highest value of each figure. */
  static Footprint worst(List<Footprint> nodes) {
    return nodes.stream()
        .reduce((one, other) ->
            new Footprint(
                Math.max(one.rssMb, other.rssMb),
                Math.max(one.cpuPercent, other.cpuPercent),
                Math.max(one.wakesPerSecond, other.wakesPerSecond),
                Math.max(one.threads, other.threads)))
        .orElseThrow();
  }

  /** Adds the figures to {@code readings}, with a prefix before each name. */
  void addTo(Readings readings, String prefix) {
    readings
        .with(prefix + "rss_mb", rssMb)
        .with(prefix + "cpu_percent", cpuPercent)
        .with(prefix + "wakes_per_s", wakesPerSecond)
        .with(prefix + "threads", threads);
  }

  /** One reading of a node and its child processes. */
  private static final class Sample {
    private final long nanos = System.nanoTime();
    private final Map<Long, Long> switches = new HashMap<>();
    private double rssMb;
    private double cpuSeconds;

    static Sample of(NodeProcess node) throws IOException {
      Sample sample = new Sample();
      sample.add(node.pid());
      for (ProcessHandle child :
          ProcessHandle.of(node.pid()).stream().flatMap(ProcessHandle::descendants).toList()) {
        try {
          sample.add(child.pid());
        } catch (IOException | IllegalArgumentException ended) {
          // The next reading has this child's CPU time in its parent's.
        }
      }
      return sample;
    }

    private void add(long pid) throws IOException {
      rssMb += ProcessCounters.residentMb(pid);
      cpuSeconds += ProcessCounters.cpuSeconds(pid) + ProcessCounters.endedChildrenCpuSeconds(pid);
      switches.putAll(ProcessCounters.voluntarySwitches(pid));
    }
  }

  /** The readings of one node so far. */
  private static final class Watch {
    private final NodeProcess node;
    private final Sample first;
    private final WakeUps wakeUps;
    private Sample last;
    private int threads;

    Watch(NodeProcess node) throws IOException {
      this.node = node;
      first = Sample.of(node);
      last = first;
      wakeUps = new WakeUps(first.switches);
    }

    void sample() throws IOException {
      last = Sample.of(node);
      wakeUps.add(last.switches);
      threads = Math.max(threads, last.switches.size());
    }

    Footprint footprint() {
      double seconds = (last.nanos - first.nanos) / 1e9;
      double cpuPercent = 100 * (last.cpuSeconds - first.cpuSeconds) / seconds;
      return new Footprint(last.rssMb, cpuPercent, wakeUps.total() / seconds, threads);
    }
  }
}
