// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.detection;

import static io.rhizome.it.bench.detection.Detection.quantile;

import io.rhizome.it.Checkout;
import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.Benchmark;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Result;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** Validates the gossip simulation by applying the same outages to real and simulated nodes. */
public final class GossipRealBench implements Benchmark {
  private static final int NODES = 24;
  private static final int FIRST_PORT = 24_100;
  private static final int SIMULATIONS = 10;
  private static final long SEED = 7;
  private static final Duration SETTLING = Duration.ofSeconds(15);

  private final boolean quick;
  private final int kills;
  private final int stops;

  /** The start or end of an outage. */
  private record Step(long atNanos, PlannedOutage outage, boolean begins) {}

  /** A named time of a {@link Detection}. */
  private record Measure(String name, ToDoubleFunction<Detection> value) {}

  private static final List<Measure> MEASURES =
      List.of(
          new Measure("first_suspected", Detection::firstSuspected),
          new Measure("all_suspected", Detection::allSuspected),
          new Measure("first_dead", Detection::firstDead),
          new Measure("all_dead", Detection::allDead));

  public GossipRealBench(boolean quick) {
    this.quick = quick;
    this.kills = quick ? 5 : 75;
    this.stops = quick ? 1 : 25;
  }

  @Override
  public String name() {
    return "gossip-real";
  }

  @Override
  public List<String> method() {
    return """
    %d gossip-only processes run on loopback with the default settings (-Xmx64m, C1 only,
    serial collector). Every %d s, a random node fails for %d s: %d times by a kill and a
    restart with the next boot epoch, %d times by SIGSTOP and SIGCONT.
    Each outage records the wall-clock time until the first and the last observer suspect the
    node and declare it dead. Observers are the nodes that run throughout the outage and for
    %d s before it. Detection is complete when the last observer declares the node dead.
    The simulation runs the same classes, settings and outages with %d seeds, pooled. Its
    network adds a few milliseconds.
    median_ratio, p90_ratio: real / simulated detection time over all outages. A quantile
    that outlasts the outage is unknown, and fails the run.
    """
        .formatted(
            NODES,
            PlannedOutage.GAP.toSeconds(),
            PlannedOutage.LENGTH.toSeconds(),
            kills,
            stops,
            PlannedOutage.RETURN.toSeconds(),
            SIMULATIONS)
        .lines()
        .toList();
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    List<PlannedOutage> schedule = PlannedOutage.schedule(new Random(SEED), NODES, kills, stops);
    List<Detection> simulated = new ArrayList<>();
    long simulatedFalse = 0;
    for (int seed = 1; seed <= SIMULATIONS; seed++) {
      List<StatusObservation> observations = SimulatedMesh.run(seed, NODES, schedule);
      simulated.addAll(detections(schedule, observations));
      simulatedFalse += Detection.falseDeaths(schedule, observations);
    }
    List<StatusObservation> observations = runGossipProcesses(schedule);
    List<Detection> real = detections(schedule, observations);
    System.out.print(table(real, simulated));
    List<Figure> figures = new ArrayList<>();
    figures.add(ratio("median_ratio", real, simulated, Detection::allDead, 0.5));
    figures.add(ratio("p90_ratio", real, simulated, Detection::allDead, 0.9));
    figures.add(Figure.reported("real_median_s", quantile(real, Detection::allDead, 0.5)));
    figures.add(Figure.reported("real_p90_s", quantile(real, Detection::allDead, 0.9)));
    figures.add(Figure.reported("first_s", quantile(real, Detection::firstSuspected, 0.5)));
    figures.add(
        Figure.counted("missed", real.stream().mapToInt(one -> one.missedBy().size()).sum()));
    figures.add(Figure.counted("false_deaths", Detection.falseDeaths(schedule, observations)));
    figures.add(Figure.counted("simulated_false_deaths", simulatedFalse));
    return new Result(name(), method(), quick, SEED, figures, rows(schedule, real, simulated));
  }

  private List<StatusObservation> runGossipProcesses(List<PlannedOutage> schedule)
      throws IOException, InterruptedException {
    List<Step> steps = new ArrayList<>();
    for (PlannedOutage outage : schedule) {
      steps.add(new Step(outage.atNanos(), outage, true));
      steps.add(new Step(outage.endNanos(), outage, false));
    }
    steps.sort(Comparator.comparingLong(Step::atNanos));
    try (GossipProcesses mesh = GossipProcesses.start(NODES, FIRST_PORT)) {
      System.out.println("all " + NODES + " know each other");
      TimeUnit.NANOSECONDS.sleep(SETTLING.toNanos());
      Instant start = Instant.now();
      long startNanos = System.nanoTime();
      for (Step step : steps) {
        TimeUnit.NANOSECONDS.sleep(startNanos + step.atNanos() - System.nanoTime());
        if (step.begins()) {
          mesh.begin(step.outage());
        } else {
          mesh.end(step.outage());
          System.out.println(
              step.outage()
                  + ": "
                  + Detection.of(step.outage(), NODES, schedule, mesh.since(start)));
        }
      }
      return mesh.since(start);
    }
  }

  private static List<Detection> detections(
      List<PlannedOutage> schedule, List<StatusObservation> observations) {
    return schedule.stream()
        .map(outage -> Detection.of(outage, NODES, schedule, observations))
        .toList();
  }

  private static Figure ratio(
      String name,
      List<Detection> real,
      List<Detection> simulated,
      ToDoubleFunction<Detection> value,
      double share) {
    double ratio = quantile(real, value, share) / quantile(simulated, value, share);
    return Figure.reported(name, ratio);
  }

  private static ReportTable table(List<Detection> real, List<Detection> simulated) {
    ReportTable table =
        new ReportTable("seconds", "real median", "sim median", "real p90", "sim p90");
    for (Measure measure : MEASURES) {
      table.row(
          measure.name(),
          Figure.text(quantile(real, measure.value(), 0.5)),
          Figure.text(quantile(simulated, measure.value(), 0.5)),
          Figure.text(quantile(real, measure.value(), 0.9)),
          Figure.text(quantile(simulated, measure.value(), 0.9)));
    }
    return table;
  }

  private static List<Map<String, Object>> rows(
      List<PlannedOutage> schedule, List<Detection> real, List<Detection> simulated) {
    List<Map<String, Object>> rows = new ArrayList<>();
    for (Measure measure : MEASURES) {
      Map<String, Object> row = new LinkedHashMap<>();
      row.put("measure", measure.name());
      for (double share : new double[] {0.5, 0.9}) {
        String of = share == 0.5 ? "median" : "p90";
        row.put("real_" + of + "_s", quantile(real, measure.value(), share));
        row.put("simulated_" + of + "_s", quantile(simulated, measure.value(), share));
      }
      rows.add(row);
    }
    for (int i = 0; i < schedule.size(); i++) {
      Map<String, Object> row = new LinkedHashMap<>();
      row.put("outage", schedule.get(i).kind().toString());
      row.put("victim", schedule.get(i).victim());
      row.put("missed_by", real.get(i).missedBy());
      for (Measure measure : MEASURES) {
        row.put(measure.name() + "_s", measure.value().applyAsDouble(real.get(i)));
      }
      rows.add(row);
    }
    return rows;
  }
}
