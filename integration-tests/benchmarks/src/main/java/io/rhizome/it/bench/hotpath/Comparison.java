// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.resources.JitActivity;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/**
 * Compares several paths to one holder. Each round runs every load against every target. The order
 * of the targets rotates between rounds.
 */
final class Comparison {
  /** Duration of one warm-up of a target. */
  private static final Duration WARM_UP = Duration.ofSeconds(1);

  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  /**
   * A request size and a concurrency.
   *
   * @param bytes the size of the raw tensor content of a request, and of its response
   * @param concurrency the number of calls in flight
   */
  record Load(int bytes, int concurrency) {
    String label() {
      return bytes / 1024 + " KB c=" + concurrency;
    }
  }

  /**
   * The measurement schedule, which is the same for every target.
   *
   * @param warmUps the maximum number of one-second warm-up rounds
   * @param leadIn the unmeasured time before each window
   */
  record Timing(int rounds, int warmUps, Duration leadIn, Duration window) {
    /** Describes the schedule for the method text. */
    String method() {
      return "%d rounds of %d ms windows. Warm-up: 1 s rounds until the JIT compilers"
              .formatted(rounds, window.toMillis())
          + " of all processes use at most %.0f%% of a core, up to %d rounds"
              .formatted(100 * JitActivity.IDLE_CORES, warmUps);
    }
  }

  /** The measurements of one window. CPU time is that of the target's process. */
  record Measured(double p50Micros, double p99Micros, double perSecond, double cpuMicros) {}

  private record Cell(Load load, Target target) {}

  private final Timing timing;
  private final int connections;
  private final List<Load> loads;
  private final List<Target> targets;
  private final Map<Target, LoadClient> clients = new LinkedHashMap<>();
  private final Map<Cell, List<Measured>> measured = new LinkedHashMap<>();

  /**
   * Creates a comparison.
   *
   * @param connections the maximum number of client connections, further limited by the concurrency
   */
  Comparison(Timing timing, int connections, List<Load> loads, List<Target> targets) {
    this.timing = timing;
    this.connections = connections;
    this.loads = List.copyOf(loads);
    this.targets = List.copyOf(targets);
  }

  /** Warms every target, then measures all rounds; prints a line for each. */
  void run() throws IOException, InterruptedException {
    try {
      for (Target target : targets) {
        clients.put(target, new LoadClient(target.port(), connections));
      }
      // Each path invalidates compiled code that it shares with the others, hence the second pass.
      warmUp();
      warmUp();
      measureRounds();
    } finally {
      clients.values().forEach(LoadClient::close);
    }
  }

  /**
   * Warms one target at a time, because a JVM drops its queued compilations while it is idle. It
   * compiles a method after a number of calls, and its compilers are idle before that too. So the
   * load with the most calls gets half of the time.
   */
  private void warmUp() throws IOException, InterruptedException {
    Load busiest =
        Collections.min(
            loads,
            Comparator.comparingInt(Load::bytes).thenComparingInt(load -> -load.concurrency()));
    Duration half = WARM_UP.dividedBy(2);
    JitActivity compilers = watchCompilers();
    for (Target target : targets) {
      compilers.warmUpUntilIdle(
          timing.warmUps(),
          number -> {
            for (Load load : loads) {
              // A cold node may answer nothing in its first window, which has no quantiles then.
              var _ = send(load, target, Duration.ZERO, half.dividedBy(loads.size()));
            }
            var _ = send(busiest, target, Duration.ZERO, half);
            return target.name() + " warm-up " + number;
          });
    }
  }

  private JitActivity watchCompilers() throws IOException {
    return new JitActivity(targets.stream().map(Target::pid).toList());
  }

  private void measureRounds() throws IOException, InterruptedException {
    JitActivity compilers = watchCompilers();
    for (int round = 0; round < timing.rounds(); round++) {
      for (Load load : loads) {
        for (int i = 0; i < targets.size(); i++) {
          Target target = targets.get((i + round) % targets.size());
          Measured one = measure(load, target, timing.leadIn(), timing.window());
          rounds(load, target).add(one);
        }
      }
      System.out.printf(
          "round %d of %d: compilers used %.2f cores%n",
          round + 1, timing.rounds(), compilers.coresSinceLast());
    }
  }

  private List<Measured> rounds(Load load, Target target) {
    return measured.computeIfAbsent(new Cell(load, target), cell -> new ArrayList<>());
  }

  private Measured measure(Load load, Target target, Duration leadIn, Duration window)
      throws IOException, InterruptedException {
    LoadClient.Window seen = send(load, target, leadIn, window);
    return new Measured(
        seen.latencies().quantile(0.50) / 1e3,
        seen.latencies().quantile(0.99) / 1e3,
        seen.perSecond(),
        seen.counted() * 1e6 / seen.latencies().count());
  }

  private LoadClient.Window send(Load load, Target target, Duration leadIn, Duration window)
      throws IOException, InterruptedException {
    ModelInferRequest request = Echo.request(load.bytes());
    LoadClient client = Objects.requireNonNull(clients.get(target));
    Echo.verify(request, client.call(request, CALL_LIMIT));
    return client.run(
        request.toByteArray(),
        load.bytes(),
        load.concurrency(),
        leadIn,
        window,
        () -> ProcessCounters.cpuSeconds(target.pid()));
  }

  /** Returns the mean of a figure over all rounds. */
  double mean(Load load, Target target, ToDoubleFunction<Measured> figure) {
    return rounds(load, target).stream().mapToDouble(figure).average().orElseThrow();
  }

  /**
   * Returns the ratio of two targets' means. Short rounds expose both to the same changes in the
   * machine's speed.
   */
  double ratio(Load load, Target target, Target reference, ToDoubleFunction<Measured> figure) {
    return mean(load, target, figure) / mean(load, reference, figure);
  }

  /** The median over all rounds of one figure. */
  double median(Load load, Target target, ToDoubleFunction<Measured> figure) {
    return Median.of(rounds(load, target).stream().mapToDouble(figure).toArray());
  }

  /**
   * Returns the medians for each load and target. Added latency is relative to the first target.
   */
  ReportTable table() {
    ReportTable table =
        new ReportTable(
            "load", "target", "p50 us", "added us", "p99 us", "requests/s", "CPU us/request");
    for (Load load : loads) {
      double base = median(load, targets.get(0), Measured::p50Micros);
      for (Target target : targets) {
        double p50 = median(load, target, Measured::p50Micros);
        table.row(
            load.label(),
            target.name(),
            Figure.text(p50),
            target.equals(targets.get(0)) ? "-" : Figure.text(p50 - base),
            Figure.text(median(load, target, Measured::p99Micros)),
            Math.round(median(load, target, Measured::perSecond)),
            Figure.text(median(load, target, Measured::cpuMicros)));
      }
    }
    return table;
  }

  /** Returns the rows of the result file, including the values of each round. */
  List<Map<String, Object>> rows() {
    List<Map<String, Object>> rows = new ArrayList<>();
    measured.forEach((cell, rounds) -> {
      Map<String, Object> row = new LinkedHashMap<>();
      row.put("request_bytes", cell.load().bytes());
      row.put("concurrency", cell.load().concurrency());
      row.put("target", cell.target().name());
      putAll(row, rounds);
      rows.add(row);
    });
    return rows;
  }

  /** Adds the median and the per-round values of every figure to {@code row}. */
  private static void putAll(Map<String, Object> row, List<Measured> rounds) {
    put(row, rounds, "p50_us", Measured::p50Micros);
    put(row, rounds, "p99_us", Measured::p99Micros);
    put(row, rounds, "requests_per_s", Measured::perSecond);
    put(row, rounds, "cpu_us_per_request", Measured::cpuMicros);
  }

  private static void put(
      Map<String, Object> row,
      List<Measured> rounds,
      String name,
      ToDoubleFunction<Measured> figure) {
    double[] values = rounds.stream().mapToDouble(figure).toArray();
    row.put(name, Double.valueOf(Figure.text(Median.of(values))));
    List<Double> each = new ArrayList<>();
    for (double value : values) {
      each.add(Double.valueOf(Figure.text(value)));
    }
    row.put(name + "_rounds", each);
  }
}
